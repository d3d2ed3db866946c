import { describeStall, HEAP_ADVICE, type StallCause } from '@baton/hadoop'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { about } from '../../subjects.ts'
import { reportOf } from '../../facts/answers.ts'
import type { NameNodeFacts, NameserviceFacts } from '../../facts/facts.ts'
import { PASSING_FAULT, defineRules } from './rule.ts'

export const ADVICE_TO_DUMP = `run ${batonCmd('status', '--thread-dump')}, which names the place where the calls wait, and halts the NameNode for a moment`
/** Without a dump, these causes say only that calls wait, and not for what. */
const SHALLOW_CAUSES: ReadonlySet<StallCause> = new Set(['unknown', 'namespaceLock', 'editLogSync'])

/** True if `--thread-dump` would add evidence. Baton's controller takes its own dumps. */
export function lacksDump({ mayDump }: NameserviceFacts, { controller }: NameNodeFacts): boolean {
  return !mayDump && reportOf(controller)?.service === undefined
}

export const STALL_RULES = defineRules([
  {
    name: 'namenode-stalls',
    severity: 'error',
    affectsOnlyClients: true,
    check: 'notice',
    stopsSwitchover: 'byOwnCheck',
    find: facts =>
      facts.nameNodes.flatMap(node => {
        const stall = node.service?.stall
        if (!stall) return []
        const why = `it has ${describeStall(stall)}`
        const needsDump = SHALLOW_CAUSES.has(stall.cause) && lacksDump(facts, node)
        return {
          ...about('namenode', node.id),
          why,
          remedy: needsDump ? ADVICE_TO_DUMP : stall.advice,
        }
      }),
  },
  {
    name: 'heap-nearly-full',
    ...PASSING_FAULT,
    find: ({ nameNodes }) =>
      nameNodes.flatMap(({ id, service }) =>
        service?.heapWarning
          ? { ...about('namenode', id), why: service.heapWarning, remedy: HEAP_ADVICE }
          : [],
      ),
  },
])
