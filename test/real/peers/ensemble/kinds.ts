import { serversOf } from '../../../support/ensemble.ts'
import type { ServerSpec } from '../../../support/ensemble.ts'
import type { CoordinationKind } from '../../../support/zookeeper.ts'

/**
 * The kind of server that runs where a test asks for Baton. If BATON_PEERS_APACHE_ONLY is set,
 * Apache ZooKeeper runs instead. This checks the tests themselves: a test that fails in that mode
 * expects something that ZooKeeper does not do.
 */
export const OURS: CoordinationKind =
  process.env['BATON_PEERS_APACHE_ONLY'] === undefined ? 'baton' : 'apache'

/**
 * Converts a string such as `bbj` into a list of servers, with one letter for each server. `j` is
 * Apache ZooKeeper. `b` is the kind of server in `OURS`, which is normally Baton.
 */
export function servers(word: string): readonly ServerSpec[] {
  return serversOf(word, OURS)
}
