import { serversOf } from '../../harness/ensemble.ts'
import type { ServerSpec } from '../../harness/ensemble.ts'
import type { CoordinationKind } from '../../harness/zookeeper.ts'

/**
 * The kind of server that runs where a test asks for Baton. With BATON_PEERS_APACHE_ONLY set, it is
 * Apache ZooKeeper. A test that then fails expects something that ZooKeeper itself does not do.
 */
export const OURS: CoordinationKind =
  process.env['BATON_PEERS_APACHE_ONLY'] === undefined ? 'baton' : 'apache'

/** Like `serversOf`, but `b` stands for `OURS`. */
export function servers(word: string): readonly ServerSpec[] {
  return serversOf(word, OURS)
}
