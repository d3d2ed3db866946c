import { CreateMode, MultiError, OpCode } from '@baton/client'
import type { ACL, MultiOp, OperationOf, Stat, ZooKeeper, ZooKeeperError } from '@baton/client'
import { fail, succeed } from '@baton/runtime'
import type { Result, Runtime } from '@baton/runtime'
import { decodeJson, encodeJson } from '../storage/stored-json.ts'
import { isSameAddress, namedIn, znodeData } from '../core/session/active-breadcrumb.ts'
import type { BreadcrumbWrite, NodeRef, ZkResult } from '../core/inputs-and-effects.ts'
import type { LeaseWriteResult } from '../core/lease/lease-messages.ts'
import { CRUMB_NAME, LOCK_NAME } from '../zookeeper/election-znodes.ts'
import { submitTo } from '../zookeeper/zk-requests.ts'
import { respellData } from '../zookeeper/znode-spelling.ts'

/*
 * The znode in which a controller offers its lease. Each NameNode has its own, because Hadoop's
 * controller compares the bytes of the breadcrumb.
 *
 * A lease is valid for one version of the breadcrumb. Every activation writes the breadcrumb, and so
 * voids all earlier leases. A lease names the zxid that wrote the breadcrumb, or it was written by
 * that very zxid, in one `multi` with the breadcrumb.
 *
 * A controller that gets a NameNode to step down writes `BatonStepDown-<id>` before it replaces the
 * breadcrumb. If that znode is newer than the lease and than our last breadcrumb, nobody has
 * relied on the lease.
 */
export function leasePath(parentPath: string, namenodeId: string): string {
  return `${parentPath}/BatonLease-${namenodeId}`
}

const stepDownPath = (parentPath: string, id: string): string => `${parentPath}/BatonStepDown-${id}`
const NO_DATA = new Uint8Array(0)

export interface LeaseOffer {
  readonly leaseMs: number
  /** Identifies the set of JournalNodes whose promised epochs the controller polls. */
  readonly quorum: string
  /** True if the controller marks these polls as lease probes. A stored lease may lack the field. */
  readonly marksProbes: boolean
  /** The text with which the watchdog greets the JournalNodes. A stored lease may lack the field. */
  readonly greeting?: string | undefined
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
  /** True in a renewal if the first lease for this breadcrumb was written in one `multi` with it. */
  readonly isOwnCrumb?: boolean
}

export interface LeaseZnodeOptions {
  readonly runtime: Pick<Runtime, 'clock' | 'network'>
  readonly parentPath: string
  readonly acl: readonly ACL[]
  readonly local: NodeRef
  /** Returns the client of the election's current session, if there is one. */
  readonly client: () => ZooKeeper | undefined
}

const UNKNOWN: LeaseWriteResult = { outcome: 'unknown' }
const TAKING_OVER: LeaseWriteResult = { outcome: 'unknown', stepDownZxid: 0 }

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
    this.#ownPath = leasePath(options.parentPath, options.local.namenodeId)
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
    this.#checkForSuccessor(client, (before, namesOurs) => {
      if (offer === undefined && namesOurs) return send({ kind: 'delete', path, version: -1 })
      // A write during a takeover would hide the record of a step-down.
      if (offer === undefined || before.outcome !== 'confirmed') return done(before)
      const { breadcrumbZxid, isOwnCrumb } = before
      const stored: StoredOffer = { ...offer, crumb: String(breadcrumbZxid), isOwnCrumb }
      send({ kind: 'setData', path, data: encodeJson(stored), version: -1 })
    })
  }

  /**
   * Reads whether another controller is taking over, and whether the breadcrumb names our NameNode
   * as the last active one. After a committed write in the same session, the reads are not stale.
   * Another controller writes the breadcrumb only while it holds the lock. So the lock is read
   * before it, and again after it: a breadcrumb that is newer than our lock is our own.
   */
  #checkForSuccessor(
    client: ZooKeeper,
    done: (result: LeaseWriteResult, namesOurs: boolean) => void,
  ): void {
    const { parentPath, local } = this.#options
    const { namenodeId } = local
    const lockPath = `${parentPath}/${LOCK_NAME}`
    const paths = [lockPath, this.#crumbPath, lockPath, this.#ownPath]
    this.#readRespelt(client, [...paths, stepDownPath(parentPath, namenodeId)], (error, znodes) => {
      if (error !== undefined) return done(failure(error), false)
      const [lock, crumb, lockAfter, lease, stepDown] = znodes
      const names = (znode?: Znode): readonly NodeRef[] => namedIn(znode?.data ?? NO_DATA)
      const isOurs = (znode?: Znode): boolean =>
        names(znode).findIndex(node => isSameAddress(node, local)) === 0
      if (crumb !== undefined && isOurs(crumb)) {
        if (lock !== undefined && !isOurs(lock)) return done(TAKING_OVER, true)
        const breadcrumbZxid = crumb.stat.mzxid
        const offer = decodeOffer(lease?.data ?? undefined)
        const isOwnCrumb =
          (isOurs(lockAfter) && (lockAfter?.stat.mzxid ?? Infinity) < breadcrumbZxid) ||
          lease?.stat.mzxid === breadcrumbZxid ||
          (offer?.crumb === String(breadcrumbZxid) && offer.isOwnCrumb === true)
        return done({ outcome: 'confirmed', breadcrumbZxid, isOwnCrumb }, true)
      }
      const recordZxid = stepDown !== undefined && isOurs(stepDown) ? stepDown.stat.mzxid : 0
      const stepDownZxid = recordZxid > (lease?.stat.mzxid ?? Infinity) ? recordZxid : 0
      const ids = names(crumb).map(node => node.namenodeId)
      const [successorId] = ids
      // Without a breadcrumb, another controller may have taken over and left again.
      if (successorId === undefined || ids.includes(namenodeId)) {
        const namesOtherFirst = ids.indexOf(namenodeId) > 0
        done({ outcome: 'unknown', stepDownZxid, namesOtherFirst }, false)
      } else done({ outcome: 'replaced', successorId, stepDownZxid }, false)
    })
  }

  /** An earlier run or another controller may have written another name for our host. */
  readonly #readRespelt: typeof readAll = (client, paths, done) =>
    readAll(client, paths, (error, znodes) => {
      const { runtime, local } = this.#options
      const all = znodes.map(znode => respellData(runtime, znode?.data ?? NO_DATA, [local]))
      if (all.every(data => data instanceof Uint8Array)) return done(error, znodes)
      void Promise.all(all).then(found => {
        const respelt = found.map((data, at) => znodes[at] && { ...znodes[at], data })
        done(error, respelt)
      })
    })

  /** Nothing waits for the result: without the record, the other controller is only more cautious. */
  recordStepDown(node: NodeRef): void {
    const client = this.#options.client()
    const record = {
      path: stepDownPath(this.#options.parentPath, node.namenodeId),
      data: znodeData(node),
    }
    client?.submit({ ...this.#creation(NO_DATA), ...record }, () => {})
    client?.submit({ kind: 'setData', ...record, version: -1 }, () => {})
  }

  #creation(data: Uint8Array): OperationOf<'create'> {
    const { acl } = this.#options
    return { kind: 'create', path: this.#ownPath, data, acl, mode: CreateMode.persistent }
  }

  /** Reads the lease of another NameNode. Fails if it has none. Undefined means "ask again". */
  read(namenodeId: string): Promise<Result<FoundLease> | undefined> {
    const client = this.#options.client()
    const none = `the controller of ${namenodeId} has offered no lease`
    const paths = [this.#crumbPath, leasePath(this.#options.parentPath, namenodeId)]
    return new Promise(resolve => {
      if (client === undefined) return resolve(undefined)
      readAll(client, paths, (error, [crumb, lease]) => {
        if (error !== undefined && TRANSIENT_ERRORS.has(error.codeName)) return resolve(undefined)
        if (error !== undefined)
          return resolve(fail(`its lease cannot be read (${error.codeName})`))
        const offer = decodeOffer(lease?.data ?? undefined)
        if (lease === undefined || offer === undefined) return resolve(fail(none))
        const zxid = lease.stat.mzxid
        const isValid = offer.crumb === String(crumb?.stat.mzxid) || zxid === crumb?.stat.mzxid
        resolve(
          isValid ? succeed({ offer, zxid }) : fail(`${none} since that NameNode became active`),
        )
      })
    })
  }
}

interface Znode {
  readonly data: Uint8Array | null
  readonly stat: Stat
}

/** Reads znodes in this order. A missing one is undefined, and is no error. */
function readAll(
  client: ZooKeeper,
  paths: readonly string[],
  done: (error: ZooKeeperError | undefined, znodes: readonly (Znode | undefined)[]) => void,
): void {
  const znodes: (Znode | undefined)[] = []
  let firstError: ZooKeeperError | undefined
  for (const path of paths) {
    client.submit({ kind: 'getData', path }, (error, found) => {
      if (error?.codeName !== 'noNode') firstError ??= error
      if (znodes.push(found) === paths.length) done(firstError, znodes)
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
  const cause = `the coordination service refuses access to ${path} (${codeName})`
  const remedy = 'Check the ACL and the quota of that znode and its parent'
  return { outcome: 'refused', problem: { cause, remedy } }
}

/** Returns undefined if the data of a lease znode is empty, or was not written by a controller. */
function decodeOffer(data: Uint8Array | undefined): StoredOffer | undefined {
  const { leaseMs, quorum, crumb, marksProbes, isOwnCrumb, greeting } =
    decodeJson<StoredOffer>(data) ?? {}
  if (typeof leaseMs !== 'number' || !(leaseMs > 0)) return undefined
  if (typeof quorum !== 'string' || typeof crumb !== 'string') return undefined
  return {
    leaseMs,
    quorum,
    crumb,
    marksProbes: marksProbes === true,
    isOwnCrumb: isOwnCrumb === true,
    ...(typeof greeting === 'string' && { greeting }),
  }
}
