import { ErrorCode, OpCode } from '@baton/jute'
import { expect, test } from 'vitest'
import { create, PipelineWorld, setData } from '../../../test/support/pipeline-world.ts'

/** Lets each of several clients create a znode that is named after its index. */
function storm(world: PipelineWorld, count: number) {
  const cnxns = Array.from({ length: count }, () => world.cnxn())
  for (const [at, cnxn] of cnxns.entries()) {
    world.request(cnxn, at, OpCode.create, create(`/${at}`))
  }
  return cnxns
}

test('writes above the limit of requests in progress wait, and start in their order of arrival', () => {
  const world = new PipelineWorld({ requestThrottle: { requestsMax: 2 } })
  const cnxns = storm(world, 5)
  expect(world.pipeline.commit.outstandingCount).toBe(2)
  expect(cnxns.map(cnxn => world.pipeline.isThrottled(cnxn))).toEqual([
    false,
    false,
    true,
    true,
    true,
  ])
  world.syncFirst(1)
  expect(world.pipeline.commit.outstandingCount).toBe(2)
  for (let i = 0; i < 4; i++) world.sync()
  expect(cnxns.map(cnxn => cnxn.words())).toEqual([['0:0'], ['1:0'], ['2:0'], ['3:0'], ['4:0']])
})

test('a write that the throttler delays beyond throttled_op_wait_time fails with throttledOp and is not applied, and its session stays alive', () => {
  const world = new PipelineWorld({ requestThrottle: { requestsMax: 1, waitMsMax: 100 } })
  const [first, second] = storm(world, 2)
  world.nowMs += 101
  world.syncFirst(0)
  expect(second?.words()).toEqual([`1:${ErrorCode.throttledOp}`])
  world.sync()
  expect(first?.words()).toEqual(['0:0'])
  expect(world.tree.get('/1')).toBeUndefined()
  if (second === undefined) return
  expect(world.create(second, '/1')).toBe('/1')
})

test('large requests wait while largeRequestMaxBytes is used up, but small requests do not', () => {
  const world = new PipelineWorld({ requestThrottle: { largeBytesMin: 500, largeBytesMax: 2000 } })
  const [a, b, c] = [world.cnxn(), world.cnxn(), world.cnxn()]
  world.create(a, '/a')
  const large = setData('/a', 'x'.repeat(1500))
  world.request(a, 1, OpCode.setData, large)
  world.request(b, 1, OpCode.setData, large)
  expect(world.pipeline.isThrottled(b)).toBe(true)
  world.sync()
  world.request(c, 1, OpCode.setData, setData('/a', 'small'))
  expect(world.pipeline.isThrottled(c)).toBe(false)
  world.sync()
  expect([a, b, c].map(cnxn => cnxn.words())).toEqual([['1:0'], ['1:0'], ['1:0']])
})

test('a throttled write is skipped if its connection has closed, and throttled clients are disconnected when an election starts', () => {
  const world = new PipelineWorld({ requestThrottle: { requestsMax: 1 } })
  const [, gone, left] = storm(world, 3)
  if (gone !== undefined) gone.isClosed = true
  world.sync()
  world.sync()
  expect([world.tree.get('/1'), world.tree.get('/2') === undefined]).toEqual([undefined, false])
  expect(left?.words()).toEqual(['2:0'])
  const [, waiting] = storm(world, 2)
  world.pipeline.closeThrottled()
  expect(waiting?.words()).toEqual(['closed'])
})
