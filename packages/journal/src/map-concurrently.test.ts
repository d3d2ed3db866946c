import { expect, test } from 'vitest'
import { mapConcurrently } from './map-concurrently.ts'

test('a free worker takes the next item, and the results keep the order of the items', async () => {
  let finishFirst = () => {}
  const first = new Promise<void>(resolve => (finishFirst = resolve))
  const results = await mapConcurrently([1, 2, 3], ['a', 'b'], async (item, worker) => {
    if (item === 1) await first
    if (item === 3) finishFirst()
    return `${worker}${item}`
  })
  expect(results).toEqual(['a1', 'b2', 'b3'])
})

test('after a failure, the running calls end and no further item is started', async () => {
  const ended: number[] = []
  const mapping = mapConcurrently([1, 2, 3, 4], ['a', 'b'], async item => {
    if (item === 1) throw new Error('the disk has failed')
    await new Promise(resolve => setImmediate(resolve))
    ended.push(item)
  })
  await expect(mapping).rejects.toThrow('the disk has failed')
  expect(ended).toEqual([2])
})
