import { listCauses } from '@baton/diagnosis/findings'
import { maxOf } from '@baton/runtime'
import type { Check, Preflight } from '@baton/diagnosis/switchover'
import { renderFinding } from '../reports/render-status.ts'
import { paint, shownWidth, wrap, type Page } from '../io/text-page.ts'

const WORDS = { true: ['ok  ', 'green'], false: ['NO  ', 'red'] } as const

/**
 * Formats each check with its value, followed by advice for the failed checks. With `isBrief`, one
 * line stands for the checks that have passed, and for those that say the same in every run.
 */
export function renderPreflight(
  nameservice: string,
  { from, to, checks, findings }: Preflight,
  page: Page,
  isBrief = false,
): readonly string[] {
  const passed = checks.filter(({ isOk }) => isOk === true)
  const summary = {
    name: `${passed.length} checks have passed`,
    value: '(--verbose lists all checks)',
    isOk: true,
  }
  const open = checks.filter(check => check.isOk !== true && !check.isStanding)
  const shown = isBrief ? [summary, ...open] : checks
  const width = maxOf(shown.map(({ name }) => name.length))
  const line = ({ name, value, shownValue = value, isOk }: Check): readonly string[] => {
    const [word, colour] = isOk === null ? (['?   ', 'yellow'] as const) : WORDS[`${isOk}`]
    const start = `  ${paint(word, colour, page)} ${name.padEnd(width)}  `
    return wrap(start + shownValue, page, ' '.repeat(shownWidth(start)))
  }
  return [
    `${nameservice}: from ${from.id} to ${to.id}`,
    ...shown.flatMap(line),
    ...listCauses(findings).flatMap(finding => renderFinding(finding, page)),
  ]
}
