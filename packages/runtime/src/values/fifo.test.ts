import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { Fifo } from './fifo.ts'

test('a Fifo returns its items in order for any sequence of push and shift', () => {
  fc.assert(
    fc.property(fc.array(fc.integer({ min: 0, max: 3 }), { maxLength: 300 }), steps => {
      const fifo = new Fifo<number>()
      const twin: number[] = []
      steps.forEach((step, i) => {
        if (step === 0) expect(fifo.shift()).toBe(twin.shift())
        else for (let n = 0; n < step; n++) twin.push((fifo.push(i), i))
        expect([fifo.length, fifo.peek()]).toEqual([twin.length, twin[0]])
      })
      expect(fifo.takeAll()).toEqual(twin)
    }),
  )
  const long = new Fifo<number>()
  for (let i = 0; i < 5_000; i++) long.push(i)
  for (let i = 0; i < 5_000; i++) expect(long.shift()).toBe(i)
})

test('a Fifo queue lets removed items be garbage collected even if the queue never becomes empty', async () => {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc')
  const fifo = new Fifo<object>()
  fifo.push({})
  fifo.push({})
  const taken = new WeakRef(fifo.shift())
  await new Promise(resolve => setImmediate(resolve))
  collect()
  expect([taken.deref(), fifo.length]).toEqual([undefined, 1])
})
