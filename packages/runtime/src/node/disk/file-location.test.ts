import { cpSync, linkSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'

const { disk } = createNodeRuntime()

/** Each change takes the path `link/edits` away from the open file `old/edits`. */
const CHANGES = {
  'the file is removed': at => rmSync(at('old/edits')),
  'a copy replaces the file': at => {
    cpSync(at('old/edits'), at('old/copy'))
    renameSync(at('old/copy'), at('old/edits'))
  },
  'the file is removed, after a hard link had replaced its first name': (at, file) => {
    linkSync(at('old/edits'), at('old/second'))
    rmSync(at('old/edits'))
    renameSync(at('old/second'), at('old/edits'))
    expect(file.isAtPath()).toBe(true)
    rmSync(at('old/edits'))
  },
  'a symbolic link in its path is pointed at a copy of the directory': at => {
    cpSync(at('old'), at('new'), { recursive: true })
    rmSync(at('link'))
    symlinkSync(at('new'), at('link'))
  },
}

test.each(Object.keys(CHANGES))('an open file is no longer at its path after %s', async name => {
  const directory = mkdtempSync(join(tmpdir(), 'baton-place-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const at = path => join(directory, path)
  mkdirSync(at('old'))
  symlinkSync(at('old'), at('link'))
  const file = await disk.open(at('link/edits'), 'create')
  // The first check examines the file itself, and the second one relies on the first.
  expect([file.isAtPath(), file.isAtPath()]).toEqual([true, true])
  CHANGES[name](at, file)
  expect(file.isAtPath()).toBe(false)
  await file.close()
})
