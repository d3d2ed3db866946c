import type { Effect } from '../core/inputs-and-effects.ts'
import type { PauseRequest } from '../core/pause-requests.ts'
import type { ZkfcParts } from './zkfc-parts.ts'

/**
 * Starts the I/O that the controller's state machine has requested in `effect`. The result returns
 * to the state machine as an input.
 */
export function carryOut(p: ZkfcParts, effect: Effect): void {
  const run = CARRY_OUT[effect.kind] as (p: ZkfcParts, effect: Effect) => void
  run(p, effect)
}

type Carriers = {
  readonly [K in Effect['kind']]: (p: ZkfcParts, effect: Extract<Effect, { kind: K }>) => void
}

const CARRY_OUT: Carriers = {
  connectHealth: (p, e) => p.nameNode.connectHealth(e.id, e.limitMs),
  getStatus: (p, e) => p.nameNode.askStatus(e.id),
  checkHealth: (p, e) => p.nameNode.checkHealth(e.id),
  closeHealth: p => p.nameNode.closeHealth(),
  askNamespace: (p, e) =>
    void p.sampler.awaitLock().then(() => p.owner.step({ kind: 'namespaceAnswered', id: e.id })),
  checkWebPort: (p, e) => void p.process.checkWebPort(e.id),
  sampleProcess: (p, e) => void p.process.sample(e),
  killProcess: (p, e) => p.process.end(e.identity),
  openSession: (p, e) => p.zk.open(e.handle, e.resume ? p.start.resume : undefined),
  closeSession: (p, e) => p.zk.close(e.handle),
  storeSession: p => void storeSession(p),
  clearSession: p => void p.start.store.clear(),
  zk: (p, e) => p.zk.submit(e.handle, e.id, e.operation),
  call: (p, e) => p.nameNode.call(e.id, e.call, e.limitMs, e.callerContext),
  openForActive: (p, e) => p.nameNode.openForActive(e.id, e.limitMs),
  transitionToActive: (p, e) => p.nameNode.transitionToActive(e.id, e.limitMs),
  closeForActive: p => p.nameNode.closeForActive(),
  sampleProgress: (p, e) => void p.process.sampleProgress(e),
  gracefulFence: (p, e) => p.fence.step(e),
  askState: (p, e) => p.remoteNodes.askState(e),
  askController: (p, e) => p.remoteNodes.askController(e),
  survey: (p, { purpose, wanted }) => {
    const askedMs = p.options.runtime.clock.now()
    void p.survey(wanted).then(facts => p.owner.step({ kind: 'surveyed', purpose, askedMs, facts }))
  },
  takeoverJudged: (p, e) => p.awaitingTakeover.splice(0).forEach(answer => answer(e.takeover)),
  stopPrepared: (p, e) => void sharePause(p, e.pause).then(() => p.owner.onStopPrepared()),
  storeMark: (p, e) => void p.markZnode?.store(e.mark),
  rollEditLog: (p, e) => p.remoteNodes.rollEditLog(e.id, p.start.targets.local.address),
  failOverTo: (p, e) => p.remoteNodes.failOver(e),
  runFencing: (p, e) => p.fence.step(e),
  abortFencing: (p, e) => p.fence.step(e),
  recordProcess: (p, e) => void p.process.record(e.id),
  proveGone: (p, e) => void p.process.proveGone(e.id, e.identity),
  askEpochs: (p, e) => p.lease?.own.askEpochs(e.id),
  sampleEdits: p => void p.lease?.own.sampleEdits(),
  checkFreeze: (p, e) => {
    // The check would take the sampler's unread call for a client's.
    p.sampler.suspend()
    void p.lease?.own.checkFreeze(e)
  },
  recordLease: (p, e) => p.lease?.own.record(e.record),
  signal: (p, e) => p.lease?.own.signal(e.identity, e.signal),
  writeLease: (p, { id, isOffered }) =>
    p.leaseZnode.write(isOffered ? p.lease?.own.offerWithGreeting : undefined, result =>
      p.owner.step({ kind: 'leaseWritten', id, result }),
    ),
  writeBreadcrumbAndLease: (p, { handle, id, operation }) =>
    p.lease &&
    p.leaseZnode.writeWithBreadcrumb(operation, p.lease.own.offerWithGreeting, result =>
      p.owner.step({ kind: 'zkReplied', handle, id, result }),
    ),
  cedeRemote: (p, e) => p.remoteNodes.cede(e),
  answer: (p, e) => p.rpc.answer(e.request, e.error),
  threadDump: p => void p.process.dumpThreads(),
  keepPauses: (p, e) => p.pauses.keep(e.records),
  keepSession: (p, e) => void keepSession(p, e.id),
  parentChecked: (p, e) => p.owner.onParentChecked(e.exists),
  event: (p, e) => p.events.send(e.event),
  inform: (p, e) => p.options.runtime.logger.info({}, e.text),
  warn: (p, e) => p.options.runtime.logger.warn({}, e.text),
  fatal: (p, e) => p.owner.onFatal(e.text),
  ended: (p, e) => p.owner.onEnded(e.exitCode),
}

async function sharePause(p: ZkfcParts, pause: PauseRequest | undefined): Promise<void> {
  if (pause === undefined) return
  const [unconfirmed] = await Promise.all([p.remoteNodes.pause(pause), p.pauses.whenWritten()])
  for (const text of unconfirmed) p.options.runtime.logger.error({}, text)
}

async function storeSession({ options, start, zk }: ZkfcParts): Promise<boolean> {
  const session = zk.client?.session
  if (session === undefined) return false
  return start.store.save({
    ...start.key,
    sessionId: session.id,
    password: session.password,
    sessionTimeoutMs: zk.timeoutMs,
    savedAt: options.runtime.clock.wallTime(),
  })
}

/**
 * Stores the ZooKeeper session on disk, pings the server and disconnects without closing the
 * session, so that the lock survives a restart of the controller.
 */
async function keepSession(p: ZkfcParts, id: number): Promise<void> {
  const returnByWallTime = p.options.runtime.clock.wallTime() + p.zk.timeoutMs
  const stored = storeSession(p)
  const answered = await p.zk.leaveStanding()
  const ok = (await stored) && answered
  const limit = p.owner.core.pauses.ours === undefined ? { returnByWallTime } : {}
  p.events.send({ kind: 'controllerStopping', mode: 'keep', ...limit })
  const what = answered ? 'the session could not be stored' : 'ZooKeeper did not answer the ping'
  const text = ok
    ? ''
    : `${what}: this controller might lose the lock when it restarts, which would cause a failover`
  p.owner.step({ kind: 'sessionKept', id, ok, text })
}
