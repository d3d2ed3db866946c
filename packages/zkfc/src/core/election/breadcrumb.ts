import { sameBytes } from '@baton/runtime'
import type { ElectionOwner, NodeRef, ZkOperation, ZkResult } from '../inputs-and-effects.ts'
import type { OfferedLease } from '../lease/offered-lease.ts'
import type { FailoverSettings } from '../settings.ts'
import type { StepContext } from '../step-context.ts'
import { isSameAddress, judgeBreadcrumb, namedIn, znodeData } from '../session/active-breadcrumb.ts'
import type { Failure } from '../session/retry-backoff.ts'
import { codeOf, dataIn, isAbsent } from '../session/zk-results.ts'
import { NO_BREADCRUMB } from '../session/zk-session.ts'
import type { ZkSession } from '../session/zk-session.ts'

/*
 * The only component that writes or deletes the breadcrumb. It keeps two rules:
 *
 * 1. A change succeeds only at the version that was read. So it cannot erase a NameNode that the
 *    caller has not seen, and fenced if necessary.
 * 2. `ownZxid` never hides a takeover. Our name in the breadcrumb proves nothing, because another
 *    controller writes it, too, if our NameNode seems active. So while the lease has run out, a read
 *    fails unless it finds our own last write, and no write follows.
 *
 * While our NameNode is active, the "guard" watches the breadcrumb. It creates a deleted one again,
 * because the next controller would not fence our NameNode otherwise. That is safe even if we have
 * just lost the lock: either our `create` fails, or the next controller reads our name. It also
 * repeats another client's write of our name, so that ZooKeeper can confirm the lease again.
 */
interface BreadcrumbState {
  /** The breadcrumb as it was last read. */
  found: { readonly data: Uint8Array; readonly version: number; readonly zxid?: number | undefined }
  /** The write that was sent since that read, and whether ZooKeeper has confirmed it. */
  write: { readonly data: Uint8Array; readonly isApplied: boolean } | null
  ownZxid: number | undefined
  /** The highest `mzxid` that this controller has seen since its own last write. */
  newestZxid: number
  /** The guard's request. `id` is 0 unless it is pending. Null while the guard is off. */
  guard: { readonly request: ZkOperation; readonly id: number; readonly dueMs: number } | null
}

const NONE = { data: new Uint8Array(0), version: NO_BREADCRUMB }
const READ = { op: 'getData', path: 'crumb' } as const
const WATCH = { op: 'exists', path: 'crumb', watch: true } as const

/**
 * The guard's delay after a failure, and before it creates a deleted breadcrumb. `zkfc -formatZK`
 * deletes the znodes one by one, and fails if one of them reappears at once.
 */
const RESTORE_AFTER_MS = 500

const MAY_BE_REPLACED =
  'the lease of its NameNode has run out, and the breadcrumb does not show that it was the last ' +
  'active one, so it may lack edits. If it stays frozen, restart that NameNode'

interface Parts {
  readonly context: StepContext
  readonly session: ZkSession
  readonly leaseZnode: Pick<OfferedLease, 'writeBreadcrumb'>
}

export class Breadcrumb {
  /** Until the znodes have been read, only the configured addresses count as ours. */
  owner: ElectionOwner
  private readonly state: BreadcrumbState = {
    found: NONE,
    write: null,
    ownZxid: undefined,
    newestZxid: 0,
    guard: null,
  }
  readonly #settings: FailoverSettings
  readonly #parts: Parts

  constructor(settings: FailoverSettings, parts: Parts) {
    this.#settings = settings
    this.#parts = parts
    this.owner = { members: [settings.local, ...settings.others], foreign: undefined }
  }

  /** The `mzxid` of this controller's last write, if that named our NameNode as the active one. */
  get ownZxid(): number | undefined {
    return this.state.ownZxid
  }

  /** Takes the `mzxid` of a write of this controller whose reply this run has not seen. */
  adopt(zxid: number): void {
    this.state.ownZxid = zxid
    this.onSeen(zxid, false)
  }

  /** The NameNodes that the last read has found, the last active one first. */
  get names(): readonly NodeRef[] {
    return namedIn(this.state.found.data)
  }

  /** The `mzxid` that the last read has found. Every activation changes it. */
  get zxid(): number | undefined {
    return this.state.found.zxid
  }

  /** Notes that this breadcrumb has existed. Under a new parent, the zxids may begin anew. */
  onSeen(zxid: number | undefined, isParentChanged: boolean): void {
    this.state.newestZxid = Math.max(zxid ?? 0, isParentChanged ? 0 : this.state.newestZxid)
  }

  /** True if the last read has found an older breadcrumb than we have seen, as from a backup. */
  get isRestored(): boolean {
    return this.zxid !== undefined && this.zxid < this.state.newestZxid
  }

  /**
   * True if the breadcrumb of the last read may omit the active NameNode. A controller that was away
   * cannot recognize a restored one. So a standby also doubts one that leaves it nobody to fence.
   */
  isDoubtful(isOursActive: boolean): boolean {
    const namesOnlyOurs = this.names.length === 1 && this.#namesOursFirst(this.state.found.data)
    return this.isRestored || (namesOnlyOurs && !isOursActive)
  }

  /** True if ZooKeeper has confirmed a write since the last read. */
  get isWritten(): boolean {
    return this.state.write?.isApplied === true
  }

  // Requests of the session's user, who holds the lock

  read(): void {
    this.#parts.session.ask(READ)
  }

  /** Takes the reply to `read`. Returns a failure if the breadcrumb must not be replaced. */
  onRead(result: ZkResult, hasLeaseRunOut: boolean): Failure | undefined {
    const version = (result.ok ? result.version : undefined) ?? NO_BREADCRUMB
    Object.assign(this.state, { found: NONE, write: null })
    if (!result.ok && !isAbsent(result)) return couldNot('read', result)
    const refusal = judgeBreadcrumb(
      result.ok ? dataIn(result) : undefined,
      this.#settings,
      this.owner,
    )
    if (refusal !== undefined) return refusal
    const isUnchanged = this.#isOwnWrite(result) && this.#parts.session.hasOwnData(result)
    if (hasLeaseRunOut && !isUnchanged) return { text: MAY_BE_REPLACED }
    this.state.found = { data: dataIn(result), version, zxid: result.ok ? result.zxid : undefined }
    return undefined
  }

  /** True if the last read has found exactly these NameNodes. */
  has(names: readonly NodeRef[]): boolean {
    return sameBytes(this.state.found.data, this.#encode(names))
  }

  /** Replaces the breadcrumb that was read. The first of `names` is the active NameNode. */
  write(names: readonly NodeRef[]): void {
    const data = this.#encode(names)
    this.state.write = { data, isApplied: false }
    this.#parts.leaseZnode.writeBreadcrumb(data, this.state.found.version)
  }

  /** Takes the reply to `write`. */
  onWritten(result: ZkResult): Failure | undefined {
    if (!result.ok) return couldNot('write', result)
    const data = this.state.write?.data ?? NONE.data
    this.state.write = { data, isApplied: true }
    this.#remember(data, result.zxid)
    this.#parts.context.event({ kind: 'breadcrumbWritten' })
    return undefined
  }

  /**
   * Takes the reply to a `read` that follows a write whose reply was lost. The session must have
   * held the lock all the time. Without a failure, the write is done or can be repeated.
   */
  onReadBack(result: ZkResult): Failure | undefined {
    const { found, write } = this.state
    if (!result.ok && !isAbsent(result)) return couldNot('read back', result)
    if ((result.ok ? result.version : NO_BREADCRUMB) === found.version) return undefined
    if (write !== null && sameBytes(dataIn(result), write.data)) return this.onWritten(result)
    const verb = result.ok ? 'changed' : 'deleted'
    return { text: `another client ${verb} the breadcrumb while this controller was writing it` }
  }

  /** Deletes the breadcrumb that was read. Returns false if that names any other NameNode. */
  delete(): boolean {
    if (!this.has([this.#settings.local])) return false
    this.#parts.session.ask({ op: 'delete', path: 'crumb', version: this.state.found.version })
    return true
  }

  /** An empty list stands for our NameNode. `ownData` has the port on which the controller listens. */
  #encode([active = this.#settings.local, ...unfenced]: readonly NodeRef[]): Uint8Array {
    const isOurs = unfenced.length === 0 && isSameAddress(active, this.#settings.local)
    return isOurs ? this.#parts.session.ownData : znodeData(active, unfenced)
  }

  #remember(data: Uint8Array, zxid: number | undefined): void {
    this.state.newestZxid = zxid ?? 0
    this.state.ownZxid = this.#namesOursFirst(data) ? zxid : undefined
  }

  #isOwnWrite(result: ZkResult): boolean {
    return result.ok && result.zxid !== undefined && result.zxid === this.state.ownZxid
  }

  #namesOursFirst(data: Uint8Array): boolean {
    const [first] = namedIn(data)
    return first !== undefined && isSameAddress(first, this.#settings.local)
  }

  // The guard. Its requests run beside those of the session's user.

  get deadline(): number {
    return this.state.guard?.dueMs ?? Infinity
  }

  /**
   * Runs after every input. `isNeeded` says that our active NameNode holds the role undisputed, and
   * that its lease has not run out.
   */
  guard(isNeeded: boolean): void {
    const { guard } = this.state
    if (!isNeeded) this.state.guard = null
    else if (guard === null) this.#send(WATCH)
    else if (this.#parts.context.now >= guard.dueMs) this.#send(guard.request)
  }

  /** Called when the watch has fired. `guard` sets it again. */
  onChanged(): void {
    // The guard's own write fires the watch before its reply arrives.
    const { guard } = this.state
    if (guard !== null && !(guard.id !== 0 && 'data' in guard.request)) this.state.guard = null
  }

  /** Handles the reply to a request of the guard. Ignores other replies. */
  onGuardReply(id: number, result: ZkResult): void {
    const { context, session } = this.#parts
    if (this.state.guard?.id !== id) return
    const { request } = this.state.guard
    if (!result.ok) {
      const create = { op: 'create', path: 'crumb', data: session.ownData } as const
      return this.#plan(isAbsent(result) && request === WATCH ? create : WATCH, RESTORE_AFTER_MS)
    }
    if ('data' in request) {
      this.#remember(request.data, result.zxid)
      const cause = 'another client had deleted it'
      if (request.op === 'create') context.event({ kind: 'breadcrumbWritten', cause })
      return this.#plan(WATCH, 0)
    }
    const { data = NONE.data, version = NO_BREADCRUMB } = result
    if (this.#isOwnWrite(result) || this.#settings.leaseMs === 0) this.#plan(WATCH, Infinity)
    else if (request === WATCH) this.#plan(READ, 0)
    else if (!this.#namesOursFirst(data)) this.#plan(WATCH, Infinity)
    else this.#plan({ op: 'setData', path: 'crumb', data, version }, 0)
  }

  #plan(request: ZkOperation, delayMs: number): void {
    this.state.guard = { request, id: 0, dueMs: this.#parts.context.now + delayMs }
  }

  #send(request: ZkOperation): void {
    const { context, session } = this.#parts
    const id = context.nextId()
    this.state.guard = { request, id, dueMs: Infinity }
    context.emit({ kind: 'zk', handle: session.handle, id, operation: request })
  }
}

function couldNot(verb: string, result: ZkResult): Failure {
  return { text: `could not ${verb} the breadcrumb: ${codeOf(result)}` }
}
