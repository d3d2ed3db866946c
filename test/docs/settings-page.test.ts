/* Generates the tables of deploy/manual/settings.md from the rows of the keys. */
import { SITE_SETTINGS } from '@baton/diagnosis/settings'
import { HADOOP_SETTINGS } from '@baton/hadoop'
import type { Setting } from '@baton/runtime/settings'
import { SERVER_SETTINGS } from '@baton/server'
import { expect, test } from 'vitest'
import { codeBlock, expectParts, markdownTable } from './generated.ts'

const isOwn = ({ key }: Setting): boolean => key.startsWith('baton.')

/** Sorts the keys by name. A key that several commands read appears once. */
function sorted(settings: readonly Setting[]): Setting[] {
  const byKey = new Map(settings.map(one => [one.key, one]))
  return [...byKey.values()].sort((a, b) => a.key.localeCompare(b.key, 'en'))
}

const key = (one: Setting) => `\`${one.key}\``
const usual = (one: Setting) => (one.default ? `\`${one.default}\`` : 'unset')
const reason = (one: Setting) => one.reason ?? ''
const OWN = { key, unit: (one: Setting) => one.unit, default: usual, meaning: reason }
const FOREIGN = { key, default: usual, 'in Baton': reason }

/** Shows the keys that Baton treats differently in a table, so that they stand out from the rest. */
function foreignKeys(settings: readonly Setting[]): string {
  const noted = sorted(settings).filter(one => one.reason)
  const others = sorted(settings).filter(one => !one.reason)
  const lines = others.map(one => (one.default ? `${one.key}=${one.default}` : one.key))
  return [
    markdownTable(noted, FOREIGN),
    'These keys work as usual. Each is shown with its default, if it has one:',
    codeBlock(lines.join('\n')),
  ].join('\n\n')
}

const PARTS = {
  site: markdownTable(sorted(SITE_SETTINGS), OWN),
  server: markdownTable(sorted(SERVER_SETTINGS.filter(isOwn)), OWN),
  hadoop: foreignKeys(HADOOP_SETTINGS),
  zookeeper: foreignKeys(SERVER_SETTINGS.filter(one => !isOwn(one))),
}

test("each of Baton's own keys has a unit and a reason", () => {
  const own = [...SITE_SETTINGS, ...SERVER_SETTINGS.filter(isOwn)]
  expect(own.filter(one => !one.unit || !one.reason).map(key)).toEqual([])
})

test('deploy/manual/settings.md shows the keys that the code defines', async () => {
  await expectParts('deploy/manual/settings.md', 'generated', PARTS)
})
