import { CreateMode, MultiError, OpCode } from '@baton/client'
import type { ACL, MultiOp, OperationOf, ZooKeeper, ZooKeeperError } from '@baton/client'
import { fail, succeed } from '@baton/runtime'
import type { Result } from '@baton/runtime'
import { decodeJson, encodeJson } from '../storage/stored-json.ts'
import { nameOf, namedIn } from '../core/election/active-breadcrumb.ts'
import type { BreadcrumbWrite, ZkResult } from '../core/inputs-and-effects.ts'
import type { LeaseWriteResult } from '../core/lease/lease-messages.ts'
import { CRUMB_NAME, LOCK_NAME, submitTo } from '../zookeeper/zk-session-io.ts'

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

const UNKNOWN: LeaseWriteResult = { outcome: 'unknown' }

/** Sends the requests for the lease znodes. `core/lease/offered-lease.ts` decides on ours. */
export class LeaseZnode {
  readonly #options: LeaseZnodeOptions
  readonly #crumbPath: string
  readonly #ownPath: string
  /** Counts the writes. A renewal takes several requests, and stops when a newer write begins. */
  #writeCount = 0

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
    write: BreadcrumbWrite,
    offer: LeaseOffer,
    reply: (result: ZkResult) => void,
  ): void {
    const client = this.#options.client()
    if (client === undefined) return
    this.#writeCount += 1
    const path = this.#ownPath
    const data = encodeJson({ ...offer, crumb: '' } satisfies StoredOffer)
    // Create the lease znode in case it does not exist yet. The result is ignored, because the
    // `multi` below fails if the znode is still missing.
    client.submit(this.#creation(NO_DATA), () => {})
    const setLease: MultiOp = { type: OpCode.setData, body: { path, data, version: -1 } }
    const { acl } = this.#options
    const crumb = { path: this.#crumbPath, data: write.data }
    const [op, alone]: [MultiOp, OperationOf<'create' | 'setData'>] =
      write.op === 'setData'
        ? [
            { type: OpCode.setData, body: { ...crumb, version: write.version } },
            { kind: 'setData', ...crumb, version: write.version },
          ]
        : [
            { type: OpCode.create, body: { ...crumb, acl, flags: CreateMode.persistent } },
            { ...this.#creation(write.data), ...crumb },
          ]
    client.submit({ kind: 'multi', ops: [op, setLease] }, (error, results) => {
      const written = results?.find(result => result.type === OpCode.setData)
      if (error === undefined)
        return reply({ ok: true, hasLease: true, zxid: written?.body.stat.mzxid })
      if (error instanceof MultiError) return submitTo(client, alone, reply)
      reply({ ok: false, error: error.codeName })
    })
  }

  /**
   * Writes `offer` to the lease znode, or deletes the znode if there is no offer. Then it checks
   * whether another controller is taking over.
   */
  write(offer: LeaseOffer | undefined, done: (result: LeaseWriteResult) => void): void {
    const client = this.#options.client()
    const path = this.#ownPath
    const count = (this.#writeCount += 1)
    if (client?.state !== 'connected') return done(UNKNOWN)
    // The write and the reads are sent together, and ZooKeeper executes them in that order.
    const send = (request: OperationOf<'create' | 'setData' | 'delete'>): void => {
      if (count !== this.#writeCount) return done(UNKNOWN)
      let writeError: ZooKeeperError | undefined
      client.submit(request, error => (writeError = error))
      this.#checkForSuccessor(client, result => {
        const isMissing = writeError?.codeName === 'noNode'
        if (writeError === undefined || (isMissing && request.kind === 'delete'))
          return done(result)
        if (isMissing && request.kind === 'setData') send(this.#creation(request.data ?? NO_DATA))
        else done(failure(writeError))
      })
    }
    if (offer === undefined) return send({ kind: 'delete', path, version: -1 })
    client.submit({ kind: 'getData', path: this.#crumbPath }, (error, found) => {
      if (found === undefined) return done(error === undefined ? UNKNOWN : failure(error))
      const objection = this.#objectionIn(found.data)
      if (objection !== undefined) return done(objection)
      const data = encodeJson({ ...offer, crumb: String(found.stat.mzxid) } satisfies StoredOffer)
      send({ kind: 'setData', path, data, version: -1 })
    })
  }

  /**
   * Reads the lock and the breadcrumb to see whether another controller is taking over. The reads
   * are not stale, because they follow a committed write in the same session. The lock is read
   * first, because the other controller writes the breadcrumb while it holds the lock.
   */
  #checkForSuccessor(client: ZooKeeper, done: (result: LeaseWriteResult) => void): void {
    const { parentPath, namenodeId } = this.#options
    let isTaken = true
    client.submit({ kind: 'getData', path: `${parentPath}/${LOCK_NAME}` }, (error, found) => {
      const holder = nameOf(found?.data ?? undefined)?.namenodeId
      isTaken = error?.codeName !== 'noNode' && holder !== namenodeId
    })
    client.submit({ kind: 'getData', path: this.#crumbPath }, (_error, found) => {
      // Without a breadcrumb, another controller may have taken over and left again.
      if (found === undefined) return done(UNKNOWN)
      done(this.#objectionIn(found.data) ?? (isTaken ? UNKNOWN : { outcome: 'confirmed' }))
    })
  }

  /**
   * Checks whether the breadcrumb allows the lease to be renewed. Returns undefined if it does,
   * because it names our NameNode as the last active one. Otherwise returns the result to report
   * for the failed renewal.
   */
  #objectionIn(breadcrumb: Uint8Array | null): LeaseWriteResult | undefined {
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

function failure({ codeName, path }: ZooKeeperError): LeaseWriteResult {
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
