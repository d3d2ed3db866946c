import { expect, test } from 'vitest'
import { op } from '../../../test/journal-world.ts'
import { BatchEnds } from './batch-ends.ts'

/** Appends batches with bodies of these sizes to a file that counts the bytes that are read. */
function write(sizes) {
  const ends = new BatchEnds()
  const file = { bytes: Buffer.alloc(0), readBytes: 0, starts: [] }
  file.read = async (at, length) => {
    file.readBytes += length
    return file.bytes.subarray(at, at + length)
  }
  for (const [at, size] of sizes.entries()) {
    const batch = op(at + 1, new Uint8Array(size))
    file.starts.push(file.bytes.length)
    file.bytes = Buffer.concat([file.bytes, batch])
    ends.add(batch, file.bytes.length)
  }
  return { ends, file }
}

const SIZES = [3, 65_510, 200, 300_000, 0, 7]

test.each([...SIZES.keys()])('padding in place of batch %i is noticed', async at => {
  const { ends, file } = write(SIZES)
  file.bytes.fill(0xff, file.starts[at], file.starts[at + 1])
  expect(await ends.areIn(file)).toBe(false)
})

test('of the verified batches, only the newest is read again', async () => {
  const { ends, file } = write(SIZES)
  expect(await ends.areIn(file)).toBe(true)
  file.readBytes = 0
  expect(await ends.areIn(file)).toBe(true)
  expect(file.readBytes).toBe(4)
  file.bytes = file.bytes.subarray(0, -1)
  expect(await ends.areIn(file)).toBe(false)
})
