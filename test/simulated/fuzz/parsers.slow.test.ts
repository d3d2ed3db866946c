/*
 * Gives mutated samples to every parser in `targets.ts`. Each input must be accepted or refused with
 * the parser's own error, in bounded time and memory. The seed is always the same, except in `npm run
 * test:full`, which also tries many more inputs. `FUZZ_SEED` repeats such a run.
 */
import { SimRandom } from '@baton/simulation'
import { expect, test } from 'vitest'
import { mutate, pick } from './mutate.ts'
import { TARGETS } from './targets.ts'

const IS_FULL = import.meta.env.MODE === 'full'
const SEED = Number(process.env.FUZZ_SEED ?? (IS_FULL ? Date.now() % 2 ** 31 : 1))
const SCALE = IS_FULL ? 25 : 1
const CPU_MS_MAX = 2000
/** The largest Snappy block of a snapshot has 64 MiB. */
const GROWTH_BYTES_MAX = 96 * 1024 * 1024
/** The messages of JavaScript, Node and OpenSSL, which tell an operator nothing. */
const UNCLEAR =
  /Cannot (read|destructure)|is not (a function|iterable)|undefined|NaN|out of range\. |outside (of )?(the |buffer )?bounds|Invalid (typed )?array length|call stack|error:[0-9A-F]{8}/

function used() {
  const { user, system } = process.cpuUsage()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return { cpuMs: (user + system) / 1000, bytes: heapUsed + arrayBuffers }
}

/** Returns `accepted`, `refused`, or a description of the fault. */
async function outcomeOf({ parse, refusals = [] }, bytes, context) {
  const before = used()
  let outcome = 'accepted'
  try {
    if ((await parse(bytes, context)) === false) outcome = 'refused'
  } catch (error) {
    const isClear = refusals.some(type => error instanceof type) && !UNCLEAR.test(error.message)
    outcome = isClear ? 'refused' : String(error).replaceAll(/\d+/g, 'N')
  }
  const after = used()
  if (after.cpuMs - before.cpuMs > CPU_MS_MAX) return 'too much time'
  return after.bytes - before.bytes > GROWTH_BYTES_MAX ? 'too much memory' : outcome
}

test.each(Object.entries(TARGETS))(
  `mutated input gets a clear error in bounded time and memory (seed ${SEED}): %s`,
  async (_, target) => {
    const samples = await target.samples()
    for (const [bytes, context] of samples) {
      expect(await outcomeOf(target, Buffer.from(bytes), context)).toBe('accepted')
    }
    const random = new SimRandom(String(SEED))
    const firstInputs = new Map()
    for (let run = 0; run < target.runs * SCALE; run++) {
      const [sample, context] = pick(random, samples)
      const bytes = mutate(sample, random)
      // A parser looks at little behind a wrong checksum, so half of the inputs get a right one.
      if (run % 2 === 0) target.repair?.(bytes)
      const outcome = await outcomeOf(target, Buffer.from(bytes), context)
      if (!firstInputs.has(outcome)) firstInputs.set(outcome, bytes.toString('base64'))
    }
    expect(firstInputs.delete('refused')).toBe(true)
    firstInputs.delete('accepted')
    expect(Object.fromEntries(firstInputs)).toEqual({})
  },
)
