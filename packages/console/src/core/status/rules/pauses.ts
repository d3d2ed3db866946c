import { pausedUntil } from '@baton/zkfc'
import { controllerName, reportOf } from '../answers.ts'
import { errorIfNoCandidate, type Rule } from './rule.ts'

export const PAUSE_RULES: readonly Rule[] = [
  {
    name: 'paused',
    severity: errorIfNoCandidate,
    find: ({ pauses, nameservice }) =>
      pauses.map(pause => ({
        about: pause.namenodeId ?? nameservice,
        why: `${pausedUntil(pause)}. Until then there is no failover, even if the active NameNode dies`,
        remedy: 'once the work is done: baton resume',
        gist:
          pause.namenodeId === undefined ? 'failovers are paused' : `${pause.namenodeId} is paused`,
      })),
  },
  {
    name: 'pause-unknown',
    severity: 'error',
    find: ({ pauses, nameNodes }) =>
      pauses.length === 0
        ? []
        : nameNodes.flatMap(({ id, host, controller }) => {
            const isAlive = controller?.answer.kind === 'answered'
            const known = reportOf(controller)?.pauses ?? []
            if (!isAlive || known.length === pauses.length) return []
            const why =
              'it is running but has not confirmed the pause, so it may still start a failover'
            const remedy = `repeat baton pause. Hadoop's own controller does not support pauses: if this is one, stop it on ${host} until the pause is over`
            return [{ about: controllerName(id), why, remedy }]
          }),
  },
]
