/** Advice for a nameservice in which only an observer is left to take over. */
import { valueOf } from '../../facts/answers.ts'
import { transitionCommand } from '../../standing/observer-commands.ts'
import { adviseStart } from '../advice/silent-daemons.ts'
import type { NameNodeFacts, NameserviceFacts } from '../../facts/facts.ts'
import { isNewWriterRefused } from '../../spare/journal-majority.ts'

function isHealthyIn(state: 'standby' | 'observer', { status, health }: NameNodeFacts): boolean {
  return valueOf(status)?.state === state && (valueOf(health) ?? '') === ''
}

/** Returns how to make an observer a standby, or undefined if there is none or none is needed. */
export function adviseOnObserver(facts: NameserviceFacts): string | undefined {
  const { nameNodes, election } = facts
  if (isNewWriterRefused(facts) || nameNodes.some(node => isHealthyIn('standby', node)))
    return undefined
  const observers = nameNodes.filter(node => isHealthyIn('observer', node))
  const observer =
    observers.find(({ controller }) => controller?.answer.kind === 'answered') ?? observers[0]
  if (observer === undefined) return undefined
  const { id, host, controller } = observer
  const isAutomatic = election !== undefined
  const answer = isAutomatic ? '. Answer Y: this is safe for an observer' : ''
  const start =
    controller === undefined || controller.answer.kind === 'answered'
      ? ''
      : `. Then ${adviseStart(facts, 'zkfc', host, controller.answer)}`
  return `make the observer ${id} a standby, so that it can take over: ${transitionCommand('Standby', id, isAutomatic)}${answer}${start}`
}
