import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { openShellHistory } from './line-memory.ts'

const directory = mkdtempSync(join(tmpdir(), 'baton-lines-'))
afterAll(() => rmSync(directory, { recursive: true }))

test("a shell's command history is saved in a file that only the user can read, and is loaded newest first", () => {
  const file = join(directory, 'lines')
  const first = openShellHistory(file)
  expect(first.lines).toEqual([])
  first.add('ls /')
  first.add('get /a')
  expect(openShellHistory(file).lines).toEqual(['get /a', 'ls /'])
  expect(statSync(file).mode & 0o777).toBe(0o600)
})

test('the shell history keeps only the newest 1000 lines', () => {
  const file = join(directory, 'long')
  writeFileSync(file, Array.from({ length: 2001 }, (_, at) => `get /${at}\n`).join(''))
  const { lines } = openShellHistory(file)
  expect([lines.length, lines[0], lines.at(-1)]).toEqual([1000, 'get /2000', 'get /1001'])
  expect(readFileSync(file, 'utf8').split('\n')).toHaveLength(1001)
})

test('the shell history is empty, and no error is thrown, if its file cannot be written', () => {
  const memory = openShellHistory(join(directory, 'no', 'such', 'place'))
  memory.add('ls /')
  expect(memory.lines).toEqual([])
})
