import { CreateMode, MultiError, OpCode } from '@baton/client'
import type { ACL, MultiOp, OperationOf, ZooKeeper, ZooKeeperError } from '@baton/client'
import { fail, succeed } from '@baton/runtime'
import type { Result } from '@baton/runtime'
import { decodeJson, encodeJson } from '../storage/stored-json.ts'
import { nameOf, namedIn } from '../core/election/active-breadcrumb.ts'
import type { ZkResult } from '../core/inputs-and-effects.ts'
import type { RenewalResult } from '../core/lease/lease-messages.ts'
import { CRUMB_NAME, LOCK_NAME, submitTo } from '../zookeeper/zk-session-io.ts'
import type { BreadcrumbWrite } from '../zookeeper/zk-session-io.ts'

/*
 * The znode in which a controller offers its lease. Each NameNode has its own, because Hadoop's
 * controller compares the bytes of the breadcrumb.
 *
 * A lease is valid for one version of the breadcrumb. Every activation writes the breadcrumb, and so
 * voids all earlier leases. A lease names the zxid that wrote the breadcrumb, or it was written by
 * that very zxid, in one `multi` with the breadcrumb.
 */
export function leasePath(parentPath: string, namenodeId: string): string {
  return `${parentPath}/BatonLease-${namenodeId}`
}

const NO_DATA = new Uint8Array(0)

export interface LeaseOffer {
  readonly leaseMs: number
  /** Identifies the set of JournalNodes whose promised epochs the controller polls. */
  readonly quorum: string
  /**
   * True if the controller marks these polls as lease probes. The leases of older releases lack the
   * field.
   */
  readonly marksProbes: boolean
}

/** A valid lease of another NameNode. */
export interface FoundLease {
  readonly offer: LeaseOffer
  /** The `mzxid` of the lease znode, which changes with every renewal. */
  readonly zxid: number
}

interface StoredOffer extends LeaseOffer {
  /**
   * The `mzxid` of the breadcrumb for which this lease is valid. It is empty if the lease and the
   * breadcrumb were written in one `multi`, because both znodes then have the same `mzxid`.
   */
  readonly crumb: string
}

export interface LeaseZnodeOptions {
  readonly parentPath: string
  readonly acl: readonly ACL[]
  /** The id of our own NameNode. */
  readonly namenodeId: string
  /** Returns the client of the election's current session, if there is one. */
  readonly client: () => ZooKeeper | undefined
}

const UNKNOWN: RenewalResult = { outcome: 'unknown' }

export class LeaseZnode {
  readonly #options: LeaseZnodeOptions
  readonly #crumbPath: string
  readonly #ownPath: string
  /** Set once the lease is withdrawn, so that a pending renewal does not write the znode again. */
  #isWithdrawn = false

  constructor(options: LeaseZnodeOptions) {
    this.#options = options
    this.#crumbPath = `${options.parentPath}/${CRUMB_NAME}`
    this.#ownPath = leasePath(options.parentPath, options.namenodeId)
  }

  /**
   * Writes the breadcrumb and the lease znode in one `multi`. If ZooKeeper refuses that, it writes
   * only the breadcrumb.
   */
  writeWithBreadcrumb(
    client: ZooKeeper,
    write: BreadcrumbWrite,
    offer: LeaseOffer,
    reply: (result: ZkResult) => void,
  ): void {
    const path = this.#ownPath
    const data = encodeJson({ ...offer, crumb: '' } satisfies StoredOffer)
    // Create the lease znode in case it does not exist yet. The result is ignored, because the
    // `multi` below fails if the znode is still missing.
    client.submit(this.#creation(NO_DATA), () => {})
    const setLease: MultiOp = { type: OpCode.setData, body: { path, data, version: -1 } }
    client.submit(
      { kind: 'multi', ops: [toMultiOp(write, this.#options.acl), setLease] },
      error => {
        if (error === undefined) return reply({ ok: true })
        if (error instanceof MultiError) return submitTo(client, write, reply)
        reply({ ok: false, error: error.codeName })
      },
    )
  }

  /**
   * Writes `offer` to the lease znode, or empty data if there is no offer. Then it checks whether
   * another controller is taking over.
   */
  renew(offer: LeaseOffer | undefined, done: (result: RenewalResult) => void): void {
    const client = this.#options.client()
    if (client?.state !== 'connected') return done(UNKNOWN)
    client.submit({ kind: 'getData', path: this.#crumbPath }, (error, found) => {
      if (error !== undefined && error.codeName !== 'noNode') return done(failure(error))
      const objection = found && this.#objectionIn(found.data)
      if (objection !== undefined || this.#isWithdrawn) return done(objection ?? UNKNOWN)
      const crumb = String(found?.stat.mzxid ?? '')
      const data = offer ? encodeJson({ ...offer, crumb } satisfies StoredOffer) : NO_DATA
      this.#writeAndCheck(client, { kind: 'setData', path: this.#ownPath, data, version: -1 }, done)
    })
  }

  /**
   * Writes the lease znode, then checks whether another controller is taking over. The write and
   * the reads are sent together, and ZooKeeper executes them in that order.
   */
  #writeAndCheck(
    client: ZooKeeper,
    write: OperationOf<'create' | 'setData'>,
    done: (result: RenewalResult) => void,
  ): void {
    let isWritten = false
    let writeError: ZooKeeperError | undefined
    client.submit(write, error => {
      isWritten = error === undefined
      writeError = error
    })
    this.#checkForSuccessor(client, result => {
      if (writeError === undefined) return done(isWritten ? result : UNKNOWN)
      const mustCreate = writeError.codeName === 'noNode' && write.kind === 'setData'
      if (!mustCreate || this.#isWithdrawn) return done(failure(writeError))
      this.#writeAndCheck(client, this.#creation(write.data ?? NO_DATA), done)
    })
  }

  /**
   * Reads the lock and the breadcrumb to see whether another controller is taking over. The reads
   * are not stale, because they follow a committed write in the same session. The lock is read
   * first, because the other controller writes the breadcrumb while it holds the lock.
   */
  #checkForSuccessor(client: ZooKeeper, done: (result: RenewalResult) => void): void {
    const { parentPath, namenodeId } = this.#options
    let lock: 'ours' | 'free' | 'taken' = 'taken'
    client.submit({ kind: 'getData', path: `${parentPath}/${LOCK_NAME}` }, (error, found) => {
      if (error?.codeName === 'noNode') lock = 'free'
      if (nameOf(found?.data ?? undefined)?.namenodeId === namenodeId) lock = 'ours'
    })
    client.submit({ kind: 'getData', path: this.#crumbPath }, (error, found) => {
      if (error !== undefined && error.codeName !== 'noNode') return done(failure(error))
      const objection = found && this.#objectionIn(found.data)
      // If both the lock and the breadcrumb are missing, another controller may have taken over and
      // left again, so the lease is not renewed.
      const isOurs = lock === 'ours' || (lock === 'free' && found !== undefined)
      done(objection ?? (isOurs ? { outcome: 'renewed' } : UNKNOWN))
    })
  }

  /**
   * Checks whether the breadcrumb allows the lease to be renewed. Returns undefined if it does,
   * because it names our NameNode as the last active one. Otherwise returns the result to report
   * for the failed renewal.
   */
  #objectionIn(breadcrumb: Uint8Array | null): RenewalResult | undefined {
    const named = namedIn(breadcrumb ?? NO_DATA)
    if (named[0] === undefined) return UNKNOWN
    const position = named.findIndex(node => node.namenodeId === this.#options.namenodeId)
    if (position === 0) return undefined
    return position < 0 ? { outcome: 'replaced', successorId: named[0].namenodeId } : UNKNOWN
  }

  #creation(data: Uint8Array): OperationOf<'create'> {
    const { acl } = this.#options
    return { kind: 'create', path: this.#ownPath, data, acl, mode: CreateMode.persistent }
  }

  /**
   * Deletes our lease znode and prevents it from being written again. Resolves to true once no
   * controller that takes over later can rely on the lease.
   */
  withdraw(): Promise<boolean> {
    this.#isWithdrawn = true
    const client = this.#options.client()
    return new Promise(resolve => {
      if (client === undefined) return resolve(false)
      client.submit({ kind: 'delete', path: this.#ownPath, version: -1 }, error =>
        resolve(error === undefined || error.codeName === 'noNode'),
      )
    })
  }

  /** Reads the lease of another NameNode. Fails if it has no valid lease. */
  read(namenodeId: string): Promise<Result<FoundLease>> {
    const client = this.#options.client()
    const none = `the controller of ${namenodeId} has offered no lease`
    return new Promise(resolve => {
      if (client === undefined)
        return resolve(fail('there is no session with the coordination service'))
      let crumbZxid: number | undefined
      client.submit({ kind: 'exists', path: this.#crumbPath, watch: undefined }, (_error, stat) => {
        crumbZxid = stat?.mzxid
      })
      client.submit(
        { kind: 'getData', path: leasePath(this.#options.parentPath, namenodeId) },
        (error, found) => {
          if (error !== undefined && error.codeName !== 'noNode') {
            return resolve(fail(`its lease cannot be read (${error.codeName})`))
          }
          const offer = decodeOffer(found?.data ?? undefined)
          if (found === undefined || offer === undefined) return resolve(fail(none))
          const zxid = found.stat.mzxid
          const isValid = offer.crumb === String(crumbZxid) || zxid === crumbZxid
          if (!isValid) return resolve(fail(`${none} since that NameNode became active`))
          resolve(succeed({ offer, zxid }))
        },
      )
    })
  }
}

function toMultiOp(write: BreadcrumbWrite, acl: readonly ACL[]): MultiOp {
  const { path, data } = write
  if (write.kind === 'setData') {
    return { type: OpCode.setData, body: { path, data, version: write.version ?? -1 } }
  }
  return { type: OpCode.create, body: { path, data, acl, flags: CreateMode.persistent } }
}

/** Temporary ZooKeeper errors: the request may have been applied, or a later one will succeed. */
const TRANSIENT_ERRORS: ReadonlySet<string> = new Set([
  'connectionLoss',
  'nodeExists',
  'noNode',
  'operationTimeout',
  'requestTimeout',
  'sessionExpired',
  'sessionMoved',
  'throttledOp',
])

function failure({ codeName, path }: ZooKeeperError): RenewalResult {
  if (TRANSIENT_ERRORS.has(codeName)) return UNKNOWN
  const problem = `the coordination service refuses access to ${path} (${codeName}). Check the ACL and the quota of that znode and its parent`
  return { outcome: 'refused', problem }
}

/**
 * Decodes the data of a lease znode. Returns undefined if the data is empty or was not written by a
 * controller.
 */
function decodeOffer(data: Uint8Array | undefined): StoredOffer | undefined {
  const { leaseMs, quorum, crumb, marksProbes } = decodeJson<StoredOffer>(data) ?? {}
  if (typeof leaseMs !== 'number' || !(leaseMs > 0)) return undefined
  if (typeof quorum !== 'string' || typeof crumb !== 'string') return undefined
  return { leaseMs, quorum, crumb, marksProbes: marksProbes === true }
}
