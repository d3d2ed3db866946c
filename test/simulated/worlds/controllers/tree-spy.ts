import { decodeActiveNodeInfo, ProtocolError } from '@baton/hadoop'
import { OpCode } from '@baton/jute'
import { FinalRequestProcessor } from '../../../../packages/server/src/core/requests/final-request-processor.ts'
import { PARENT } from './cluster-conf.ts'

/*
 * Observes every txn as the coordination server applies it, and reports the lock znode and the
 * breadcrumb znode before and after the txn. A restarted server may replay txns from its log that
 * it had not applied before the crash. Their changes are reported before the server answers its
 * first request.
 */
const LOCK = `${PARENT}/ActiveStandbyElectorLock`
const CRUMB = `${PARENT}/ActiveBreadCrumb`
const NOTHING = { lock: undefined, crumb: undefined }

let listener
let installed = false
/** The tree of the server that has run last. */
let latestTree
let seen = NOTHING
/**
 * A key for the versions of the lock znode and the breadcrumb znode in `seen`. If the current key
 * differs, one of the two znodes has changed.
 */
let seenKey = ''

/**
 * Calls `run` with the changes of the lock and the breadcrumb. There can be only one listener at a
 * time. Call the returned function to stop.
 */
export function spyOnTree(run) {
  install()
  listener = run
  seen = NOTHING
  seenKey = ''
  latestTree = undefined
  return () => {
    if (listener === run) listener = undefined
  }
}

/** True if the breadcrumb, as it is now, has a lease of the controller of NameNode `id`. */
export function hasValidLease(id) {
  const crumb = latestTree?.get(CRUMB)
  const lease = latestTree?.get(`${PARENT}/BatonLease-${id}`)
  if (crumb === undefined || !lease?.data?.length) return false
  if (lease.mzxid === crumb.mzxid) return true
  return JSON.parse(Buffer.from(lease.data).toString()).crumb === String(crumb.mzxid)
}

/** Returns the NameNodes that the coordination service has as paused for blocks from the future. */
export function pausedInTree() {
  const data = latestTree.get(`${PARENT}/BatonPauses`)?.data
  const { pauses = [] } = data ? JSON.parse(Buffer.from(data).toString()) : {}
  return pauses.filter(one => one.hasFutureBlocks && one.untilMs > 0).map(one => one.namenodeId)
}

/** Returns the sessions that the server will tell when the lock is free. */
export function lockWatchers() {
  const watches = [...latestTree.dataWatches.entries()]
  return watches.filter(([path]) => path === LOCK).map(([, { sessionId }]) => sessionId)
}

function install() {
  if (installed) return
  installed = true
  const prototype = FinalRequestProcessor.prototype
  const { apply, answer } = prototype
  prototype.answer = function (...request) {
    lookForRecovered(this.tree)
    answer.apply(this, request)
  }
  prototype.apply = function (header, ...rest) {
    lookForRecovered(this.tree)
    apply.call(this, header, ...rest)
    const before = seen
    refresh(this.tree)
    const closesSession = header.type === OpCode.closeSession
    listener?.({ session: header.clientId, before, after: seen, closesSession })
  }
}

/**
 * Reports the changes of the lock and the breadcrumb that a restarted server has replayed from its
 * log. The session of a replayed txn is unknown, so it is assumed to be the owner of the lock.
 */
function lookForRecovered(tree) {
  const before = seen
  if (!refresh(tree)) return
  const session = before.lock?.owner ?? 0n
  listener?.({ session, before, after: seen, closesSession: false })
}

/** Reads the lock and the breadcrumb, and returns whether they have changed since the last call. */
function refresh(tree) {
  latestTree = tree
  const lock = tree.get(LOCK)
  const crumb = tree.get(CRUMB)
  const key = `${lock?.czxid} ${crumb?.czxid} ${crumb?.mzxid}`
  if (key === seenKey) return false
  seenKey = key
  seen = {
    lock: lock && { owner: lock.ephemeralOwner, names: namesIn(lock.data) },
    crumb: crumb && namesIn(crumb.data),
  }
  return true
}

/**
 * Returns the NameNode ids in the data of the lock or the breadcrumb: `nn2`, or `nn2+nn1` if both
 * may be active.
 */
function namesIn(data) {
  try {
    const { namenodeId, unfenced = [] } = decodeActiveNodeInfo(data ?? new Uint8Array(0))
    return [namenodeId, ...unfenced.map(other => other.namenodeId)].join('+')
  } catch (error) {
    if (error instanceof ProtocolError) return `bytes ${Buffer.from(data ?? []).toString('hex')}`
    throw error
  }
}

/** Returns the mark that the coordination service has, with the version of its znode. */
export function markInTree() {
  const node = latestTree?.get(`${PARENT}/BatonMark`)
  return node && { ...JSON.parse(Buffer.from(node.data).toString()), mzxid: node.mzxid }
}
