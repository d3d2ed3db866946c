import { expect, test } from 'vitest'
import { Distribution } from './statistics.ts'

test('estimated quantiles are accurate within 6 %, and exact for small whole numbers', () => {
  const all = new Distribution()
  expect(all.quantile(0.5)).toBeNaN()
  const values = Array.from({ length: 1000 }, (_, at) => (at + 1) / 7)
  for (const value of values.toReversed()) all.add(value)
  for (const share of [0.5, 0.9, 0.99, 0.999]) {
    const right = values[Math.ceil(share * 1000) - 1]
    expect(all.quantile(share) / right).toBeGreaterThan(0.94)
    expect(all.quantile(share) / right).toBeLessThanOrEqual(1)
  }
  all.reset()
  for (const value of [0, 3, 3, 16, 2 ** 40]) all.add(value)
  expect([0.1, 0.5, 0.8].map(share => all.quantile(share))).toEqual([0, 3, 16])
  expect([all.min, all.max, all.count]).toEqual([0, 2 ** 40, 5])
})

test('the quantiles for Prometheus cover the last ten minutes', () => {
  const all = new Distribution()
  const minutes = n => n * 60_000
  for (let n = 0; n < 100; n++) all.add(1)
  expect(all.recently(minutes(1))(0.5)).toBe(1)
  for (let minute = 2; minute < 20; minute++) {
    all.add(8)
    all.recently(minutes(minute))
  }
  expect(all.recently(minutes(20))(0.01)).toBe(8)
  expect(all.quantile(0.5)).toBe(1)
  // No value was added in the last ten minutes.
  expect(all.recently(minutes(40))(0.5)).toBeNaN()
})
