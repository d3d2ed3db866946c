import { askWord, readSrvr } from '@baton/client'
import type { Address, Runtime } from '@baton/runtime'

/** One that looks for a leader, or has none to write through, does not serve. */
const SERVING: ReadonlySet<string> = new Set(['leader', 'follower', 'observer', 'standalone'])

/**
 * `leader`, `follower`, `observer` or `standalone`, as a server that serves says to the word
 * `srvr`; undefined where it does not serve, or does not answer in a second.
 */
export async function serverMode(
  runtime: Pick<Runtime, 'network' | 'clock'>,
  address: Address,
): Promise<string | undefined> {
  const answer = await askWord(runtime, address, 'srvr')
  if (answer.kind !== 'text') return undefined
  const { mode = '' } = readSrvr(answer.text)
  return SERVING.has(mode) ? mode : undefined
}
