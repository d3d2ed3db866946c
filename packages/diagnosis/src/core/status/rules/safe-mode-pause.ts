import { batonCmdOnOne } from '@baton/runtime'
import { causeOfPause, type Pause } from '@baton/zkfc'
import { adviseStart } from '../advice/silent-daemons.ts'
import type { View } from '../view/view.ts'
import type { Found } from './rule.ts'

/** Returns how to end the pause that keeps the protection of safe mode, if `pauses` has one. */
export function adviseOnSafeModePause(
  view: View,
  pauses: readonly Pause[] = view.pauses,
): Pick<Found, 'remedy' | 'never'> | undefined {
  const pause = pauses.find(one => causeOfPause(one) === 'safeMode')
  if (pause === undefined) return undefined
  const node = view.active.find(({ id }) => id === pause.namenodeId)
  if (node === undefined) return { remedy: adviseAfterProtector(view, pause) }
  const { id, host, controller } = node
  if (pause.hasFutureBlocks) {
    return {
      remedy: `follow the advice on the safe mode of ${id}. The pause ends by itself when that safe mode no longer protects the blocks`,
      never: `end this pause with ${batonCmdOnOne('resume', '--force')}: a failover would then delete those blocks`,
    }
  }
  const start =
    controller === undefined || controller.answer.kind === 'answered'
      ? `wait: the controller of ${id} ends the pause by itself, about 6 s after its start`
      : `${adviseStart(view, 'zkfc', host, controller.answer)}. That controller ends the pause by itself, about 6 s later`
  return {
    remedy: start,
    never: `end this pause with ${batonCmdOnOne('resume', '--force')}: another NameNode would take over, and the safe mode of ${id} would no longer protect the blocks`,
  }
}

/** Returns the advice on such a pause if its NameNode is not active any more. */
function adviseAfterProtector({ active }: View, { hasFutureBlocks }: Pause): string {
  const [successor] = active
  if (successor !== undefined)
    return `wait: the controllers end the pause by themselves, because ${successor.id} is active. If it lasts for a minute: ${batonCmdOnOne('resume', '--force')}`
  const guide = 'follow "Start from an old image" in deploy/backup.md'
  const end = 'the pause ends by itself only when all NameNodes run and know all reported blocks'
  return hasFutureBlocks
    ? `${end}. To keep the newer blocks, ${guide}, with the newest image and edits. Only to give them up for good: ${batonCmdOnOne('resume', '--force')}`
    : `${end}. If the NameNodes were started from an old image, ${guide}. Otherwise, if safe mode is no longer needed: ${batonCmdOnOne('resume', '--force')}`
}
