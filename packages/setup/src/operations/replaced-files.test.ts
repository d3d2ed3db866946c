import { chmodSync, lstatSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { lchownSync, statSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { expect, onTestFinished, test } from 'vitest'
import { createNodeHost } from '../node/node-host.ts'
import { ReplacedFiles } from './replaced-files.ts'
import { withTrialDirectory } from './trial-directory.ts'

const host = createNodeHost()

function directory(): string {
  const path = mkdtempSync(`${tmpdir()}/baton-files-`)
  onTestFinished(() => rmSync(path, { recursive: true }))
  return path
}

test('a file that was replaced twice through a link returns with its bytes, mode and time', async () => {
  const [conf, state] = [directory(), directory()]
  const original = Buffer.from('\ufeffold', 'utf16le')
  writeFileSync(`${conf}/real`, original)
  chmodSync(`${conf}/real`, 0o640)
  utimesSync(`${conf}/real`, 1000, 1000)
  symlinkSync('real', `${conf}/link`)
  const files = new ReplacedFiles(host, state)
  for (const name of ['link', 'link', 'added'])
    await files.put({ path: `${conf}/${name}`, text: 'new', mode: 0o644 })
  expect(readFileSync(`${conf}/real`, 'utf8')).toBe('new')

  await new ReplacedFiles(host, state).restore()
  expect(readdirSync(conf)).toEqual(['link', 'real'])
  expect(lstatSync(`${conf}/link`).isSymbolicLink()).toBe(true)
  expect(readFileSync(`${conf}/real`)).toEqual(original)
  expect(statSync(`${conf}/real`)).toMatchObject({ mode: 0o100640, mtimeMs: 1_000_000 })
  expect(readFileSync(`${state}/unused${conf}/added`, 'utf8')).toBe('new')
})

test('a trial directory has the old and the new files, and changes none behind a link', async () => {
  const [conf, linked] = [directory(), directory()]
  for (const name of ['kept', 'changed']) writeFileSync(`${linked}/${name}`, 'old')
  symlinkSync(linked, `${conf}/more`)
  const files = () => new Map([['more/changed', { bytes: Buffer.from('new'), mode: 0o644 }]])
  const account = { uid: process.getuid(), gid: process.getgid() }
  const read = async path =>
    ['kept', 'changed'].map(name => readFileSync(`${path}/more/${name}`, 'utf8'))
  expect(await withTrialDirectory(host, { directory: conf, files, account }, read)).toEqual([
    'old',
    'new',
  ])
  expect(await read(conf)).toEqual(['old', 'old'])
})

test.runIf(process.getuid() === 0)("an account's link to a file of root is refused", async () => {
  const conf = directory()
  writeFileSync(`${conf}/real`, 'old')
  symlinkSync('real', `${conf}/link`)
  lchownSync(`${conf}/link`, 1234, 1234)
  const file = { path: `${conf}/link`, text: 'new', mode: 0o644 }
  await expect(new ReplacedFiles(host, directory()).put(file)).rejects.toThrow('does not own')
  expect(readFileSync(`${conf}/real`, 'utf8')).toBe('old')
})
