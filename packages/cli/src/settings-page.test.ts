/*
 * Generates the parts of deploy/settings.md that stand between `<!--generated:NAME-->` and
 * `<!--end-->`. To write them again, run `npm test -- settings-page --update`.
 */
import { HADOOP_SETTINGS } from '@baton/hadoop'
import type { Setting } from '@baton/runtime/settings'
import { SERVER_SETTINGS } from '@baton/server'
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { SITE_SETTINGS } from '@baton/diagnosis/settings'

const PAGE = fileURLToPath(new URL('../../../deploy/settings.md', import.meta.url))
const isOwn = ({ key }: Setting): boolean => key.startsWith('baton.')

/** Sorts the keys by name. A key that several commands read has one row. */
function table(settings: readonly Setting[], columns: Record<string, (one: Setting) => string>) {
  const byKey = new Map(settings.map(one => [one.key, one]))
  const sorted = [...byKey.values()].sort((a, b) => a.key.localeCompare(b.key, 'en'))
  const head = Object.keys(columns)
  const rows = sorted.map(one => Object.values(columns).map(cell => cell(one)))
  return [head, head.map(() => '---'), ...rows].map(cells => `| ${cells.join(' | ')} |`).join('\n')
}

const key = (one: Setting) => `\`${one.key}\``
const usual = (one: Setting) => (one.default ? `\`${one.default}\`` : 'unset')
const since = (one: Setting) => one.since
const reason = (one: Setting) => one.reason ?? ''
const OWN = { key, unit: (one: Setting) => one.unit, default: usual, since, meaning: reason }
const FOREIGN = { key, default: usual, since, 'in Baton': reason }

const PARTS = {
  site: table(SITE_SETTINGS, OWN),
  server: table(SERVER_SETTINGS.filter(isOwn), OWN),
  hadoop: table(HADOOP_SETTINGS, FOREIGN),
  zookeeper: table(
    SERVER_SETTINGS.filter(one => !isOwn(one)),
    FOREIGN,
  ),
}

test("each of Baton's own keys has a unit and a reason", () => {
  const own = [...SITE_SETTINGS, ...SERVER_SETTINGS.filter(isOwn)]
  expect(own.filter(one => !one.unit || !one.reason).map(key)).toEqual([])
})

test('deploy/settings.md shows the keys that the code defines', async () => {
  let page = readFileSync(PAGE, 'utf8')
  for (const [name, text] of Object.entries(PARTS)) {
    const start = `<!--generated:${name}-->`
    expect(page).toContain(start)
    page = page.replace(
      new RegExp(`${start}.*?(?=<!--end-->)`, 's'),
      () => `${start}\n\n${text}\n\n`,
    )
  }
  await expect(page).toMatchFileSnapshot(PAGE)
})
