import { linkSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { sortedNames } from './sorted-names.ts'

test('a directory that is read and sorted in several steps is listed whole and in order', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'baton-names-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const names = Array.from({ length: 4_500 }, (_, index) => `file-${(index * 7) % 4_500}`)
  const [first, ...others] = names.map(name => join(directory, name))
  writeFileSync(first, '')
  for (const path of others) linkSync(first, path)

  expect(await sortedNames(directory)).toEqual(names.toSorted())
})
