import { askWord, readSrvr } from '@baton/client'
import type { Address, Runtime } from '@baton/runtime'

/**
 * The values of `Mode:` in a `srvr` answer for which the server counts as serving clients. A server
 * that is in an election or in read-only mode does not count as serving.
 */
const SERVING: ReadonlySet<string> = new Set(['leader', 'follower', 'observer', 'standalone'])

/**
 * Returns the mode that a server reports for `srvr`: `leader`, `follower`, `observer` or
 * `standalone`. Returns undefined if the server is not serving or does not answer within a second.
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
