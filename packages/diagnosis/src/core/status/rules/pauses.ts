import { causeOfPause, pausedUntil, type Pause } from '@baton/zkfc'
import { cmd } from '@baton/runtime'
import { about } from '../../subjects.ts'
import { reportOf } from '../answers.ts'
import { adviseStart } from '../silent-daemons.ts'
import type { View } from '../view.ts'
import { defineRules, errorIfNoCandidate, type Found } from './rule.ts'

export const PAUSE_RULES = defineRules([
  {
    name: 'paused',
    severity: errorIfNoCandidate,
    check: 'notice',
    stopsSwitchover: 'ifError',
    logs: 'none',
    find: view =>
      view.pauses.map(pause => ({
        ...(pause.namenodeId
          ? about('namenode', pause.namenodeId)
          : about('nameservice', view.nameservice)),
        why: `${pausedUntil(pause)}. Until then there is no failover, even if the active NameNode dies`,
        ...(adviseOnSafeModePause(view, [pause]) ?? {
          remedy: `once the work is done: ${cmd`baton resume`}`,
        }),
        gist:
          pause.namenodeId === undefined ? 'failovers are paused' : `${pause.namenodeId} is paused`,
      })),
  },
  {
    name: 'pause-unknown',
    severity: 'error',
    check: 'notice',
    stopsSwitchover: true,
    find: ({ pauses, nameNodes, active }) =>
      pauses.length === 0
        ? []
        : nameNodes.flatMap(({ id, host, controller }) => {
            const isAlive = controller?.answer.kind === 'answered'
            const known = reportOf(controller)?.pauses ?? []
            if (!isAlive || controller.denial || known.length === pauses.length) return []
            const why =
              'it is running but has not confirmed the pause, so it may still start a failover'
            // During an outage, the advice is to end the pause.
            const condition = active.length === 0 ? 'only if you keep the pause: ' : ''
            const remedy = `${condition}repeat ${cmd`baton pause`}. Hadoop's own controller does not support pauses: if this is one, stop it on ${host} until the pause is over`
            return [{ ...about('zkfc', id), why, remedy }]
          }),
  },
])

/** Returns how to end the pause that keeps the protection of safe mode, if `pauses` has one. */
export function adviseOnSafeModePause(
  view: View,
  pauses: readonly Pause[] = view.pauses,
): Pick<Found, 'remedy' | 'never'> | undefined {
  const pause = pauses.find(one => causeOfPause(one) === 'safeMode')
  if (pause === undefined) return undefined
  const node = view.active.find(({ id }) => id === pause.namenodeId)
  if (node === undefined) {
    const remedy =
      `the pause ends by itself only while ${pause.namenodeId} is active. If the NameNodes were started from an old image,` +
      ` follow "Start from an old image" in deploy/backup.md. Otherwise, if safe mode is no longer needed: ${cmd`baton resume --force`}`
    return { remedy }
  }
  const { id, host, controller } = node
  const start =
    controller === undefined || controller.answer.kind === 'answered'
      ? `wait: the controller of ${id} ends the pause by itself, about 11 s after its start`
      : `${adviseStart(view, 'zkfc', host, controller.answer)}. That controller ends the pause by itself, about 11 s later`
  return {
    remedy: start,
    never: `end this pause with ${cmd`baton resume --force`}: another NameNode would take over, and the safe mode of ${id} would no longer protect the blocks`,
  }
}
