import { constants, mkdtempSync, readdirSync, readFileSync } from 'node:fs'
import { readlinkSync, renameSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterEach, beforeEach, expect, test } from 'vitest'

const { disk } = createNodeRuntime()
let directory: string

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'baton-durable-'))
})
afterEach(() => {
  rmSync(directory, { recursive: true })
})

/** Returns, for each descriptor that this process has for the file, whether it has `O_DSYNC`. */
function synchronized(path: string): readonly boolean[] {
  const isOfPath = (fd: string): boolean => {
    try {
      return readlinkSync(`/proc/self/fd/${fd}`) === path
    } catch {
      return false // This descriptor was used to list the directory and is closed.
    }
  }
  return readdirSync('/proc/self/fd')
    .filter(isOfPath)
    .map(fd => /flags:\s+(\d+)/.exec(readFileSync(`/proc/self/fdinfo/${fd}`, 'utf8'))?.[1] ?? '')
    .map(flags => (Number.parseInt(flags, 8) & constants.O_DSYNC) !== 0)
}

test('a durable write uses an O_DSYNC descriptor', async () => {
  const path = join(directory, 'log')
  const file = await disk.open(path, 'create')
  await file.writeDurably(0, Buffer.from('first'))
  expect(synchronized(path)).toEqual([false])
  await file.writeDurably(5, Buffer.from('second'))
  expect(synchronized(path)).toEqual([false, true])
  await file.close()
  expect(synchronized(path)).toEqual([])
  expect(readFileSync(path, 'utf8')).toBe('firstsecond')
})

test('if another file has replaced an open file at its path, writeDurably does not write to that other file', async () => {
  const path = join(directory, 'log')
  const file = await disk.open(path, 'create')
  await file.writeDurably(0, Buffer.from('old'))
  renameSync(path, `${path}.old`)
  const other = await disk.open(path, 'create')
  await file.writeDurably(3, Buffer.from(' and older'))
  await file.close()
  await other.close()
  expect(readFileSync(path, 'utf8')).toBe('')
  expect(readFileSync(`${path}.old`, 'utf8')).toBe('old and older')
})

test("writeDurably does not reopen its file with O_DSYNC if the file's path no longer exists", async () => {
  const path = join(directory, 'log')
  const file = await disk.open(path, 'create')
  await file.writeDurably(0, Buffer.from('old'))
  renameSync(path, `${path}.old`)
  await file.writeDurably(3, Buffer.from(' and older'))
  expect(synchronized(`${path}.old`)).toEqual([false])
  await file.close()
  expect(readFileSync(`${path}.old`, 'utf8')).toBe('old and older')
})

test('a durable write does not block the event loop, even on a fast disk', async () => {
  const file = await disk.open(join(directory, 'log'), 'create')
  for (let at = 0; at < 5; at += 1) {
    await file.writeDurably(at, Buffer.from('x'))
    let hasTurned = false
    setImmediate(() => (hasTurned = true))
    await file.writeDurably(at, Buffer.from('y'))
    expect(hasTurned).toBe(true)
  }
  await file.close()
})
