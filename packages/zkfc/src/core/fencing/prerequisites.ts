/*
 * What the successor needs before it acts. Each prerequisite is met, has failed, or is unanswered.
 * Neither of the last two means "there is no lease". All are asked again and again until the
 * successor acts, because one may be lost during the wait for another, or while a method runs.
 */
import type { FencingStep } from './fence-results.ts'
import type { FencingContext } from './fencing-context.ts'
import type { Request } from './fencing-messages.ts'

const WAITS_FOR = {
  names: 'the name servers',
  ownState: 'the NameNode that takes over',
  namespace: 'the NameNode that takes over',
  journal: 'the JournalNodes',
} as const

export type Prerequisite = keyof typeof WAITS_FOR

/** Without these, our NameNode would exit or serve nothing if it became active. */
export const TO_SERVE: readonly Prerequisite[] = ['names', 'ownState']
export const TO_RAISE_EPOCH: readonly Prerequisite[] = ['namespace', 'journal']

export function isPrerequisite(request: Request): request is Prerequisite {
  return request in WAITS_FOR
}

export function isMet(context: FencingContext, request: Prerequisite): boolean {
  return context.answers[request]?.ok === true && context.isCurrent(request)
}

/** Polls the prerequisites, and returns one that is not met. It has a `cause` if it has failed. */
export function awaitPrerequisites(
  context: FencingContext,
  needed: readonly Prerequisite[],
): FencingStep | undefined {
  const unmet = needed.flatMap((request): readonly FencingStep[] => {
    const answer = context.answers[request]
    context.poll(request)
    if (isMet(context, request)) return []
    return [{ waitsFor: WAITS_FOR[request], ...(answer?.ok === false && { cause: answer.reason }) }]
  })
  return unmet.find(({ cause }) => cause !== undefined) ?? unmet[0]
}
