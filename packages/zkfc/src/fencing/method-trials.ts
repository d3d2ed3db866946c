/** Runs single fencing methods and their rehearsals for an operator, outside of any failover. */
import { showingOutput, untried } from '../core/fencing/fence-results.ts'
import type { FenceTarget, MethodVerdict, RehearsalVerdict } from '../core/fencing/fence-results.ts'
import { FENCING_METHODS_KEY, readFencing, REHEARSALS_ENABLED } from './fence-method.ts'
import type { MethodSetup } from './fence-method.ts'
import { parseFencingMethods } from './fencing-grammar.ts'

export interface MethodTrial {
  /** The method's position in the list, starting at 1. */
  readonly number: number
  readonly method: string
  /** The variables that tell the method which NameNode to fence. */
  readonly variables: Readonly<Record<string, string>>
  rehearse(signal: AbortSignal): Promise<RehearsalVerdict & { readonly output: string }>
  /** Really fences the target. */
  fence(signal: AbortSignal): Promise<MethodVerdict>
}

/** Prepares the target's methods as a controller does. Throws `BadFencingConfigurationError`. */
export function prepareTrials(
  target: FenceTarget,
  setup: Omit<MethodSetup, 'line' | 'lines'>,
): readonly MethodTrial[] {
  const lines = parseFencingMethods(setup.conf.get(FENCING_METHODS_KEY) ?? '')
  const mayRehearse = readFencing(REHEARSALS_ENABLED, setup.conf)
  return lines.map((line, at) => {
    const method = line.method.create({ ...setup, line, lines })
    return {
      number: at + 1,
      method: method.text,
      variables: method.variables?.(target) ?? {},
      rehearse: async signal => {
        let output = ''
        const verdict = mayRehearse
          ? await method.rehearse(target, signal, text => (output = text))
          : untried(`${REHEARSALS_ENABLED.key} is false`)
        return { ...showingOutput(verdict), output }
      },
      fence: signal => method.tryFence({ target, role: 'zkfc', signal }),
    }
  })
}
