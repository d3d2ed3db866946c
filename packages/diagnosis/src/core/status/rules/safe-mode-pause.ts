import { batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { causeOfPause, describeEndOfPause, type Pause } from '@baton/zkfc'
import { adviseStart } from '../advice/silent-daemons.ts'
import { adviseAfterNewerBlocks, warnOfHeldReports } from './old-image.ts'
import type { Found } from './rule.ts'
import type { NameserviceFacts } from '../../facts/facts.ts'
import { listPauses } from '../takeover/candidates.ts'
import { listActive } from '../../facts/answers.ts'

/** Returns how to end the pause that keeps the protection of safe mode, if `pauses` has one. */
export function adviseOnSafeModePause(
  facts: NameserviceFacts,
  pauses: readonly Pause[] = listPauses(facts),
): Pick<Found, 'remedy' | 'never'> | undefined {
  const pause = pauses.find(one => causeOfPause(one) === 'safeMode')
  if (pause === undefined) return undefined
  const node = listActive(facts).find(({ id }) => id === pause.namenodeId)
  if (node === undefined) return { remedy: adviseAfterProtector(facts, pause) }
  const { id, host, controller } = node
  if (pause.hasFutureBlocks) {
    return {
      remedy: `follow the advice on the safe mode of ${id}. The pause ends by itself when that safe mode no longer protects the blocks`,
      never: `end this pause with ${batonCmdOnOne('resume', '--force')}: a failover would then delete those blocks`,
    }
  }
  const start =
    controller === undefined || controller.answer.kind === 'answered'
      ? `wait: the controller of ${id} ends the pause by itself, a few seconds after its start`
      : `${adviseStart(facts, 'zkfc', host, controller.answer)}. The pause ${describeEndOfPause(pause)}`
  return {
    remedy: start,
    never: `end this pause with ${batonCmdOnOne('resume', '--force')}: another NameNode would take over, and the safe mode of ${id} would no longer protect the blocks`,
  }
}

/** Returns the advice on such a pause if its NameNode is not active any more. */
function adviseAfterProtector(
  facts: NameserviceFacts,
  { namenodeId: id, hasFutureBlocks }: Pause,
): string {
  const [successor] = listActive(facts)
  if (successor !== undefined)
    return `wait: the controllers end the pause by themselves, because ${successor.id} is active. If it lasts for a minute: ${batonCmdOnOne('resume', '--force')}`
  if (hasFutureBlocks) return adviseAfterNewerBlocks(facts)
  return `${warnOfHeldReports(facts)}correct the other problems: any running controller of Baton ends the pause by itself, as soon as it sees that ${id} has stopped or restarted`
}
