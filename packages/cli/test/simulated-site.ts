/** Runs the program through `main` on a host of a simulated cluster. */
import { setTimeout } from 'node:timers/promises'
import type { Site } from '../../../test/simulated/worlds/spare/site.ts'
import { SITE, type ThreeHosts } from '../../../test/simulated/worlds/spare/three-hosts.ts'
import { run, type Ran, type RunOptions } from './test-io.ts'

export function runOn(
  cluster: ThreeHosts,
  host: string,
  line: string,
  options: RunOptions = {},
): Promise<Ran> {
  const site = SITE.flatMap(([key, value]) => ['-D', `${key}=${value}`])
  return runAt(cluster, host, [...site, ...line.split(' ')], options)
}

export async function runAt(
  { sim }: Site,
  host: string,
  args: readonly string[],
  options: RunOptions,
): Promise<Ran> {
  let ran: Ran | undefined
  sim.host(host).spawn('baton', async runtime => {
    const io = {
      runtime: async () => runtime,
      localAddresses: () => [sim.host(host).ip],
      ...options.io,
    }
    ran = await run(args, { ...options, io })
  })
  // The command also loads modules, which takes real time.
  while (ran === undefined) await Promise.all([sim.runFor(50), setTimeout(1)])
  return ran
}
