import { mkdirSync, mkdtempSync, openSync, closeSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { expect, test } from 'vitest'
import { nodeProcessFacts } from './node-process-facts.ts'

test('directory() returns the absolute path of a directory and the total size of all files below it', () => {
  const directory = mkdtempSync(join(tmpdir(), 'facts-'))
  try {
    mkdirSync(join(directory, 'below'))
    writeFileSync(join(directory, 'a'), '12345')
    writeFileSync(join(directory, 'below/b'), '123')
    const found = nodeProcessFacts.directory(relative(process.cwd(), directory))
    expect(found).toEqual({ path: directory, bytes: 8 })
    const missing = join(directory, 'missing')
    expect(nodeProcessFacts.directory(missing)).toEqual({ path: missing, bytes: 0 })
  } finally {
    rmSync(directory, { recursive: true })
  }
})

test.runIf(process.platform === 'linux')('openFiles counts newly opened files', () => {
  const before = nodeProcessFacts.openFiles()
  const opened = Array.from({ length: 50 }, () => openSync('/dev/null', 'r'))
  const after = nodeProcessFacts.openFiles()
  for (const descriptor of opened) closeSync(descriptor)
  expect(after?.openCount).toBeGreaterThan((before?.openCount ?? Infinity) + 30)
  expect(after?.maxCount).toBeGreaterThan(after?.openCount ?? Infinity)
})

test('the environment for the four-letter word envi has the keys that ZooKeeper reports', () => {
  const keys = nodeProcessFacts.environment().map(([key]) => key)
  for (const key of ['host.name', 'java.version', 'os.name', 'user.dir', 'os.memory.max']) {
    expect(keys).toContain(key)
  }
})
