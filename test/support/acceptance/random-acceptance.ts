import { expect, test } from 'vitest'
import { inWorld, type MakeWorld } from './world.ts'

export function randomAcceptance(make: MakeWorld): void {
  test('random integers stay in their range and cover all of it', () =>
    inWorld(make, async runtime => {
      const seen = new Set<number>()
      for (let sample = 0; sample < 2_000; sample++) seen.add(runtime.random.int(8))
      expect([...seen].sort()).toEqual([0, 1, 2, 3, 4, 5, 6, 7])
    }))

  test('a random integer with a limit of 0 or 1 is always 0', () =>
    inWorld(make, async runtime => {
      expect([runtime.random.int(1), runtime.random.int(0)]).toEqual([0, 0])
    }))

  test('a random integer from a large range is a large whole number', () =>
    inWorld(make, async runtime => {
      const samples = Array.from({ length: 200 }, () => runtime.random.int(2 ** 47))
      expect(samples.every(sample => Number.isSafeInteger(sample) && sample < 2 ** 47)).toBe(true)
      expect(Math.max(...samples)).toBeGreaterThan(2 ** 40)
    }))

  test('random bytes have the requested length and differ each time', () =>
    inWorld(make, async runtime => {
      const first = runtime.random.bytes(16)
      expect(first).toHaveLength(16)
      expect(runtime.random.bytes(0)).toHaveLength(0)
      expect([...runtime.random.bytes(16)]).not.toEqual([...first])
    }))
}
