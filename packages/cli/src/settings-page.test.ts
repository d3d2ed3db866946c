import { HADOOP_SETTINGS } from '@baton/hadoop'
import type { Setting } from '@baton/runtime/settings'
import { SERVER_SETTINGS } from '@baton/server'
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { SITE_SETTINGS } from './known-keys.ts'

const PAGE = readFileSync(new URL('../../../deploy/settings.md', import.meta.url), 'utf8')

const isOwn = ({ key }: Setting): boolean => key.startsWith('baton.')
const TABLES: readonly (readonly [string, readonly Setting[]])[] = [
  ['Our own keys, in the site files', SITE_SETTINGS],
  ['Our own keys, in zoo.cfg', SERVER_SETTINGS.filter(isOwn)],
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
  '%s: every key has a row, and the row of a newer key names its release',
  (heading, settings) => {
    const missing = new Set(settings)
    for (const cells of tableBelow(heading)) {
      const named = settingsIn(cells[0], settings)
      for (const one of named) missing.delete(one)
      const [first = '0.1'] = named.map(({ since }) => since).sort()
      const [, said = '0.1'] = /Since (\S+)$/.exec(cells.at(-1) ?? '') ?? []
      expect(said, `the last cell of ${cells[0]} is to end with "Since ${first}"`).toBe(first)
    }
    expect([...missing].map(({ key }) => key)).toEqual([])
  },
)

test.each(TABLES.slice(0, 2))(
  '%s: the documented units and defaults match the code',
  (heading, settings) => {
    for (const cells of tableBelow(heading)) {
      const [key, unit, usual] = cells.map(cell => cell.replaceAll('`', ''))
      const one = settings.find(known => known.key === key)
      // For a key without a default, the page may describe what happens when it is unset.
      expect([key, unit, usual]).toEqual([one?.key, one?.unit, one?.default || usual])
    }
  },
)
