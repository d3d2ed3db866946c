import { batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { describeEffectOfPause, pausedUntil } from '@baton/zkfc'
import { about } from '../../subjects.ts'
import { listActive, reportOf } from '../../facts/answers.ts'
import type { NameserviceFacts } from '../../facts/facts.ts'
import { isPlainOutage } from './outage.ts'
import { NO_FAILOVER, defineRules } from './rule.ts'
import { adviseOnSafeModePause } from './safe-mode-pause.ts'
import { isFailoverPaused, listPauses } from '../takeover/candidates.ts'

export const PAUSE_RULES = defineRules([
  {
    name: 'paused',
    severity: facts => (isFailoverPaused(facts) ? 'error' : 'warning'),
    check: 'notice',
    stopsSwitchover: 'ifError',
    logs: 'none',
    find: facts =>
      listPauses(facts).map(pause => ({
        ...(pause.namenodeId
          ? about('namenode', pause.namenodeId)
          : about('nameservice', facts.nameservice)),
        why: `${pausedUntil(pause)}. ${describeEffectOfPause(pause.namenodeId)}`,
        ...(adviseOnSafeModePause(facts, [pause]) ?? { remedy: adviseOnEnd(facts) }),
        gist:
          pause.namenodeId === undefined ? 'failovers are paused' : `${pause.namenodeId} is paused`,
      })),
  },
  {
    name: 'pause-unknown',
    ...NO_FAILOVER,
    find: facts => {
      const pauses = listPauses(facts)
      return pauses.length === 0
        ? []
        : facts.nameNodes.flatMap(({ id, host, controller }) => {
            const isAlive = controller?.answer.kind === 'answered'
            const known = reportOf(controller)?.pauses ?? []
            if (!isAlive || controller.denial || known.length === pauses.length) return []
            const why =
              'it is running but has not confirmed the pause, so it may still start a failover'
            // During an outage, the advice is to end the pause.
            const condition = listActive(facts).length === 0 ? 'only if you keep the pause: ' : ''
            const isAutomatic = pauses.every(({ hasFutureBlocks }) => hasFutureBlocks)
            const tell = isAutomatic
              ? 'check that it reaches the coordination service'
              : `repeat ${batonCmdOnOne('pause')}`
            const remedy = `${condition}${tell}. Hadoop's own controller does not support pauses: if this is one, stop it on ${host} until the pause is over`
            return [{ ...about('zkfc', id), why, remedy }]
          })
    },
  },
])

function adviseOnEnd(facts: NameserviceFacts): string {
  const resume = batonCmdOnOne('resume')
  if (listActive(facts).length > 0 || !isFailoverPaused(facts))
    return `once the work is done: ${resume}`
  // The finding about a plain outage says when to end the pause.
  const end = isPlainOutage(facts) ? '' : `: ${resume}`
  return `follow the advice above. No failover happens before this pause ends${end}`
}
