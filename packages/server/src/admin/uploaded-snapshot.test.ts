import { readFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { readUploadedSnapshot } from './uploaded-snapshot.ts'

const FIXTURES = new URL('../../test/fixtures/zookeeper-3.9.5/', import.meta.url)
const SNAPSHOT = readFileSync(new URL('snapshot.21', FIXTURES))
const HEADER = SNAPSHOT.subarray(0, 16)
const MIB = 1024 * 1024

function read(body, { bytesMax = 8 * MIB, isExceeded = () => false } = {}) {
  return readUploadedSnapshot(body, { peerFrameBytesMax: MIB }, { bytesMax, isExceeded })
}

/** An upload that never ends, so a test passes only if the reader stops early. */
async function* endless(start: Buffer, repeated: Buffer) {
  yield start
  for (;;) yield repeated
}

test('a compressed snapshot is read even if it arrives byte by byte', async () => {
  const { tree } = await read([...gzipSync(SNAPSHOT)].map(byte => Buffer.of(byte)))
  expect(tree.nodeCount).toBe((await read([SNAPSHOT])).tree.nodeCount)
  expect(tree.nodeCount).toBeGreaterThan(5)
})

test('an upload that is not a snapshot is refused at its first bytes', async () => {
  await expect(read(endless(Buffer.alloc(0), Buffer.from('text')))).rejects.toThrow('magic')
})

test('an upload with extra bytes after the snapshot is refused before all of them are read', async () => {
  await expect(read(endless(SNAPSHOT, Buffer.alloc(100)))).rejects.toThrow('more bytes follow')
})

test('an uploaded snapshot is refused if decoding it needs more memory than the budget allows', async () => {
  const manySessions = Buffer.concat([HEADER, Buffer.from('7fffffff', 'hex')])
  const bomb = endless(gzipSync(manySessions), gzipSync(Buffer.alloc(MIB)))
  await expect(read(bomb, { bytesMax: MIB })).rejects.toThrow('server can spare (1 MiB)')
  await expect(read([SNAPSHOT], { isExceeded: () => true })).rejects.toThrow('more memory')
})
