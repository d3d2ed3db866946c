import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { Configuration } from '@baton/hadoop'
import { readEditsDirectories } from '@baton/journal'
import { NodeDisk } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { refuseOtherSpellings } from './edits-spelling.ts'

test.each([
  ['a\x96b', 'a–b'],
  ['größe', 'grÃ¶ÃŸe'],
])('a JournalNode does not start empty in %j while its journal is in %j', async (name, used) => {
  const root = mkdtempSync(`${tmpdir()}/edits-spelling-`)
  onTestFinished(() => rmSync(root, { recursive: true }))
  const conf = Configuration.fromEntries([['dfs.journalnode.edits.dir.ns', `${root}/${name}`]])
  const start = () => refuseOtherSpellings(conf, readEditsDirectories(conf), new NodeDisk())
  mkdirSync(`${root}/${used}/ns/current`, { recursive: true })
  await expect(start()).resolves.toBeUndefined()

  writeFileSync(`${root}/${used}/ns/current/VERSION`, '')
  await expect(start()).rejects.toThrow(`"${root}/${used}" has a journal`)

  symlinkSync(used, `${root}/${name}`)
  await expect(start()).resolves.toBeUndefined()
})
