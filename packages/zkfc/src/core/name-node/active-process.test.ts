import { expect, test } from 'vitest'
import { ActiveProcess } from './active-process.ts'
import { StepContext } from '../step-context.ts'
import { SETTINGS } from '../../../test/support/golden.ts'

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

test('a check that the process is gone does not spin if a NameNode answers on a new connection meanwhile', () => {
  const context = new StepContext()
  const process = new ActiveProcess(SETTINGS, context)
  const effects = context.begin(0)
  process.onConnectionNew()
  process.record()
  process.onRecorded({ id: effects.at(-1).id, identity: { pid: 42 } })
  process.prove(false)
  process.onEvidence({ id: effects.at(-1).id, verdict: 'alive' })
  process.onConnectionNew()
  context.begin(process.deadline)
  expect(process.onTick()).toBe('unproven')
})
