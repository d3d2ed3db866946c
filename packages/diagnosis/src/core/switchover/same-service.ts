import { isSerious, SCOPE } from '../comparison/differences.ts'
import type { Check, Preflight } from './preflight.ts'

const SCOPE_CHECKS: readonly Check[] = [
  { name: 'the comparison covers', value: SCOPE.covered, isOk: null, isStanding: true },
  { name: 'it cannot see', value: SCOPE.unseen, isOk: null, isStanding: true },
]

/** Adds the comparison of the two NameNodes. With `isAllowed`, no difference stops the switchover. */
export function withComparison(plan: Preflight, isAllowed: boolean): Preflight {
  const {
    from,
    to: { id, differences },
  } = plan
  if (differences === undefined) return plan
  const name = `${id} compared with ${from.id}`
  const checks = differences
    .filter(one => !isSerious(one))
    .map(({ text }): Check => ({ name, value: text, isOk: null }))
  if (differences.length === 0) {
    const shownValue = 'the same, as far as the comparison goes'
    checks.push({ name, value: 'the same', shownValue, isOk: true })
  }
  if (differences.some(isSerious)) {
    checks.unshift(
      isAllowed
        ? { name, value: 'differs, which --allow-differences accepts', isOk: null }
        : {
            name,
            value: 'differs: see below. To accept that, add --allow-differences',
            isOk: false,
          },
    )
  }
  const isReady = plan.isReady && checks.every(({ isOk }) => isOk !== false)
  return { ...plan, checks: [...plan.checks, ...checks, ...SCOPE_CHECKS], isReady }
}
