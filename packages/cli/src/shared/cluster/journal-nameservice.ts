import { getNameServiceIds, type Configuration } from '@baton/hadoop'
import { peersOf } from '@baton/journal'

/**
 * Returns the nameservice that advice about a journal must name. If the configuration has several
 * and does not say which one owns the journal, the result is a placeholder for the operator.
 */
export function nameserviceOfJournal(
  conf: Configuration,
  journalId: string | undefined,
): string | undefined {
  const peers = peersOf(conf, () => {}).find(one => one.journalId === journalId)
  const [only, another] = getNameServiceIds(conf)
  return peers?.nameServiceId ?? (another === undefined ? only : 'NAMESERVICE')
}
