import { describeStall, HEAP_ADVICE } from '@baton/hadoop'
import { reportOf } from '../answers.ts'
import { defineRules } from './rule.ts'

const DUMP_ADVICE =
  'baton status --thread-dump shows what its threads wait for, and halts it for a moment. Also '
/** A dump may show a deeper cause behind these. For example, a plug-in may hold the lock. */
const SHALLOW_CAUSES: ReadonlySet<string> = new Set(['unknown', 'namespaceLock'])

export const STALL_RULES = defineRules([
  {
    name: 'namenode-stalls',
    severity: 'error',
    affectsOnlyClients: true,
    check: 'notice',
    stopsSwitchover: 'byOwnCheck',
    find: ({ nameNodes, mayDump }) =>
      nameNodes.flatMap(({ id, service, controller }) => {
        if (!service?.stall) return []
        const { cause, advice } = service.stall
        const isUndumped = !mayDump && reportOf(controller)?.service === undefined
        const first = isUndumped && SHALLOW_CAUSES.has(cause) ? DUMP_ADVICE : ''
        return { about: id, why: `it has ${describeStall(service.stall)}`, remedy: first + advice }
      }),
  },
  {
    name: 'heap-nearly-full',
    severity: 'warning',
    check: 'notice',
    stopsSwitchover: false,
    find: ({ nameNodes }) =>
      nameNodes.flatMap(({ id, service }) =>
        service?.heapWarning ? { about: id, why: service.heapWarning, remedy: HEAP_ADVICE } : [],
      ),
  },
])
