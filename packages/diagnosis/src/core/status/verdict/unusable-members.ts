import { isAbout } from '../../subjects.ts'
import type { Finding } from '../rules/index.ts'
import type { StatusJson } from './status.ts'

/**
 * Returns the findings of `baton status` about JournalNodes that answer but do not count for a
 * majority. `baton check` and `baton journal ls` repeat them, so that the three commands agree.
 */
export function findUnusableJournalNodes(status: StatusJson): readonly Finding[] {
  const unusable = status.journalNodes.filter(({ faults }) => faults.length > 0)
  if (unusable.length === 0) return []
  const ids = [null, ...unusable.map(({ address }) => address)]
  return status.findings.filter(one => ids.some(id => isAbout(one, 'journalnode', id)))
}
