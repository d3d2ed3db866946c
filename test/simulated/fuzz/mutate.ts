/** Damages valid samples in the ways that find faults in parsers of lengths, counts and tags. */
import type { Random } from '@baton/runtime'

/** Values at which a length or a count overflows, changes its sign, or changes its encoding. */
const EDGES = [0, 1, -1, -2, 0x7f, 0x80, 0xff, 0x7fff, 0xffff, 2 ** 24, 2 ** 31 - 1, -(2 ** 31)]
const VARINTS = ['ffffffff07', 'ffffffff0f', 'ffffffffffffffffff01', '80'.repeat(11)]

interface Place {
  readonly bytes: Buffer
  readonly at: number
  readonly random: Random
}

export const pick = <T>(random: Random, values: readonly T[]): T =>
  values[random.int(values.length)]

function splice({ bytes, at }: Place, removedCount: number, added: Uint8Array): Buffer {
  return Buffer.concat([bytes.subarray(0, at), added, bytes.subarray(at + removedCount)])
}

const overwrite = (place: Place, added: Uint8Array): Buffer => splice(place, added.length, added)

function edge(random: Random): Buffer {
  const int = Buffer.alloc(4)
  int.writeInt32BE(pick(random, EDGES))
  return int.subarray(pick(random, [0, 0, 2, 3]))
}

function part({ bytes, random }: Place): Buffer {
  const from = random.int(bytes.length + 1)
  return bytes.subarray(from, from + 1 + random.int(64))
}

const MUTATIONS: readonly ((place: Place) => Buffer)[] = [
  place => overwrite(place, Buffer.of(place.bytes[place.at] ^ (1 << place.random.int(8)))),
  place => overwrite(place, Buffer.of(place.bytes[place.at] + place.random.int(9) - 4)),
  place => overwrite(place, place.random.bytes(1 + place.random.int(4))),
  place => overwrite(place, edge(place.random)),
  place => overwrite(place, edge(place.random)),
  place => overwrite(place, part(place)),
  place => splice(place, 1, Buffer.from(pick(place.random, VARINTS), 'hex')),
  place => splice(place, 0, part(place)),
  place => splice(place, 1 + place.random.int(16), Buffer.alloc(0)),
  ({ bytes, at }) => Buffer.from(bytes.subarray(0, at)),
]

/** Returns a copy of `sample` with one to three mutations. */
export function mutate(sample: Uint8Array, random: Random): Buffer {
  let bytes: Buffer = Buffer.from(sample)
  for (let left = pick(random, [1, 1, 2, 3]); left > 0; left--) {
    bytes = pick(random, MUTATIONS)({ bytes, at: random.int(bytes.length + 1), random })
  }
  return bytes
}
