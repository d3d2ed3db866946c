import * as jute from '@baton/jute'
import { encode, ErrorCode, OpCode } from '@baton/jute'
import { expect, test } from 'vitest'
import { Proposer, type RemoteRequest } from './proposer.ts'
import { LearnerProposer, type ForwardedRequest } from './learner-proposer.ts'
import { PrepRequestProcessor } from './prep-request-processor.ts'
import type { Request } from './request.ts'
import type { Session } from '../tree/session-tracker.ts'
import {
  create,
  OWN_RULES,
  PipelineWorld,
  path,
  read,
  remove,
  setData,
} from '../../../test/support/pipeline-world.ts'

const EPOCH = 3
const EPOCH_UNIT = 2 ** 32
const NO_BYTES = Buffer.alloc(0)

/** A leader for which the test plays the part of Zab. */
class Leadership {
  readonly world = new PipelineWorld()
  readonly prepared: Request[] = []
  readonly moved: Session[] = []
  readonly learner = { name: 'a learner' }
  usedUpCount = 0
  readonly proposer: Proposer
  #cxid = 0

  constructor(lastZxid = EPOCH * EPOCH_UNIT) {
    const { tree, sessions } = this.world
    tree.lastProcessedZxid = lastZxid
    const quotaRules = { enforceQuota: false, onQuotaExceeded() {} }
    const limits = {
      quotaRules,
      extendedTypes: false,
      aclRules: OWN_RULES,
      reconfigEnabled: false,
      frameBytesMax: 1e6,
    }
    this.proposer = new Proposer({
      prep: new PrepRequestProcessor({ tree, sessions, lastZxid, ...limits }),
      sessions,
      name: 'leader',
      claims: { epoch: EPOCH, historyEpoch: EPOCH - 1 },
      deliveries: this.world.pipelineDeliveries,
      onPrepared: request => void this.prepared.push(request),
      onZxidsUsedUp: () => void this.usedUpCount++,
      now: () => this.world.nowMs,
      wallTime: () => this.world.wallTimeMs,
      onMoved: session => void this.moved.push(session),
    })
    this.world.pipeline.role = this.proposer
  }

  remote(type: number, body: Buffer, more: Partial<RemoteRequest> = {}): void {
    const request = {
      learner: this.learner,
      sessionId: 9n,
      cxid: ++this.#cxid,
      type,
      body,
      ids: [],
    }
    this.proposer.submitRemote({ ...request, ...more })
  }

  /** Commits all prepared txns, and returns their types. */
  commit(): number[] {
    return this.prepared.splice(0).map(request => {
      const { header, txn } = request
      this.proposer.deliver({ header, txn, request })
      return header.type
    })
  }

  /** Returns the answers so far. The next commit may add more to the same array. */
  revalidate(learner: object, sessionId: bigint, keeps = false): boolean[] {
    const answers: boolean[] = []
    const asks = { timeoutMs: 8000, keeps }
    this.proposer.revalidateRemote(learner, sessionId, asks, valid => void answers.push(valid))
    return answers
  }

  session(sessionId: bigint, learner: object = this.learner): void {
    const body = encode(jute.CreateSessionTxn, { timeOut: 8000 })
    this.remote(OpCode.createSession, body, { sessionId, learner })
    this.commit()
  }
}

function errorOf(request: Request | undefined): number | undefined {
  return request?.txn?.type === OpCode.error ? request.txn.body.err : undefined
}

test("requests of clients and learners get consecutive zxids in the leader's epoch", () => {
  const leading = new Leadership()
  const client = leading.world.session()
  leading.session(9n)
  leading.remote(OpCode.create, create('/a'))
  leading.world.request(client, 1, OpCode.create, create('/a'))
  leading.remote(OpCode.delete, remove('/a'))
  const zxids = leading.prepared.map(({ header }) => header?.zxid)
  expect(zxids).toEqual([2, 3, 4].map(counter => EPOCH * EPOCH_UNIT + counter))
  // Each request was checked against the changes of the earlier ones.
  expect(leading.commit()).toEqual([OpCode.create, OpCode.error, OpCode.delete])
  expect(client.words()).toEqual(['1:-110'])
})

test('a learner owns the session that it created until another learner revalidates that session', () => {
  const leading = new Leadership()
  const other = { name: 'another learner' }
  leading.session(9n)
  const answers = leading.revalidate(other, 9n)
  leading.remote(OpCode.create, create('/old'))
  expect(errorOf(leading.prepared.at(-1))).toBe(ErrorCode.sessionMoved)
  leading.remote(OpCode.create, create('/new'), { learner: other })
  expect(leading.commit()).toEqual([OpCode.createSession, OpCode.error, OpCode.create])
  expect(answers).toEqual([true])
  expect(leading.revalidate(other, 10n)).toEqual([false])
})

test('the leader confirms the move of a session once its txn is committed, after all earlier requests', () => {
  const leading = new Leadership()
  const [a, b] = [leading.learner, { name: 'b' }]
  leading.session(9n)
  leading.remote(OpCode.create, create('/by-a'))
  const claimed = leading.revalidate(b, 9n)
  // The client reconnects again while its claim is still uncommitted.
  const again = leading.revalidate(b, 9n)
  expect([claimed, again]).toEqual([[], []])
  expect(leading.commit()).toEqual([OpCode.create, OpCode.createSession])
  expect([claimed, again]).toEqual([[true], [true]])
  expect(leading.revalidate(a, 9n, true)).toEqual([false])
  // A claim by the current owner needs no txn.
  leading.revalidate(b, 9n)
  expect(leading.commit()).toEqual([])
})

test('a new leader logs a txn the first time that a client resumes a session, whichever server owned the session before', () => {
  const leading = new Leadership()
  leading.session(9n)
  leading.world.sessions.forgetProposed()
  leading.revalidate(leading.learner, 9n)
  const [claim] = leading.prepared
  expect(claim?.txn).toEqual({ type: OpCode.createSession, body: { timeOut: 8000 } })
  expect(claim?.header).toMatchObject({ clientId: 9n, cxid: 0 })
})

test('a session does not expire while the txn for its move to another server is uncommitted', () => {
  const leading = new Leadership()
  const { sessions } = leading.world
  leading.session(9n)
  sessions.forgetProposed()
  const endsMs = sessions.get(9n)?.deadline ?? 0
  leading.world.nowMs = endsMs - 1
  leading.proposer.revalidate(9n, 8000)
  expect(sessions.expire(endsMs)).toEqual([])
})

test('if a session has not moved during an election, the leader lets its existing connection continue and logs no txn for that', () => {
  const leading = new Leadership()
  leading.session(9n)
  leading.world.sessions.forgetProposed()
  expect(leading.revalidate(leading.learner, 9n, true)).toEqual([true])
  expect(leading.revalidate({ name: 'another' }, 9n, true)).toEqual([false])
  expect(leading.commit()).toEqual([])
})

test('the leader closes its connection to a client whose session moves to a learner', () => {
  const leading = new Leadership()
  const client = leading.world.session()
  client.session.cnxn = client
  leading.revalidate(leading.learner, client.sessionId)
  expect(leading.moved).toEqual([client.session])
  leading.world.request(client, 1, OpCode.create, create('/a'))
  leading.commit()
  expect(client.words()).toEqual(['closed'])
})

test('the leader refuses requests, revalidations and timeout renewals for a session that is closing', () => {
  const leading = new Leadership()
  leading.session(9n)
  leading.remote(OpCode.closeSession, NO_BYTES)
  leading.remote(OpCode.create, create('/a'))
  expect(errorOf(leading.prepared.at(-1))).toBe(ErrorCode.sessionExpired)
  expect(leading.revalidate(leading.learner, 9n)).toEqual([false])
  leading.proposer.touch(9n, 8000)
  leading.proposer.touch(77n, 8000)
  expect(leading.commit()).toEqual([OpCode.closeSession, OpCode.error])
  expect(leading.world.sessions.get(9n)).toBeUndefined()
})

test('every forwarded request produces a txn, even a malformed or unexpected one', () => {
  const leading = new Leadership()
  leading.session(9n)
  const answers = (types: readonly number[], body: Buffer): (number | undefined)[] => {
    return types.map(type => {
      leading.remote(type, body)
      return errorOf(leading.prepared.at(-1))
    })
  }
  const unreadable = [OpCode.createSession, OpCode.create, OpCode.setData, OpCode.multi]
  expect(answers(unreadable, Buffer.alloc(3))).toEqual(unreadable.map(() => -5))
  const unordered = [OpCode.check, OpCode.getData, OpCode.auth, 99]
  expect(answers(unordered, read('/a'))).toEqual(unordered.map(() => -6))
  expect(leading.commit()).toHaveLength(unreadable.length + unordered.length)
})

test('a forwarded request is checked with the identities of its client', () => {
  const leading = new Leadership()
  leading.session(9n)
  const alice = { scheme: 'digest', id: 'alice:x' }
  const acl = [{ perms: 31, id: alice }]
  leading.remote(OpCode.create, create('/a', 0, acl))
  leading.remote(OpCode.setData, setData('/a', 'y'))
  expect(errorOf(leading.prepared.at(-1))).toBe(ErrorCode.noAuth)
  leading.remote(OpCode.setData, setData('/a', 'y'), { ids: [alice] })
  expect(leading.prepared.at(-1)?.txn?.type).toBe(OpCode.setData)
})

test('the leader answers a sync once all earlier proposals are applied', () => {
  const leading = new Leadership()
  const { world, proposer } = leading
  const client = world.session()
  world.request(client, 1, OpCode.sync, path('/a'))
  expect(client.words()).toEqual(['1:0'])
  world.request(client, 2, OpCode.create, create('/a'))
  world.request(client, 3, OpCode.sync, path('/a'))
  leading.session(9n)
  expect(client.words()).toEqual(['2:0', '3:0'])
  expect(proposer.waitingCount).toBe(0)
})

test('callbacks that wait for the same txn to be applied run in the order in which they were added', () => {
  const leading = new Leadership()
  const { proposer } = leading
  const told = []
  leading.remote(OpCode.create, create('/a'))
  proposer.whenApplied(() => {
    told.push(1)
    proposer.whenApplied(() => told.push(3))
  })
  proposer.whenApplied(() => told.push(2))
  leading.commit()
  expect(told).toEqual([1, 2, 3])
})

test('a leader proposes no more txns after it has used the last zxid of its epoch', () => {
  const leading = new Leadership((EPOCH + 1) * EPOCH_UNIT - 3)
  leading.session(9n)
  expect(leading.usedUpCount).toBe(0)
  leading.remote(OpCode.create, create('/a'))
  expect(leading.usedUpCount).toBe(1)
  leading.remote(OpCode.create, create('/b'))
  expect([leading.prepared.length, leading.usedUpCount]).toEqual([1, 1])
  expect(leading.commit()).toEqual([OpCode.create])
})

test('a learner forwards requests in order, and answers the oldest sync first', () => {
  const world = new PipelineWorld()
  const sent: ForwardedRequest[] = []
  const asked: bigint[] = []
  const learner = new LearnerProposer({
    name: 'observer',
    deliveries: world.pipelineDeliveries,
    lastLoggedZxid: () => 0,
    sendRequest: request => void sent.push(request),
    sendRevalidate: sessionId => void asked.push(sessionId),
  })
  world.pipeline.role = learner
  const [a, b] = [world.session(), world.session()]
  a.ids = [{ scheme: 'digest', id: 'alice:x' }]
  const body = create('/a')
  world.request(a, 1, OpCode.create, body)
  world.request(b, 7, OpCode.sync, path('/'))
  world.request(b, 8, OpCode.exists, read('/a'))
  const { sessionId, ids } = a
  expect(sent[0]).toEqual({ sessionId, cxid: 1, type: OpCode.create, body, ids })
  expect(sent.map(({ type }) => type)).toEqual([OpCode.create, OpCode.sync])
  expect(learner.onSync()).toBe(true)
  expect(b.words()).toEqual(['7:0', '8:-101'])
  expect(learner.onSync(), 'nobody asked for it').toBe(false)
  learner.revalidate(5n, 8000)
  expect(asked).toEqual([5n])
})

test('a learner forwards createSession with the session timeout', () => {
  const world = new PipelineWorld()
  const sent: ForwardedRequest[] = []
  world.pipeline.role = new LearnerProposer({
    name: 'follower',
    deliveries: world.pipelineDeliveries,
    lastLoggedZxid: () => 0,
    sendRequest: request => void sent.push(request),
    sendRevalidate: () => {},
  })
  world.pipeline.createSession(world.session(), 8000, world.time())
  expect(sent).toMatchObject([{ type: OpCode.createSession, cxid: 0 }])
  expect(jute.decode(jute.CreateSessionTxn, Buffer.from(sent[0]?.body ?? []))).toEqual({
    timeOut: 8000,
  })
})
