import { HADOOP_SETTINGS } from '@baton/hadoop'
import type { Setting } from '@baton/runtime/settings'
import { SERVER_SETTINGS } from '@baton/server'
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { SITE_SETTINGS } from './core/known-keys.ts'

const PAGE = readFileSync(new URL('../../../deploy/settings.md', import.meta.url), 'utf8')
const CHANGES = readFileSync(new URL('../../../deploy/changes.md', import.meta.url), 'utf8')

const isOwn = ({ key }: Setting): boolean => key.startsWith('baton.')
const TABLES: readonly (readonly [string, readonly Setting[]])[] = [
  ["Baton's keys in the site files", SITE_SETTINGS],
  ["Baton's keys in zoo.cfg", SERVER_SETTINGS.filter(isOwn)],
  ["Hadoop's keys that are read", HADOOP_SETTINGS],
  ["ZooKeeper's keys that are read", SERVER_SETTINGS.filter(one => !isOwn(one))],
]

/** Returns the cells of each table row below a heading. */
function tableBelow(heading: string): readonly (readonly string[])[] {
  const [, section = ''] = PAGE.split(`\n## ${heading}\n`)
  const lines = (section.split(/\n##+ /)[0] ?? '')
    .split('\n')
    .filter(line => line.startsWith('| `'))
  return lines.map(line => line.split(/ *\| */).slice(1, -1))
}

/**
 * Parses the keys in a cell. `.end` shares the prefix of the previous key, `*` matches any part,
 * and `.NS` stands for a nameservice suffix.
 */
function settingsIn(cell = '', settings: readonly Setting[]): readonly Setting[] {
  let start = ''
  const patterns = [...cell.matchAll(/`([^`=]+)[^`]*`/g)].map(([, name = '']) => {
    if (!name.startsWith('.')) start = name.replace(/\..*$/, '')
    const whole = name.startsWith('.') ? `${start}*${name}` : name.replace(/(\.NS|\.NN)+$/, '')
    return new RegExp(`^${whole.replaceAll('.', '\\.').replaceAll('*', '.*')}$`)
  })
  return settings.filter(({ key }) => patterns.some(pattern => pattern.test(key)))
}

test.each(TABLES)(
  "the manual's table of settings under %s has a row for every key that the code defines",
  (heading, settings) => {
    const named = tableBelow(heading).flatMap(cells => settingsIn(cells[0], settings))
    expect(settings.filter(one => !named.includes(one)).map(({ key }) => key)).toEqual([])
  },
)

test("the manual's upgrade steps list every configuration key that was added after the first release", () => {
  const added = TABLES.flatMap(([, settings]) => settings).filter(({ since }) => since !== '0.1')
  const lines = CHANGES.split('\n')
  const missing = added.filter(one => {
    const list = lines.find(line => line.startsWith(`- These keys are new in ${one.since},`))
    return settingsIn(list, [one]).length === 0
  })
  expect(missing.map(({ key }) => key)).toEqual([])
})

test.each(TABLES.slice(0, 2))(
  'the units and defaults in the table "%s" of the manual match the code',
  (heading, settings) => {
    for (const cells of tableBelow(heading)) {
      const [key, unit, usual] = cells.map(cell => cell.replaceAll('`', ''))
      const one = settings.find(known => known.key === key)
      // For a key without a default, the page may describe what happens when it is unset.
      expect([key, unit, usual]).toEqual([one?.key, one?.unit, one?.default || usual])
    }
  },
)
