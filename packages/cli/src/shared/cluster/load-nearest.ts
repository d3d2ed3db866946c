import type { Configuration } from '@baton/hadoop'
import { connectToDemo } from '@baton/demo/running'
import { cmd } from '@baton/runtime'
import type { CliIo } from '../io/cli-io.ts'
import { missingConfigurationHint, loadConfiguration, type Named } from './load-configuration.ts'

/**
 * Like `loadConfiguration`, but falls back to the configuration of a demo that is running on this
 * machine if no other configuration is found.
 */
export async function loadNearest(
  io: CliIo,
  options: Named,
  warn?: (text: string) => void,
): Promise<Configuration> {
  const isNoneRead = (await missingConfigurationHint(io, options)) !== ''
  const demo = isNoneRead ? await connectToDemo() : undefined
  if (demo === undefined) return loadConfiguration(io, options, warn)
  demo.socket.destroy()
  const conf = demo.configuration
  io.stderr(`Using the demo that runs on this machine: ${cmd`baton --conf ${conf}`}\n`)
  return loadConfiguration(io, { ...options, conf }, warn)
}
