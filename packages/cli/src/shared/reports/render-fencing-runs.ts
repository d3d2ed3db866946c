import type { StatusJson } from '@baton/diagnosis/status'
import { ageText } from '@baton/runtime'

/** Says how each fencing method has ended in its last failover, which no check can show. */
export function renderFencingRuns(
  { nameNodes }: StatusJson,
  ageMsMax = Infinity,
): readonly string[] {
  return nameNodes.flatMap(({ id, fencingRuns = [] }) =>
    fencingRuns
      .filter(({ ageMs }) => ageMs < ageMsMax)
      .map(({ method, by, ageMs, ok, cause }) => {
        const result = ok ? 'reported success' : `FAILED, ${cause}`
        return `last real run of ${method} from ${by} against ${id}, ${ageText(ageMs)} ago: ${result}`
      }),
  )
}
