import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Configuration } from '@baton/hadoop'
import { NodeDisk } from '@baton/runtime/node'
import { afterEach, beforeEach, expect, test } from 'vitest'
import {
  readEditsDirectories,
  moveLiteralDirectories,
  readJournalNodeConfig,
} from './journal-config.ts'

const EDITS_DIR = 'dfs.journalnode.edits.dir'
let directory = ''

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'baton-edits-'))
})
afterEach(() => rm(directory, { recursive: true }))

test('the edits directory may be a file: URI, but not one that names another host', () => {
  const conf = Configuration.fromEntries([
    [EDITS_DIR, 'file:/srv/jn/'],
    [`${EDITS_DIR}.ns1`, 'file:///srv/a%20b'],
  ])
  expect(readEditsDirectories(conf)).toEqual({
    common: '/srv/jn',
    own: new Map([['ns1', '/srv/a b']]),
  })
  const wrong = conf.with([[EDITS_DIR, 'file://srv/jn']])
  expect(() => readEditsDirectories(wrong)).toThrow(
    /edits\.dir = "file:\/\/srv\/jn" \(-D\): names the host/,
  )
})

test('the size of the edits cache can be set above 2 GiB in bytes, but a size given as a fraction of the heap causes a warning', () => {
  const warnings: string[] = []
  const cacheOf = (...entries: readonly (readonly [string, string])[]): number => {
    const tailed = ['dfs.ha.tail-edits.in-progress', 'true'] as const
    const conf = Configuration.fromEntries([[EDITS_DIR, '/srv/jn'], tailed, ...entries])
    return readJournalNodeConfig(conf, text => void warnings.push(text)).cacheBytesMax
  }
  const bytes = ['dfs.journalnode.edit-cache-size.bytes', '5000000000'] as const
  const fraction = ['dfs.journalnode.edit-cache-size.fraction', '0.2f'] as const
  expect(cacheOf(bytes, fraction)).toBe(5_000_000_000)
  expect(warnings).toEqual([])
  expect(cacheOf(fraction)).toBe(32 * 1024 * 1024)
  expect(warnings[0]).toContain(
    '33554432 bytes are used; set dfs.journalnode.edit-cache-size.bytes',
  )
})

test('a journal that was stored under a URI-escaped directory name is moved to the decoded name once', async () => {
  const disk = new NodeDisk()
  await disk.makeDirectory(join(directory, 'a%20b', 'mycluster'))
  await writeFile(join(directory, 'a%20b', 'mycluster', 'VERSION'), 'x')
  const conf = Configuration.fromEntries([[EDITS_DIR, `file://${directory}/a%20b`]])
  expect(await moveLiteralDirectories(conf, disk)).toEqual([join(directory, 'a b')])
  expect(await readdir(join(directory, 'a b', 'mycluster'))).toEqual(['VERSION'])
  expect(await readdir(directory)).toEqual(['a b'])
  expect(await moveLiteralDirectories(conf, disk)).toEqual([])
})

test('journal directories are private unless a mode is configured, and an invalid mode is rejected', () => {
  const modesOf = (...entries: readonly (readonly [string, string])[]) =>
    readJournalNodeConfig(Configuration.fromEntries([[EDITS_DIR, '/srv/jn'], ...entries]))
      .editsModes
  expect(modesOf()).toEqual({ directoryMode: 0o700, fileMode: 0o600 })
  expect(modesOf([`${EDITS_DIR}.perm`, '755'])).toEqual({ directoryMode: 0o755, fileMode: 0o644 })
  expect(() => modesOf([`${EDITS_DIR}.perm`, 'rwx'])).toThrow(/edits\.dir\.perm = "rwx".*octal/)
})

test('restoring an unformatted journal from the other JournalNodes is enabled by default and can be disabled', () => {
  const key = 'dfs.journalnode.enable.sync.format'
  const conf = Configuration.fromEntries([[EDITS_DIR, '/srv/jn']])
  expect(readJournalNodeConfig(conf).isRestored).toBe(true)
  expect(readJournalNodeConfig(conf.with([[key, 'false']])).isRestored).toBe(false)
})
