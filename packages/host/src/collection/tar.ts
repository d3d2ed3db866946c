/** Writes a tar archive (POSIX ustar) in memory, because a container may have no `tar`. */
import { assert } from '@baton/runtime'

const BLOCK_BYTES = 512
/** The offsets of the header's fields. */
const AT = {
  name: 0,
  mode: 100,
  uid: 108,
  gid: 116,
  size: 124,
  time: 136,
  sum: 148,
  type: 156,
  magic: 257,
  prefix: 345,
}

/** Returns an archive with the texts by their names, as private files in the folder `folder`. */
export function tar(folder: string, files: ReadonlyMap<string, string>, timeMs: number): Buffer {
  const blocks = [...files].flatMap(([name, text]) => {
    assert(Buffer.byteLength(name) <= AT.mode, 'a name fits into its field of the tar header')
    const content = Buffer.from(text)
    const header = Buffer.alloc(BLOCK_BYTES)
    header.write(name, AT.name)
    header.write(octal(0o600, 7), AT.mode)
    header.write(octal(0, 7), AT.uid)
    header.write(octal(0, 7), AT.gid)
    header.write(octal(content.length, 11), AT.size)
    header.write(octal(Math.floor(timeMs / 1_000), 11), AT.time)
    header.write('0', AT.type)
    header.write('ustar\x0000', AT.magic)
    header.write(folder, AT.prefix)
    // The checksum counts its own field as spaces.
    header.fill(' ', AT.sum, AT.type)
    const sum = header.reduce((total, byte) => total + byte, 0)
    header.write(`${octal(sum, 6)}\0`, AT.sum)
    return [header, content, Buffer.alloc(-content.length & (BLOCK_BYTES - 1))]
  })
  return Buffer.concat([...blocks, Buffer.alloc(2 * BLOCK_BYTES)])
}

function octal(value: number, digits: number): string {
  return value.toString(8).padStart(digits, '0')
}
