/** What is left for the operator to do after the automatic actions of a change. */
import { batonCmd } from '@baton/hadoop/cluster-commands'
import type { AutomaticAction, ControllerEvent, RoleChange } from '@baton/zkfc'
import { cmd } from '@baton/runtime'

const NEVER_CONTINUE = `Never continue it by hand (${cmd`kill -CONT`})`

/**
 * Returns one piece of advice for each NameNode that is not known to run again. `events` are all
 * events, and `unanswered` are the ids of the NameNodes whose controllers gave none just now.
 */
export function adviseAfter(
  { nameserviceId, actions }: RoleChange,
  events: readonly ControllerEvent[],
  unanswered: readonly string[],
): readonly string[] {
  const advise = ({ kind, namenodeId: id, atMs, restartedAtMs }: AutomaticAction): string[] => {
    if (kind === 'kill' && restartedAtMs === undefined) {
      const wasFrozen = actions.some(one => one.kind === 'freeze' && one.namenodeId === id)
      const correct = wasFrozen ? 'Check the network and the load of its host' : 'Correct the cause'
      return [
        `${id} has not answered its controller since it was killed, and its own log has no trace of the kill. ` +
          `${correct}, and start ${id} unless that happens by itself: ${batonCmd('status')} says how.`,
      ]
    }
    const isOutdated = events.some(
      one =>
        one.kind === 'healthChanged' &&
        one.at > atMs &&
        one.namenodeId === id &&
        one.nameserviceId === nameserviceId,
    )
    if (isOutdated) return []
    if (kind === 'freeze') {
      return [
        `Restore the network of the host of ${id}. Its controller then continues ${id}, or kills it if ` +
          `another NameNode has taken over. ${NEVER_CONTINUE}.`,
      ]
    }
    if (kind !== 'leaseTakeover' || !unanswered.includes(id)) return []
    return [
      `Check the power and the network of the host of ${id}. If it is only cut off, its controller has ` +
        `frozen ${id}, and kills it when the network is back, or sooner. ${NEVER_CONTINUE}. Afterwards, start ${id} ` +
        'unless that happens by itself. It becomes a standby.',
    ]
  }
  // A kill stays the last word, even if the clock of the successor dates its takeover later.
  const ids = new Set(actions.map(({ namenodeId }) => namenodeId))
  return [...ids].flatMap(id => {
    const own = actions.filter(({ namenodeId }) => namenodeId === id)
    const last = own.findLast(({ kind }) => kind === 'kill') ?? own.at(-1)
    return last === undefined ? [] : advise(last)
  })
}
