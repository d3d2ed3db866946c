import { readFile, replaceFile, type Disk } from '@baton/runtime'
import { expect, test } from 'vitest'
import { inWorld, rejectionCode, type MakeWorld } from './world.ts'

function text(bytes: Uint8Array | undefined): string | undefined {
  return bytes === undefined ? undefined : new TextDecoder().decode(bytes)
}

function bytes(content: string): Uint8Array {
  return new TextEncoder().encode(content)
}

async function put(disk: Disk, path: string, content: string): Promise<void> {
  const file = await disk.open(path, 'write')
  await file.append(bytes(content))
  await file.sync()
  await file.close()
}

export function diskAcceptance(make: MakeWorld): void {
  fileAcceptance(make)
  namesAcceptance(make)
  linkAcceptance(make)
  lockAcceptance(make)
}

function fileAcceptance(make: MakeWorld): void {
  test('appends that are not awaited are written in order, and a sync covers them', () =>
    inWorld(make, async ({ disk }, { directory }) => {
      const file = await disk.open(`${directory}/log`, 'create')
      const done = ['one ', 'two ', 'three'].map(part => file.append(bytes(part)))
      await file.sync()
      await Promise.all(done)
      expect(await file.size()).toBe(13)
      expect(text(await file.read(0, 100))).toBe('one two three')
      expect(text(await file.read(4, 3))).toBe('two')
      expect(await file.read(13, 5)).toHaveLength(0)
      await file.close()
    }))

  test('a reopened file appends at its previous end', () =>
    inWorld(make, async ({ disk }, { directory }) => {
      await put(disk, `${directory}/log`, 'old ')
      await put(disk, `${directory}/log`, 'new')
      expect(text(await readFile(disk, `${directory}/log`, 100))).toBe('old new')
    }))

  test('write overwrites in place, and fills a gap after the end with zeros', () =>
    inWorld(make, async ({ disk }, { directory }) => {
      const file = await disk.open(`${directory}/f`, 'write')
      await file.append(bytes('abcdef'))
      await file.write(2, bytes('XY'))
      await file.write(8, bytes('!'))
      await file.append(bytes('?'))
      expect(text(await file.read(0, 20))).toBe('abXYef\0\0!?')
      await file.close()
    }))

  test('writeDurably writes at its position, also between appends and truncates', () =>
    inWorld(make, async ({ disk }, { directory }) => {
      const file = await disk.open(`${directory}/f`, 'create')
      await file.writeDurably(0, bytes('abcdef'))
      await file.writeDurably(2, bytes('XY'))
      const appended = file.append(bytes('gh'))
      await file.writeDurably(8, bytes('ij'))
      await appended
      await file.truncate(9)
      await file.writeDurably(9, bytes('!'))
      await file.writeDurably(10, bytes('?'))
      expect(text(await file.read(0, 20))).toBe('abXYefghi!?')
      await file.close()
      expect(await rejectionCode(file.writeDurably(0, bytes('x')))).toBe('EBADF')
    }))

  test('an open file knows whether its path still leads to it', () =>
    inWorld(make, async ({ disk }, { directory }) => {
      const inner = `${directory}/inner`
      await disk.makeDirectory(inner)
      const file = await disk.open(`${inner}/f`, 'create')
      expect(file.isAtPath()).toBe(true)
      await disk.rename(inner, `${directory}/moved`)
      expect(file.isAtPath()).toBe(false)
      await disk.makeDirectory(inner)
      await put(disk, `${inner}/f`, 'another one')
      expect(file.isAtPath()).toBe(false)
      await disk.remove(`${inner}/f`)
      await disk.rename(`${directory}/moved/f`, `${inner}/f`)
      expect(file.isAtPath()).toBe(true)
      await disk.remove(`${inner}/f`)
      expect(file.isAtPath()).toBe(false)
      await file.close()
    }))

  test('truncate shortens and extends a file, and appends continue at the new end', () =>
    inWorld(make, async ({ disk }, { directory }) => {
      const file = await disk.open(`${directory}/f`, 'write')
      await file.append(bytes('abcdef'))
      await file.truncate(2)
      await file.append(bytes('Z'))
      await file.truncate(5)
      expect(text(await file.read(0, 20))).toBe('abZ\0\0')
      await file.close()
    }))

  test('mode read needs an existing file, and mode create needs a missing one', () =>
    inWorld(make, async ({ disk }, { directory }) => {
      const path = `${directory}/f`
      expect(await rejectionCode(disk.open(path, 'read'))).toBe('ENOENT')
      await put(disk, path, 'x')
      expect(await rejectionCode(disk.open(path, 'create'))).toBe('EEXIST')
      expect(await rejectionCode(disk.open(directory, 'read'))).toBe('EISDIR')
      expect(await rejectionCode(disk.open(`${directory}/no/f`, 'write'))).toBe('ENOENT')
      expect(await rejectionCode(disk.open(`${path}/f`, 'write'))).toBe('ENOTDIR')
      const file = await disk.open(path, 'read')
      expect(await rejectionCode(file.append(bytes('y')))).toBe('EBADF')
      await file.close()
    }))

  test('a closed file refuses reads and writes, but may be closed again', () =>
    inWorld(make, async ({ disk }, { directory }) => {
      const file = await disk.open(`${directory}/f`, 'write')
      await file.close()
      await file.close()
      expect(await rejectionCode(file.append(bytes('x')))).toBe('EBADF')
      expect(await rejectionCode(file.read(0, 1))).toBe('EBADF')
    }))

  test('a large file reads back as written, even if far too many bytes are requested', () =>
    inWorld(make, async ({ disk }, { directory }) => {
      const content = Uint8Array.from({ length: 300_000 }, (_, at) => at % 253)
      const file = await disk.open(`${directory}/big`, 'write')
      await file.append(content)
      const found = await file.read(0, 2 ** 40)
      expect(Buffer.compare(found, content)).toBe(0)
      await file.close()
    }))
}

function namesAcceptance(make: MakeWorld): void {
  test('rename replaces the target and removes the old name', () =>
    inWorld(make, async ({ disk }, { directory }) => {
      await put(disk, `${directory}/a`, 'new')
      await put(disk, `${directory}/b`, 'old')
      await disk.rename(`${directory}/a`, `${directory}/b`)
      await disk.syncDirectory(directory)
      expect(await disk.list(directory)).toEqual(['b'])
      expect(text(await readFile(disk, `${directory}/b`, 10))).toBe('new')
      const missing = disk.rename(`${directory}/a`, `${directory}/c`)
      expect(await rejectionCode(missing)).toBe('ENOENT')
    }))

  test('makeDirectory creates parents and may be repeated, and list returns sorted names', () =>
    inWorld(make, async ({ disk }, { directory }) => {
      const deep = `${directory}/x/y/z`
      await disk.makeDirectory(deep)
      await disk.makeDirectory(deep)
      for (const name of ['b', 'a', 'c10', 'c9']) await put(disk, `${deep}/${name}`, name)
      expect(await disk.list(deep)).toEqual(['a', 'b', 'c10', 'c9'])
      expect(await disk.stat(deep)).toMatchObject({ isDirectory: true })
      expect(await disk.stat(`${deep}/c10`)).toMatchObject({ size: 3, isDirectory: false })
      expect(await disk.stat(`${deep}/none`)).toBeUndefined()
    }))

  test('remove deletes only files, and an open file stays readable', () =>
    inWorld(make, async ({ disk }, { directory }) => {
      await put(disk, `${directory}/f`, 'still here')
      const file = await disk.open(`${directory}/f`, 'read')
      await disk.remove(`${directory}/f`)
      expect(await disk.stat(`${directory}/f`)).toBeUndefined()
      expect(text(await file.read(0, 5))).toBe('still')
      await file.close()
      expect(await rejectionCode(disk.remove(`${directory}/f`))).toBe('ENOENT')
      await disk.makeDirectory(`${directory}/d`)
      expect(['EISDIR', 'EPERM']).toContain(await rejectionCode(disk.remove(`${directory}/d`)))
    }))

  test('errors for missing or wrong paths have their POSIX codes', () =>
    inWorld(make, async ({ disk }, { directory }) => {
      expect(await rejectionCode(disk.list(`${directory}/no`))).toBe('ENOENT')
      expect(await rejectionCode(disk.syncDirectory(`${directory}/no`))).toBe('ENOENT')
      await put(disk, `${directory}/f`, 'x')
      expect(await rejectionCode(disk.list(`${directory}/f`))).toBe('ENOTDIR')
      expect(await rejectionCode(disk.syncDirectory(`${directory}/f`))).toBe('ENOTDIR')
      expect(await rejectionCode(disk.makeDirectory(`${directory}/f`))).toBe('EEXIST')
    }))

  test('replaceFile leaves the new content and no temporary file', () =>
    inWorld(make, async ({ disk }, { directory }) => {
      const path = `${directory}/state`
      await replaceFile(disk, path, bytes('a longer first content'))
      await replaceFile(disk, path, bytes('second'))
      expect(text(await readFile(disk, path, 100))).toBe('second')
      expect(await disk.list(directory)).toEqual(['state'])
      expect(await rejectionCode(readFile(disk, path, 3))).toBe('EFBIG')
    }))
}

function linkAcceptance(make: MakeWorld): void {
  test('link gives a file a second name, which must not exist yet', () =>
    inWorld(make, async ({ disk }, { directory }) => {
      const [one, two] = [`${directory}/one`, `${directory}/two`]
      await put(disk, one, 'first ')
      await disk.link(one, two)
      await disk.syncDirectory(directory)
      await put(disk, two, 'second')
      expect(text(await readFile(disk, one, 100))).toBe('first second')
      expect(await rejectionCode(disk.link(one, two))).toBe('EEXIST')
      expect(await rejectionCode(disk.link(`${directory}/no`, `${directory}/x`))).toBe('ENOENT')
      await disk.remove(one)
      expect(text(await readFile(disk, two, 100))).toBe('first second')
      expect(await rejectionCode(disk.link(directory, `${directory}/x`))).toBe('EPERM')
    }))

  test('removeDirectory removes only an empty directory', () =>
    inWorld(make, async ({ disk }, { directory }) => {
      const path = `${directory}/d`
      expect(await rejectionCode(disk.removeDirectory(path))).toBe('ENOENT')
      await put(disk, path, 'x')
      expect(await rejectionCode(disk.removeDirectory(path))).toBe('ENOTDIR')
      await disk.remove(path)
      await disk.makeDirectory(path)
      await put(disk, `${path}/f`, 'x')
      expect(await rejectionCode(disk.removeDirectory(path))).toBe('ENOTEMPTY')
      await disk.remove(`${path}/f`)
      await disk.removeDirectory(path)
      expect(await disk.stat(path)).toBeUndefined()
    }))
}

function lockAcceptance(make: MakeWorld): void {
  test('a lock has one holder, and is free again after its release', () =>
    inWorld(make, async ({ disk }, { directory }) => {
      const path = `${directory}/lock`
      const lock = await disk.lock(path)
      expect(await rejectionCode(disk.lock(path))).toBe('ELOCKED')
      await lock.release()
      await lock.release()
      const again = await disk.lock(path)
      expect(await rejectionCode(disk.lock(path))).toBe('ELOCKED')
      await again.release()
    }))
}
