import { mkdtemp, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { createNodeRuntime } from '../index.ts'
import { NodeDisk } from './node-disk.ts'

const disk = createNodeRuntime().disk
let directory = ''
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'baton-directories-'))
})
afterAll(() => rm(directory, { recursive: true }))

test('makeDirectory creates missing parents with mode 0700 and accepts an existing directory', async () => {
  const path = join(directory, 'a', 'b')
  await disk.makeDirectory(path)
  await disk.makeDirectory(path)
  for (const made of [path, join(directory, 'a')]) {
    expect((await stat(made)).mode & 0o777).toBe(0o700)
  }
})

test('makeDirectory fails if a regular file exists where a directory is needed', async () => {
  const file = join(directory, 'file')
  await writeFile(file, '')
  await expect(disk.makeDirectory(file)).rejects.toMatchObject({ code: 'EEXIST', path: file })
  const below = disk.makeDirectory(join(file, 'below'))
  await expect(below).rejects.toMatchObject({ code: 'ENOTDIR' })
})

test('makeDirectory fails instead of looping if the directory can never be created', async () => {
  const path = '/proc/none/below'
  await expect(disk.makeDirectory(path)).rejects.toMatchObject({
    name: 'DiskError',
    code: 'ENOENT',
    path: '/proc/none',
  })
})

test('the umask does not narrow the configured mode of a directory', async () => {
  const path = join(directory, 'shared')
  await new NodeDisk({ directoryMode: 0o770 }).makeDirectory(path)
  expect((await stat(path)).mode & 0o777).toBe(0o770)
})
