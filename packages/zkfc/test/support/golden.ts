import type {
  CallOutcome,
  Effect,
  Input,
  InputBody,
  NodeRef,
} from '../../src/core/inputs-and-effects.ts'
import type { FailoverSettings } from '../../src/core/settings.ts'
import type { ZkResult } from '../../src/core/inputs-and-effects.ts'
import { ZkFailoverController } from '../../src/core/controller/zk-failover-controller.ts'
import { namedIn, znodeData } from '../../src/core/session/active-breadcrumb.ts'
import { printEffect } from './print-effect.ts'

/*
 * Plays golden files. A line that begins with `>` is an input, and the core's effects follow it.
 * Lines that begin with `#` are comments. `use name` first plays another file's inputs silently.
 *
 * - `+500` advances the time, with a tick at every deadline.
 * - `pause 500` stalls the controller's process.
 * - `suspend 500` suspends the whole host, including its monotonic clock.
 * - `deaf` makes ZooKeeper silent from then on.
 *
 * A result gets the id of the pending operation, unless `id=` gives another one.
 */
function node(namenodeId: string, host = namenodeId): NodeRef {
  return { nameserviceId: 'ns', namenodeId, host, port: 8020, zkfcPort: 8019 }
}

export const SETTINGS: FailoverSettings = {
  local: node('nn1'),
  localName: 'NameNode at nn1/10.0.0.1:8020',
  others: [node('nn2'), node('nn3')],
  checkIntervalMs: 1000,
  connectRetryIntervalMs: 1000,
  sleepAfterDisconnectMs: 1000,
  healthTimeoutMs: 45_000,
  killsHung: false,
  hungLimitMs: 12_000,
  heldLimitMs: 45_000,
  busyLimitMs: 0,
  connectTimeoutMs: 20_000,
  newActiveTimeoutMs: 60_000,
  isNewActiveTimeoutSet: true,
  gracefulFenceTimeoutMs: 5000,
  sessionTimeoutMs: 10_000,
  backoffBaseMs: 1000,
  backoffMaxMs: 30_000,
  processEvidenceMs: 100,
  crumbDeleteMs: 2000,
  sharedEditsFenced: true,
  trustConfiguredAddress: false,
  leaseMs: 0,
  journalNodeCount: 3,
  writeTxnsMs: 20_000,
  threadDumps: true,
  threadDumpTimeoutMs: 0,
  parentPath: '/hadoop-ha/ns',
  lockPath: '/hadoop-ha/ns/ActiveStandbyElectorLock',
}

/**
 * The data that a test can put into the lock or the breadcrumb, by the name that golden files use.
 */
export const DATA: Readonly<Record<string, Uint8Array>> = {
  own: znodeData(node('nn1')),
  nn2: znodeData(node('nn2')),
  nn3: znodeData(node('nn3')),
  'own-moved': znodeData(node('nn1', 'old1')),
  'own+nn2': znodeData(node('nn1'), [node('nn2')]),
  'own+nn3': znodeData(node('nn1'), [node('nn3')]),
  'own+nn2+nn3': znodeData(node('nn1'), [node('nn2'), node('nn3')]),
  'nn2+nn1': znodeData(node('nn2'), [node('nn1')]),
  'nn2+nn3': znodeData(node('nn2'), [node('nn3')]),
  'nn2-moved': znodeData(node('nn2', 'old2')),
  'own+nn2-moved': znodeData(node('nn1'), [node('nn2', 'old2')]),
  'nn2+nn2-moved': znodeData(node('nn2'), [node('nn2', 'old2')]),
  nn9: znodeData(node('nn9')),
  foreign: znodeData({ ...node('nn2'), nameserviceId: 'other' }),
  garbage: Uint8Array.of(1, 2, 3),
}

const IDENTITY = {
  pid: 42,
  startTicks: '7',
  bootId: 'boot',
  pidNamespace: 'p',
  networkNamespace: 'n',
  ports: [8020],
}

type Args = readonly string[]

/** The id of the first pending state query to another NameNode. */
function firstAsked({ election: { paused } }: ZkFailoverController): number {
  return [...paused.inquiry.state.asked.keys()][0] ?? 0
}

/** The id of the first pending query to another controller. */
function firstReader({ election: { paused } }: ZkFailoverController): number {
  return [...paused.readers.inquiry.state.asked.keys()][0] ?? 0
}

/** The id of the request for which a stopping controller waits in `phase`. */
function stopId({ shutdown: { state } }: ZkFailoverController, phase: string): number {
  return state.phase === phase ? state.id : 0
}

/** The routine samples would fill every file. `progress-watch.test.ts` tests them. */
const SAMPLING = /^(askNamespace|sampleProcess)\b/

export class Player {
  readonly core: ZkFailoverController
  readonly #steps: { input: Input; now: number; printed: string }[] = []
  readonly settings: FailoverSettings
  now = 1000
  heardMs: number | undefined
  /** The offset of the wall clock. It changes when the host is suspended or the clock is set. */
  wallAheadMs = 1_700_000_000_000
  /** True if ZooKeeper has stopped answering, even to pings. */
  deaf = false

  constructor(overrides: Partial<FailoverSettings> = {}) {
    this.settings = { ...SETTINGS, ...overrides }
    this.core = new ZkFailoverController(this.settings)
  }

  /** Plays one input line and returns the printed effects. Throws for an invalid line. */
  play(line: string): readonly string[] {
    const args = line.match(/"[^"]*"|\S+/g)?.map(arg => arg.replaceAll('"', '')) ?? []
    const [first = '', ...rest] = args
    if (first.startsWith('+')) {
      const ticked = this.#advance(this.now + Number(first.slice(1)))
      return rest.length === 0 ? ticked : [...ticked, ...this.#step(rest)]
    }
    if (first === 'pause') {
      this.now += Number(rest[0])
      return []
    }
    if (first === 'suspend') {
      this.wallAheadMs += Number(rest[0])
      return []
    }
    if (first === 'deaf') {
      this.deaf = true
      return []
    }
    return this.#step(args)
  }

  #step(args: Args): readonly string[] {
    const body = this.#input(args)
    if (body.kind === 'zkReplied' || body.kind === 'session') this.heardMs = this.now
    const timed = { ...body, wallMs: this.now + this.wallAheadMs }
    const input: Input = this.heardMs === undefined ? timed : { ...timed, heardMs: this.heardMs }
    const printed = this.core.step(input, this.now).map((effect: Effect) => printEffect(effect))
    this.#steps.push({ input, now: this.now, printed: printed.join('\n') })
    return printed.filter(line => !SAMPLING.test(line))
  }

  /**
   * Advances the virtual time to `until`. As in a real controller, the state machine gets a tick at
   * each of its deadlines, and ZooKeeper answers the pings.
   */
  #advance(until: number): readonly string[] {
    const printed: string[] = []
    while (this.core.wakeAt <= until) {
      const due = this.core.wakeAt
      this.now = Math.max(this.now, due)
      if (!this.deaf && this.core.session.state.link === 'connected') this.heardMs = this.now
      const tick = this.#step(['tick'])
      printed.push(...tick.map(effect => `@${this.now} ${effect}`))
      if (this.core.wakeAt <= due) throw new Error(`the deadline ${due} does not move`)
    }
    this.now = until
    return printed
  }

  #input(args: Args): InputBody {
    const [name = ''] = args
    const make = INPUTS[name]
    if (make === undefined) throw new Error(`no such input: ${args.join(' ')}`)
    return make(this.core, args.slice(1), this.wallAheadMs)
  }

  /**
   * Replays all inputs in a new controller. Returns the inputs whose effects differ from the first
   * run.
   */
  differences(): readonly Input[] {
    const core = new ZkFailoverController(this.settings)
    return this.#steps
      .filter(({ input, now, printed }) => {
        return core.step(input, now).map(printEffect).join('\n') !== printed
      })
      .map(({ input }) => input)
  }
}

function option(args: Args, name: string): string | undefined {
  return args.find(arg => arg.startsWith(`${name}=`))?.slice(name.length + 1)
}

function id(args: Args, present: number): number {
  return Number(option(args, 'id') ?? present)
}

function zkResult(core: ZkFailoverController, args: Args): ZkResult {
  const [first = ''] = args
  if (first !== 'ok') return { ok: false, error: first }
  const data = option(args, 'data')
  const version = option(args, 'version')
  const owner = option(args, 'owner')
  const named = data === undefined ? undefined : DATA[data]
  if (data !== undefined && named === undefined) throw new Error(`no such data: ${data}`)
  return {
    ok: true,
    ...(named === undefined ? {} : { data: named }),
    zxid: Number(option(args, 'zxid') ?? 1),
    ...(args.includes('lease') && { hasLease: true }),
    ...(version === undefined ? {} : { version: Number(version) }),
    ...(owner === undefined
      ? {}
      : { owner: owner === 'me' ? core.session.state.sessionId : BigInt(owner) }),
  }
}

function outcome(args: Args): CallOutcome {
  const [how = '', text = ''] = args
  if (how === 'ok' && text === '') return { ok: true }
  if (how === 'ok') return { ok: true, state: text as 'active' }
  if (how === 'closed') return { ok: false, how: 'noAnswer', isClosed: true, text }
  return { ok: false, how: how as 'refused', text }
}

type MakeInput = (core: ZkFailoverController, args: Args, wallAheadMs: number) => InputBody

const INPUTS: Readonly<Record<string, MakeInput>> = {
  start: (_core, args) => ({ kind: 'start', resume: args[0] === 'resume', jitterSeed: 7 }),
  begin: () => ({ kind: 'begin', appData: DATA['own'] ?? new Uint8Array(0) }),
  tick: () => ({ kind: 'tick' }),
  stop: (_core, args) => ({ kind: 'stop', mode: args[0] === 'keep' ? 'keep' : 'handOver' }),
  connected: (core, args) => ({
    kind: 'healthConnected',
    id: id(args, core.health.state.waiting),
  }),
  connectFailed: (core, args) => ({
    kind: 'healthConnectFailed',
    id: id(args, core.health.state.waiting),
    how: args[0] as 'refused',
    text: `connect ${args[0]}`,
  }),
  ended: (core, args) => ({
    kind: 'healthConnectionEnded',
    id: id(args, core.health.state.connection),
    how: args[0] as 'end',
  }),
  status: (core, args) => ({
    kind: 'statusReplied',
    id: id(args, core.health.state.waiting),
    status: { state: args[0] as 'active', readyToBecomeActive: true },
  }),
  healthy: (core, args) => ({ kind: 'healthReplied', id: id(args, core.health.state.waiting) }),
  callFailed: (core, args) => ({
    kind: 'healthCallFailed',
    id: id(args, core.health.state.waiting),
    how: args[0] as 'error',
    text: args[1] ?? '',
  }),
  session: (core, args) => ({
    kind: 'session',
    handle: Number(option(args, 'handle') ?? core.session.state.handle),
    state: args[0] as 'connected',
    sessionId: BigInt(option(args, 'session') ?? core.session.state.sessionId),
    ...(args[0] === 'connected' ? { timeoutMs: 10_000 } : {}),
    ...(args[1] === 'dataLoss' ? { dataLoss: 'the servers have lost data' } : {}),
  }),
  loginRefused: (core, [reason = '']) => ({
    kind: 'loginRefused',
    handle: core.session.state.handle,
    reason,
  }),
  zk: (core, args) => ({
    kind: 'zkReplied',
    handle: Number(option(args, 'handle') ?? core.session.state.handle),
    id: id(args, core.session.state.waiting),
    result: zkResult(core, args),
  }),
  activeRead: (core, args) => ({
    kind: 'zkReplied',
    handle: core.session.state.handle,
    id: core.graceful.state.read?.id ?? 0,
    result: zkResult(core, args),
  }),
  /** The record in the parent znode lists the addresses of these data as our cluster's. */
  members: (_core, args) => {
    const recorded = args.flatMap(name => namedIn(DATA[name] ?? new Uint8Array(0)))
    const members = [SETTINGS.local, ...SETTINGS.others, ...recorded]
    return {
      kind: 'ownerRead',
      owner: { members, foreign: undefined },
      breadcrumbZxid: undefined,
      isParentChanged: false,
    }
  },
  watch: (core, args) => ({
    kind: 'watchFired',
    handle: Number(option(args, 'handle') ?? core.session.state.handle),
    event: args[0] === 'deleted' ? 'nodeDeleted' : 'nodeChanged',
  }),
  called: (core, args) => ({
    kind: 'called',
    id: id(args, core.nameNode.state.currentId),
    outcome: outcome(args),
  }),
  ceded: (core, args) => ({
    kind: 'called',
    id: id(args, core.graceful.state.waiting[0] ?? 0),
    outcome: outcome(args),
  }),
  told: (core, args) => ({
    kind: 'called',
    id: id(args, firstAsked(core)),
    outcome: outcome(args),
  }),
  controllerTold: (core, args) => ({
    kind: 'called',
    id: id(args, firstReader(core)),
    outcome: outcome(args),
  }),
  fenced: (core, args) => ({
    kind: 'fenced',
    id: id(args, core.election.activation.fencing.state.id),
    ok: args[0] === 'ok',
    text: args[1] ?? '',
    ...(args.includes('unresolved') ? { unresolved: true } : {}),
    ...(args.includes('manual') ? { isManual: true } : {}),
  }),
  recorded: (core, args) => ({
    kind: 'processRecorded',
    id: id(args, core.process.state.recordingId),
    ...(args[0] === 'none' ? {} : { identity: IDENTITY }),
  }),
  evidence: (core, args) => ({
    kind: 'evidence',
    id: id(args, core.process.state.proof?.waiting ?? 0),
    verdict: args[0] as 'gone',
  }),
  epoch: (core, args) => ({
    kind: 'epochAnswered',
    id: core.lease.epochs.state.probes.at(-1)?.id ?? 0,
    journalNode: 0,
    epoch: Number(args[0]),
  }),
  leaseRecorded: () => ({ kind: 'leaseRecorded' }),
  successor: (_, args) => {
    const obstacles = args[0] === 'ready' ? [] : [{ kind: 'safeMode', text: 'nn2 is in safe mode' }]
    const firstPeers = [{ id: 'nn2', controller: { takeover: { obstacles, isConfirmed: true } } }]
    return { kind: 'surveyed', purpose: 'successor', askedMs: 0, facts: { firstPeers } }
  },
  sampled: (core, args) => ({
    kind: 'progressSampled',
    id: id(args, core.health.watch.state.transition?.request.id ?? 0),
    sample: {
      txid: Number(option(args, 'txid') ?? 1),
      fileCount: Number(option(args, 'files') ?? 1),
      cpuMs: Number(option(args, 'cpuMs') ?? 0),
      ...(option(args, 'kdc') && { waitsForKdc: option(args, 'kdc') === 'waiting' }),
    },
  }),
  switchover: (_core, args) => ({
    kind: 'switchoverAnnounced',
    request: 905,
    caller: 'hdfs at admin',
    isExpected: args[0] !== 'withdrawn',
  }),
  kept: (core, args) => ({
    kind: 'sessionKept',
    id: id(args, stopId(core, 'keepingSession')),
    ok: args[0] === 'ok',
    text: args[1] ?? '',
  }),
  cede: (_core, args) => ({
    kind: 'cedeRequested',
    request: Number(option(args, 'request') ?? 900),
    periodMs: Number(args[0]),
    caller: 'hdfs at nn2',
    callerContext: 'CLI',
  }),
  maintenance: (_core, args, wallAheadMs) => ({
    kind: 'pauseRequested',
    request: 902,
    caller: 'hdfs at admin',
    pause: {
      reason: 'new disks',
      owner: 'hdfs at admin',
      untilMs: wallAheadMs + Number(args[0]),
      ...(args[1] === undefined ? {} : { namenodeId: args[1] }),
    },
  }),
  maintenanceEnds: (_core, args) => ({
    kind: 'resumeRequested',
    request: 903,
    caller: 'hdfs at admin',
    ...(args[0] === undefined ? {} : { namenodeId: args[0] }),
  }),
  retry: () => ({ kind: 'retryRequested', request: 904, caller: 'hdfs at admin' }),
  failover: (_core, args) => ({
    kind: 'failoverRequested',
    request: Number(option(args, 'request') ?? 901),
    caller: 'hdfs at admin',
    callerContext: 'CLI',
  }),
}
