import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'

function int(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32BE(value)
  return bytes
}

/** Writes a snapshot with a queue that has had `counter` items and still holds the last one. */
export async function writeQueueBackup(
  directory: string,
  queue: string,
  counter: number,
): Promise<string> {
  const string = (text: string) => Buffer.concat([int(text.length), Buffer.from(text)])
  const minusOne = Buffer.alloc(8, 0xff)
  const znode = (path: string, cversion: number) => {
    const stat = [Buffer.alloc(36), int(cversion), Buffer.alloc(20)]
    return Buffer.concat([string(path), string(''), minusOne, ...stat])
  }
  const item = `${queue}/item-${String(counter - 1).padStart(10, '0')}`
  const header = [Buffer.from('ZKSN'), int(2), minusOne, int(0), int(0)]
  const znodes = [znode('', 0), znode(queue, counter), znode(item, 0)]
  const body = Buffer.concat([...header, ...znodes, string('/')])
  let [low, high] = [1, 0]
  for (const byte of body) {
    low = (low + byte) % 65_521
    high = (high + low) % 65_521
  }
  const file = join(directory, `snapshot.${counter}`)
  await writeFile(file, Buffer.concat([body, int(0), int(high * 0x10000 + low), string('/')]))
  return file
}
