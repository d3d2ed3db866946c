import { expect, test } from 'vitest'
import { ActiveProcess } from './active-process.ts'

test('after two failed searches for the NameNode process, the controller searches again every 30 s', () => {
  const searchedAt: number[] = []
  const context = { now: 0, nextId: () => 1, emit: () => searchedAt.push(context.now) }
  const process = new ActiveProcess({}, context)
  process.onConnectionNew()
  for (; context.now < 70_000; context.now += 1000) {
    process.record()
    process.onRecorded({ kind: 'processRecorded', id: 1 })
  }
  expect(searchedAt).toEqual([0, 1000, 31_000, 61_000])
})
