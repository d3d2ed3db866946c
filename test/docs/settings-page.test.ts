/* Generates the tables of deploy/manual/settings.md from the rows of the keys. */
import { SITE_SETTINGS } from '@baton/diagnosis/settings'
import { HADOOP_SETTINGS } from '@baton/hadoop'
import type { Setting } from '@baton/runtime/settings'
import { SERVER_SETTINGS } from '@baton/server'
import { expect, test } from 'vitest'
import { expectParts, markdownTable } from './generated.ts'

const isOwn = ({ key }: Setting): boolean => key.startsWith('baton.')

/** Sorts the keys by name. A key that several commands read has one row. */
function table(settings: readonly Setting[], columns: Record<string, (one: Setting) => string>) {
  const byKey = new Map(settings.map(one => [one.key, one]))
  const sorted = [...byKey.values()].sort((a, b) => a.key.localeCompare(b.key, 'en'))
  return markdownTable(sorted, columns)
}

const key = (one: Setting) => `\`${one.key}\``
const usual = (one: Setting) => (one.default ? `\`${one.default}\`` : 'unset')
const reason = (one: Setting) => one.reason ?? ''
const OWN = { key, unit: (one: Setting) => one.unit, default: usual, meaning: reason }
const FOREIGN = { key, default: usual, 'in Baton': reason }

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

test('deploy/manual/settings.md shows the keys that the code defines', async () => {
  await expectParts('deploy/manual/settings.md', 'generated', PARTS)
})
