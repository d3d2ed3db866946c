/**
 * The client side of an ensemble member in the simulation, with a role that the test plays.
 * Submitted requests wait in `role.submitted` until the test commits them as a leader would. There
 * is no txn log and no peer. `server-world.ts` and `ensemble-world.ts` run the complete drivers.
 */
import { encode, OpCode } from '@baton/jute'
import * as jute from '@baton/jute'
import type { Runtime } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import { parseZooCfg } from '../../src/config/config.ts'
import { withMyId } from '../../src/config/my-id.ts'
import { Request } from '../../src/core/requests/request.ts'
import type { KeptClaims, ServingRole } from '../../src/core/requests/serving-role.ts'
import { DataTree } from '../../src/core/tree/data-tree.ts'
import type { Txn } from '../../src/core/tree/txn.ts'
import type { ProcessFacts } from '../../src/metrics/process-facts.ts'
import { ZooKeeperServer } from '../../src/serving/zookeeper-server.ts'
import { asClient, ClientSide } from './client-side.ts'

const ADDRESS = { host: 'server', port: 2181 }
const MY_ID = 1
const EPOCH_UNIT = 2 ** 32
const CONFIG = `dataDir=/data
tickTime=1000
initLimit=10
syncLimit=5
4lw.commands.whitelist=*
server.1=server:2888:3888;server:2181
server.2=b:2888:3888;b:2181
server.3=c:2888:3888;c:2181
`

/** Fake process information for a simulated server. */
const NO_FACTS: ProcessFacts = {
  environment: () => [],
  openFiles: () => undefined,
  metrics: () => [],
  modifiedMs: () => undefined,
  directory: path => ({ path, bytes: 0 }),
}

type Verdict = (sessionId: bigint) => boolean | undefined

export interface FollowOptions {
  /** If true, the fake leader commits and answers every request at once. */
  readonly auto?: boolean
  readonly verdict?: Verdict
  readonly onSubmit?: (request: Request) => void
  /**
   * If set, the server has missed one epoch. The value says whether the leader of that epoch served
   * clients.
   */
  readonly missed?: 'served' | 'not served'
  /** Whether the leader is a Java server, which logs no txn when a session moves. */
  readonly java?: boolean
}

/** A fake follower role that records the submitted requests for the test. */
export class FakeRole implements ServingRole {
  readonly name = 'follower'
  readonly claims: KeptClaims | undefined
  readonly submitted: Request[] = []
  readonly revalidated: bigint[] = []
  onSubmit: (request: Request) => void = () => {}
  /** Decides whether a session is valid. If it returns undefined, the leader does not answer. */
  verdict: Verdict = () => true
  readonly #server: ZooKeeperServer

  constructor(server: ZooKeeperServer, claims: KeptClaims | undefined) {
    this.claims = claims
    this.#server = server
  }
  submit(request: Request): void {
    this.submitted.push(request)
    this.onSubmit(request)
  }
  revalidate(sessionId: bigint, _timeoutMs: number, keeps = false): void {
    this.revalidated.push(sessionId)
    const valid = this.verdict(sessionId)
    if (valid !== undefined) this.#server.onRevalidated(sessionId, valid, keeps)
  }
}

export class ServingWorld extends ClientSide {
  readonly server: ZooKeeperServer
  lastZxid: number
  leader

  constructor(sim: Simulation, client: Runtime, server: ZooKeeperServer) {
    super(sim, client, ADDRESS)
    this.server = server
    this.lastZxid = server.tree.lastProcessedZxid
  }

  /**
   * Makes the server follow a new fake leader. Requests then wait until the test commits them,
   * unless `options.auto` is set.
   */
  follow(options: FollowOptions = {}): FakeRole {
    const last = Math.floor(this.lastZxid / EPOCH_UNIT)
    const epoch = last + (options.missed === undefined ? 1 : 2)
    const historyEpoch = options.missed === 'served' ? last + 1 : last
    this.lastZxid = epoch * EPOCH_UNIT
    const claims = options.java === true ? undefined : { epoch, historyEpoch }
    const role = new FakeRole(this.server, claims)
    if (options.verdict !== undefined) role.verdict = options.verdict
    if (options.onSubmit !== undefined) role.onSubmit = options.onSubmit
    if (options.auto === true) role.onSubmit = request => this.answer(request)
    this.server.serve(role)
    return role
  }

  /**
   * Makes the server serve as a leader. There is no Zab layer, so the test commits the prepared
   * requests itself by calling `commit`.
   */
  lead(lastZxid, onPrepared) {
    this.leader = this.server.makeProposer(lastZxid, {
      name: 'leader',
      claims: { epoch: Math.floor(lastZxid / EPOCH_UNIT), historyEpoch: 0 },
      onPrepared,
      onZxidsUsedUp: () => {},
    })
    this.server.serve(this.leader)
    return this.leader
  }

  commit(request) {
    this.leader.deliver({ header: request.header, txn: request.txn, request })
  }

  /** Commits a forwarded write, or answers a sync, as the leader would. */
  answer(request: Request): void {
    if (request.type === OpCode.sync) this.server.deliverSync(request)
    else this.deliver(this.txnOf(request))
    this.server.endTurn()
  }

  /** Returns the txn that a leader would prepare for a request. */
  txnOf(request: Request): { header: jute.TxnHeader; txn: Txn } {
    const { sessionId, xid, type } = request
    const prep = this.server.prepareFor(this.lastZxid++)
    const prepared = new Request({
      cnxn: undefined,
      sessionId,
      xid,
      type,
      record: request.record,
      receivedMs: 0,
      wallTimeMs: 1_700_000_000_000,
    })
    prep.prepare(prepared)
    const { header, txn } = prepared
    if (header === undefined || txn === undefined) throw new Error('nothing was prepared')
    return { header, txn }
  }

  deliver({ header, txn }: { header: jute.TxnHeader; txn: Txn }): void {
    this.server.deliver(header, txn)
  }

  /** Applies a txn from a client of another server. */
  elsewhere(type: number, record: unknown, sessionId = 77n, xid = 1): void {
    const request = new Request({
      cnxn: undefined,
      sessionId,
      xid,
      type,
      record,
      receivedMs: 0,
      wallTimeMs: 1_700_000_000_000,
    })
    this.deliver(this.txnOf(request))
    this.server.endTurn()
  }
}

const START_LIMIT_MS = 10_000

/** Runs `body` as a program on the client's host, beside a server that has no role yet. */
export async function withServing(
  body: (world: ServingWorld) => Promise<void>,
  options: {
    seed?: number
    config?: string
    diskWatch?: { isHung: boolean; isFull: boolean }
    sessions?: ReadonlyMap<bigint, number>
  } = {},
): Promise<void> {
  const sim = new Simulation({ seed: options.seed ?? 1, failOnCrash: true })
  let made: ZooKeeperServer | undefined
  sim.host('server').spawn('server', async runtime => {
    const parsed = parseZooCfg(CONFIG + (options.config ?? ''), 'zoo.cfg')
    const server = new ZooKeeperServer({
      diskWatch: options.diskWatch ?? { isHung: false, isFull: false },
      saslAcceptor: undefined,
      audit: undefined,
      facts: NO_FACTS,
      networks: { clients: runtime.network, secureClients: undefined, peers: runtime.network },
      runtime,
      config: withMyId(parsed, MY_ID),
      tree: new DataTree(),
      sessions: options.sessions ?? new Map(),
      unsyncedBytes: () => 0,
      syncedZxid: () => Infinity,
      learners: () => ({
        learnersCount: 2,
        syncedFollowersCount: 1,
        syncedNonVotersCount: 0,
        syncedObserversCount: 1,
        pendingSyncsCount: 0,
      }),
      onTurnEnd: () => {},
    })
    await server.listen()
    made = server
    await new Promise(() => {})
  })
  await sim.runUntil(() => made !== undefined, { limitMs: START_LIMIT_MS })
  await asClient(sim, runtime => body(new ServingWorld(sim, runtime, made as ZooKeeperServer)))
}

export function createRecord(path: string, flags = 0): jute.CreateRequest {
  return { path, data: Buffer.from('x'), acl: jute.OPEN_ACL_UNSAFE, flags }
}

export function createBody(path: string, flags = 0): Buffer {
  return encode(jute.CreateRequest, createRecord(path, flags))
}

export function readBody(path: string, watch = false): Buffer {
  return encode(jute.PathAndWatchRequest, { path, watch })
}
