/**
 * Finds out whether the ACLs let this controller make the writes of a takeover. Only the server knows
 * as whom it sees the controller, and whether it checks ACLs at all. So the controller sends those
 * writes in a `multi` that must fail, and sees which operation fails first.
 *
 * Such a `multi` waits for the servers' disks, and the pings of its session wait behind it. So each
 * trial has a session of its own. The servers also log it, so it is sent only if an ACL is not open
 * to everybody, and its result is remembered.
 */
import { CreateMode, Perms, ZooKeeper, ZooKeeperError } from '@baton/client'
import type { ACL, Stat } from '@baton/client'
import { silentLogger } from '@baton/runtime'
import { zooKeeperAccess } from '../config/config.ts'
import type { ZkfcConfig, ZooKeeperAccess } from '../config/config.ts'
import type { Asked, ClosedZnode } from '../core/readiness/preconditions.ts'
import { CRUMB_NAME } from './election-znodes.ts'
import type { SessionRuntime } from './zk-session-io.ts'

/** No znode of the election ever gets this version. */
const NO_VERSION = 2 ** 31 - 1
const TRIAL_NAME = 'BatonAccessTrial'
const NO_DATA = new Uint8Array(0)
/** A write that was not permitted is tried again after this time, or when the ACL has changed. */
const AGAIN_MS = 60_000

type Transaction = ReturnType<ZooKeeper['transaction']>
type AddWrite = (transaction: Transaction) => Transaction
type Outcome = 'permitted' | 'denied' | 'unknown'

export type WriteAccessConfig = ZooKeeperAccess &
  Pick<ZkfcConfig, 'parentPath' | 'acl' | 'sessionTimeoutMs'>

interface Guarded {
  readonly acl: readonly ACL[]
  readonly stat: Stat
}

interface Trial {
  /** Identifies the ACL under which the write was tried. */
  readonly state: string
  readonly outcome: Outcome
  readonly validUntilMs: number
}

export class WriteAccess {
  readonly #runtime: SessionRuntime
  readonly #config: WriteAccessConfig
  /** For each session of the election, the last trial of each znode. */
  readonly #trials = new WeakMap<ZooKeeper, Map<string, Trial>>()

  constructor(runtime: SessionRuntime, config: WriteAccessConfig) {
    this.#runtime = runtime
    this.#config = config
  }

  /**
   * Returns a znode whose ACL forbids such a write, if there is one. `client`
   * is the session of the election, and only reads the ACLs.
   */
  async findClosedZnode(client: ZooKeeper): Promise<Asked<ClosedZnode>> {
    const { parentPath: parent, acl } = this.#config
    const crumb = `${parent}/${CRUMB_NAME}`
    const create: AddWrite = to =>
      to.create(`${parent}/${TRIAL_NAME}`, NO_DATA, { acl, mode: CreateMode.ephemeral })
    const update: AddWrite = to => to.setData(crumb, NO_DATA, { version: NO_VERSION })
    const ofLock = await this.#check(client, parent, Perms.create, create)
    if (ofLock === 'denied') return { kind: 'electionAcl', path: parent }
    const ofCrumb = await this.#check(client, crumb, Perms.write, update)
    if (ofCrumb === 'denied') return { kind: 'breadcrumbAcl', path: crumb }
    return ofLock === 'unknown' || ofCrumb === 'unknown' ? 'unanswered' : undefined
  }

  async #check(client: ZooKeeper, path: string, perm: number, add: AddWrite): Promise<Outcome> {
    const { clock } = this.#runtime
    const guarded = await client.getACL(path).catch(toOutcome)
    if (typeof guarded === 'string') return guarded
    if (isOpen(guarded, perm)) return 'permitted'
    const trials = this.#trials.get(client) ?? new Map<string, Trial>()
    this.#trials.set(client, trials)
    const state = `${guarded.stat.czxid} ${guarded.stat.aversion}`
    const last = trials.get(path)
    if (last?.state === state && clock.now() < last.validUntilMs) return last.outcome
    const outcome = await this.#tryWrite(path, add)
    const validUntilMs = outcome === 'permitted' ? Infinity : clock.now() + AGAIN_MS
    trials.set(path, { state, outcome, validUntilMs })
    return outcome
  }

  async #tryWrite(path: string, add: AddWrite): Promise<Outcome> {
    const { sessionTimeoutMs } = this.#config
    // An operator would take the log lines of this session for those of the election.
    const runtime = { ...this.#runtime, logger: silentLogger }
    const own = new ZooKeeper({ runtime, ...zooKeeperAccess(this.#config), sessionTimeoutMs })
    try {
      // The check needs only the right to read, without which the controller cannot take over either.
      await add(own.transaction()).check(path, NO_VERSION).commit({ timeoutMs: sessionTimeoutMs })
    } catch (error) {
      if (!(error instanceof ZooKeeperError)) throw error
      if (error.codeName === 'noAuth') return 'denied'
      if (error.codeName === 'badVersion') return 'permitted'
    } finally {
      await own.close()
    }
    return 'unknown'
  }
}

function isOpen({ acl }: Guarded, perm: number): boolean {
  return acl.some(({ perms, id }) => id.scheme === 'world' && (perms & perm) !== 0)
}

/** A missing znode forbids nothing. A lost session and a forbidden read say nothing about a write. */
function toOutcome(error: unknown): Outcome {
  if (!(error instanceof ZooKeeperError)) throw error
  return error.codeName === 'noNode' ? 'permitted' : 'unknown'
}
