/** Tests that the queue of a closed session is released. */
import { ErrorCode, OpCode } from '@baton/jute'
import { expect, test } from 'vitest'
import type { Request } from './request.ts'
import type { Txn } from '../tree/txn.ts'
import { create, PipelineWorld } from '../../../test/support/pipeline-world.ts'

const CLOSED: Txn = { type: OpCode.closeSession, body: { paths2Delete: [] } }
const EXPIRED: Txn = { type: OpCode.error, body: { err: ErrorCode.sessionExpired } }

function world(): PipelineWorld {
  const made = new PipelineWorld()
  const submitted: Request[] = []
  made.pipeline.role = {
    name: 'follower',
    submit: request => void submitted.push(request),
    revalidate: () => {},
  }
  return made
}

function deliver({ pipeline }: PipelineWorld, clientId: bigint, txn: Txn, cxid: number): void {
  const zxid = pipeline.tree.lastProcessedZxid + 1
  pipeline.commit.deliver({ clientId, cxid, zxid, time: 0, type: txn.type }, txn, undefined)
}

test('the request queue of a closed session is released after its last pending write', () => {
  const made = world()
  const a = made.session()
  made.request(a, 1, OpCode.create, create('/a'))
  deliver(made, a.sessionId, CLOSED, 0)
  deliver(made, a.sessionId, EXPIRED, 1)
  expect(made.pipeline.commit.queueOf(a.sessionId)).not.toBe(a.queue)
})

test('the request queue of a closed session is released when the server stops leading or following', () => {
  const made = world()
  const a = made.session()
  made.request(a, 1, OpCode.create, create('/a'))
  deliver(made, a.sessionId, CLOSED, 0)
  made.pipeline.commit.forgetSubmitted()
  expect(made.pipeline.commit.queueOf(a.sessionId)).not.toBe(a.queue)
})

test('a request queue that was marked for release is kept if its session is used again', () => {
  const made = world()
  const a = made.session()
  made.request(a, 1, OpCode.create, create('/a'))
  made.pipeline.commit.forget(a.sessionId)
  expect(made.pipeline.commit.queueOf(a.sessionId)).toBe(a.queue)
  deliver(made, a.sessionId, EXPIRED, 1)
  expect(made.pipeline.commit.queueOf(a.sessionId)).toBe(a.queue)
})
