import { closeSync, mkdtempSync, openSync, rmSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, onTestFinished, test } from 'vitest'
import { NodeDisk } from './node-disk.ts'

test('operations that hang leave a thread of the pool free, and all complete afterwards', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'baton-threads-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  // To open a named pipe for reading hangs until it has a writer.
  const pipe = join(directory, 'pipe')
  await execa('mkfifo', [pipe])
  const disk = new NodeDisk({ leavesThreadFree: true })
  const opening = Array.from({ length: 50 }, () => disk.open(pipe, 'read'))
  expect((await stat(directory)).isDirectory()).toBe(true)
  const writer = openSync(pipe, 'r+')
  for (const file of await Promise.all(opening)) await file.close()
  closeSync(writer)
})
