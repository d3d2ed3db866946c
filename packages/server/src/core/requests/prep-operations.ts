/**
 * One function per write operation, with the checks of ZooKeeper's
 * `PrepRequestProcessor.pRequest2Txn`. The checks run in ZooKeeper's order, because the order
 * decides which of several errors a client sees. Each function returns a txn or an error code, and
 * adds change records only after its last check.
 */
import { CreateMode, ErrorCode, OpCode } from '@baton/jute'
import type {
  ACL,
  CheckVersionRequest,
  CreateRequest,
  CreateSessionTxn,
  CreateTTLRequest,
  DeleteRequest,
  Id,
  MultiRequest,
  PathRequest,
  ReconfigRequest,
  SetACLRequest,
  SetDataRequest,
} from '@baton/jute'
import { changedMembership, hasVersion } from '../membership/reconfiguration.ts'
import type { Ensemble } from '../membership/reconfiguration.ts'
import { fixupAcl } from '../tree/acl.ts'
import { CONFIG_PATH } from '../tree/data-tree.ts'
import { isSystemPath, pathProblem, sequentialPath } from '../tree/path.ts'
import { isValidQuotaWrite } from '../tree/quotas.ts'
import type { AclRoom, AclRules } from '../tree/acl.ts'
import type { Txn } from '../tree/txn.ts'
import { changed } from './outstanding-changes.ts'
import type { ChangeRecord, OutstandingChanges } from './outstanding-changes.ts'
import type { QuotaCheck } from './quota-check.ts'

/** The context of the request that is being prepared. */
export interface PrepContext {
  readonly zxid: number
  readonly sessionId: bigint
  readonly ids: readonly Id[]
  readonly aclRoom: AclRoom
  /** False if the server itself issued the request. */
  readonly fromClient: boolean
}

export interface PrepRules {
  readonly extendedTypes: boolean
  readonly aclRules: AclRules
  readonly reconfigEnabled: boolean
  /** The ensemble that `reconfig` changes. Only a leader has one. */
  readonly ensemble?: Ensemble | undefined
  /** The value of `jute.maxbuffer`. No server accepts a txn of more than twice this size. */
  readonly frameBytesMax: number
}

/**
 * The state against which a write request is validated: the tree as it will be after all proposed
 * txns, and the server's settings.
 */
export interface PrepState {
  readonly changes: OutstandingChanges
  readonly quotas: QuotaCheck
  readonly rules: PrepRules
  /** Returns false for a local session, which may not own ephemeral znodes. */
  isGlobal(sessionId: bigint): boolean
  /** Marks a session as closing, so that its later requests are refused. */
  markClosing(sessionId: bigint): void
  /** Whether the ACL gives the requester at least one of the permissions in `rights`. */
  allows(acl: readonly ACL[], rights: number, context: PrepContext): boolean
  /** Undoes all changes that were recorded for the newest txn. */
  rollback(zxid: number): void
  /** Prepares one operation of a multi. */
  prepareOne(type: number, record: unknown, context: PrepContext): Outcome
}

/** A txn, or the error code with which the write is refused. */
export type Outcome = Txn | number

/** The fields of a row in `operations.ts` that a preparer uses. */
interface Row {
  readonly type: number
  readonly rights: number
}

export type Preparer = (
  prep: PrepState,
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- each row names its own record
  record: any,
  context: PrepContext,
  row: Row,
) => Outcome

type Kind = ChangeRecord['kind']

interface Mode {
  readonly kind: Kind
  readonly sequential: boolean
}

const modes: Readonly<Record<number, Mode>> = {
  [CreateMode.persistent]: { kind: 'persistent', sequential: false },
  [CreateMode.ephemeral]: { kind: 'ephemeral', sequential: false },
  [CreateMode.persistentSequential]: { kind: 'persistent', sequential: true },
  [CreateMode.ephemeralSequential]: { kind: 'ephemeral', sequential: true },
  [CreateMode.container]: { kind: 'container', sequential: false },
  [CreateMode.persistentWithTtl]: { kind: 'ttl', sequential: false },
  [CreateMode.persistentSequentialWithTtl]: { kind: 'ttl', sequential: true },
}

/** Whether a create flag needs a TTL. Returns undefined for an unknown flag. */
export function isTtlFlag(flags: number): boolean | undefined {
  const mode = modes[flags]
  return mode === undefined ? undefined : mode.kind === 'ttl'
}

/** The largest TTL of a znode. It is limited because `ephemeralOwner` stores the TTL in 40 bits. */
const TTL_MS_MAX = 2 ** 40 - 1

/**
 * Returns the parent of a client's path, or undefined if the path has no slash or contains NUL.
 * Unlike `parentPath`, this accepts a path that has not been validated.
 */
function parentOf(path: string): string | undefined {
  const slash = path.lastIndexOf('/')
  return slash < 0 || path.includes('\0') ? undefined : path.slice(0, slash) || '/'
}

/** Increments a znode's version. The result overflows like Java's `int`, so it can become -1. */
function increment(version: number): number {
  return (version + 1) | 0
}

function versionRefused(expected: number, current: number): boolean {
  return expected !== -1 && expected !== current
}

/**
 * Returns an error code if a create request's TTL is not valid for its create mode, and otherwise
 * `ok`. Baton refuses a negative TTL, which ZooKeeper accepts at this stage but later fails to
 * apply.
 */
function modeProblem(prep: PrepState, mode: Mode, type: number, ttl: number): number {
  if (mode.kind !== 'ttl') return type === OpCode.createTTL ? ErrorCode.badArguments : ErrorCode.ok
  if (!prep.rules.extendedTypes) return ErrorCode.unimplemented
  if (type !== OpCode.createTTL || ttl <= 0 || ttl > TTL_MS_MAX) return ErrorCode.badArguments
  return ErrorCode.ok
}

export function create(
  prep: PrepState,
  record: CreateRequest | CreateTTLRequest,
  context: PrepContext,
  { type, rights }: Row,
): Outcome {
  const mode = modes[record.flags]
  if (mode === undefined) return ErrorCode.badArguments
  const ttl = 'ttl' in record ? record.ttl : 0
  const refused = modeProblem(prep, mode, type, ttl)
  if (refused !== ErrorCode.ok) return refused
  const { sessionId } = context
  if (mode.kind === 'ephemeral' && !prep.isGlobal(sessionId)) return ErrorCode.sessionExpired
  const parentName = parentOf(record.path)
  if (parentName === undefined) return ErrorCode.badArguments
  const acl = fixupAcl(record.acl, context.ids, context.aclRoom, prep.rules.aclRules.aclSchemes)
  if (acl === undefined) return ErrorCode.invalidACL
  const parent = prep.changes.get(parentName)
  if (parent === undefined) return ErrorCode.noNode
  if (!prep.allows(parent.acl, rights, context)) return ErrorCode.noAuth
  const path = mode.sequential ? sequentialPath(record.path, parent.cversion) : record.path
  if (pathProblem(path) !== undefined) return ErrorCode.badArguments
  if (prep.changes.get(path) !== undefined) return ErrorCode.nodeExists
  if (parent.kind === 'ephemeral') return ErrorCode.noChildrenForEphemerals
  if (!isValidQuotaWrite(path, record.data)) return ErrorCode.badArguments
  const dataBytes = record.data?.length ?? 0
  if (!prep.quotas.hasRoom(path, 1, dataBytes)) return ErrorCode.quotaExceeded

  const parentCVersion = increment(parent.cversion)
  const kind = nodeKind(mode, type)
  const childCount = parent.childCount + 1
  prep.changes.add(context.zxid, changed(parent, { childCount, cversion: parentCVersion }))
  prep.changes.add(context.zxid, {
    path,
    exists: true,
    version: 0,
    cversion: 0,
    aversion: 0,
    kind,
    owner: kind === 'ephemeral' ? sessionId : 0n,
    childCount: 0,
    dataBytes,
    acl,
  })
  prep.quotas.plan(context.zxid, path, 1, dataBytes)
  const { data } = record
  if (type === OpCode.createContainer) return { type, body: { path, data, acl, parentCVersion } }
  if (type === OpCode.createTTL) return { type, body: { path, data, acl, parentCVersion, ttl } }
  const body = { path, data, acl, ephemeral: mode.kind === 'ephemeral', parentCVersion }
  return { type: type === OpCode.create ? type : OpCode.create2, body }
}

/**
 * Returns the kind of the znode that a create request makes. The opcode decides for container and
 * TTL znodes. Otherwise the create mode chooses between ephemeral and persistent.
 */
function nodeKind(mode: Mode, type: number): Kind {
  if (type === OpCode.createContainer) return 'container'
  if (type === OpCode.createTTL) return 'ttl'
  return mode.kind === 'ephemeral' ? 'ephemeral' : 'persistent'
}

function removeNode(prep: PrepState, context: PrepContext, node: ChangeRecord): void {
  const parentName = parentOf(node.path)
  const parent = parentName === undefined ? undefined : prep.changes.get(parentName)
  if (parent !== undefined) {
    prep.changes.add(context.zxid, changed(parent, { childCount: parent.childCount - 1 }))
  }
  prep.changes.add(context.zxid, changed(node, { exists: false }))
  prep.quotas.plan(context.zxid, node.path, -1, -node.dataBytes)
}

export function remove(
  prep: PrepState,
  record: DeleteRequest,
  context: PrepContext,
  { rights }: Row,
): Outcome {
  const parentName = parentOf(record.path)
  if (parentName === undefined || isSystemPath(record.path)) return ErrorCode.badArguments
  const parent = prep.changes.get(parentName)
  if (parent === undefined) return ErrorCode.noNode
  if (!prep.allows(parent.acl, rights, context)) return ErrorCode.noAuth
  const node = prep.changes.get(record.path)
  if (node === undefined) return ErrorCode.noNode
  if (versionRefused(record.version, node.version)) return ErrorCode.badVersion
  if (node.childCount > 0) return ErrorCode.notEmpty
  removeNode(prep, context, node)
  return { type: OpCode.delete, body: { path: record.path } }
}

/**
 * Prepares deleteContainer. It is meant for the server's `ContainerManager`, but an older follower
 * forwards it for a client too. That client needs the same permission as for delete.
 */
export function removeContainer(
  prep: PrepState,
  record: PathRequest,
  context: PrepContext,
  { rights }: Row,
): Outcome {
  const parentName = parentOf(record.path)
  if (parentName === undefined || isSystemPath(record.path)) return ErrorCode.badArguments
  const node = prep.changes.get(record.path)
  if (node === undefined) return ErrorCode.noNode
  const parent = prep.changes.get(parentName)
  if (parent !== undefined && !prep.allows(parent.acl, rights, context)) {
    return ErrorCode.noAuth
  }
  if (node.childCount > 0) return ErrorCode.notEmpty
  if (node.kind === 'ephemeral') return ErrorCode.badVersion
  // Since the server chose this container, a pending txn may have put a persistent znode in its
  // place. ZooKeeper would delete that znode.
  if (node.kind === 'persistent' && context.sessionId === 0n) return ErrorCode.badVersion
  removeNode(prep, context, node)
  return { type: OpCode.deleteContainer, body: { path: record.path } }
}

export function setData(
  prep: PrepState,
  record: SetDataRequest,
  context: PrepContext,
  { rights }: Row,
): Outcome {
  if (pathProblem(record.path) !== undefined) return ErrorCode.badArguments
  const node = prep.changes.get(record.path)
  if (node === undefined) return ErrorCode.noNode
  if (!prep.allows(node.acl, rights, context)) return ErrorCode.noAuth
  if (!isValidQuotaWrite(record.path, record.data)) return ErrorCode.badArguments
  const dataBytes = record.data?.length ?? 0
  const grown = dataBytes - node.dataBytes
  if (!prep.quotas.hasRoom(record.path, 0, grown)) return ErrorCode.quotaExceeded
  if (versionRefused(record.version, node.version)) return ErrorCode.badVersion
  const version = increment(node.version)
  prep.changes.add(context.zxid, changed(node, { version, dataBytes }))
  prep.quotas.plan(context.zxid, record.path, 0, grown)
  return { type: OpCode.setData, body: { path: record.path, data: record.data, version } }
}

export function setAcl(
  prep: PrepState,
  record: SetACLRequest,
  context: PrepContext,
  { rights }: Row,
): Outcome {
  if (pathProblem(record.path) !== undefined) return ErrorCode.badArguments
  const acl = fixupAcl(record.acl, context.ids, context.aclRoom, prep.rules.aclRules.aclSchemes)
  if (acl === undefined) return ErrorCode.invalidACL
  const node = prep.changes.get(record.path)
  if (node === undefined) return ErrorCode.noNode
  if (!prep.allows(node.acl, rights, context)) return ErrorCode.noAuth
  if (versionRefused(record.version, node.aversion)) return ErrorCode.badVersion
  const version = increment(node.aversion)
  prep.changes.add(context.zxid, changed(node, { aversion: version, acl }))
  return { type: OpCode.setACL, body: { path: record.path, acl, version } }
}

export function check(
  prep: PrepState,
  record: CheckVersionRequest,
  context: PrepContext,
  { rights }: Row,
): Outcome {
  if (pathProblem(record.path) !== undefined) return ErrorCode.badArguments
  const node = prep.changes.get(record.path)
  if (node === undefined) return ErrorCode.noNode
  if (!prep.allows(node.acl, rights, context)) return ErrorCode.noAuth
  if (versionRefused(record.version, node.version)) return ErrorCode.badVersion
  return {
    type: OpCode.check,
    body: { path: record.path, version: increment(node.version) },
  }
}

const PATH_HEAD_BYTES = 4

/** Prepares one txn that closes the session and deletes all its ephemeral znodes. */
export function closeSession(prep: PrepState, _record: undefined, context: PrepContext): Outcome {
  prep.markClosing(context.sessionId)
  const paths2Delete = prep.changes.ephemerals(context.sessionId)
  for (const path of paths2Delete) {
    const node = prep.changes.get(path)
    if (node !== undefined) removeNode(prep, context, node)
  }
  const named = whatFits(paths2Delete, prep.rules.frameBytesMax)
  return { type: OpCode.closeSession, body: { paths2Delete: named } }
}

/**
 * Returns as many paths as fit into a closeSession txn. When a server applies the txn, it also
 * deletes the session's ephemeral znodes that are not listed.
 */
function whatFits(paths: readonly string[], bytesMax: number): readonly string[] {
  let bytes = 0
  const end = paths.findIndex(
    path => (bytes += PATH_HEAD_BYTES + Buffer.byteLength(path)) > bytesMax,
  )
  return end < 0 ? paths : paths.slice(0, end)
}

export function reconfig(
  prep: PrepState,
  record: ReconfigRequest,
  context: PrepContext,
  { rights }: Row,
): Outcome {
  const { ensemble, reconfigEnabled } = prep.rules
  if (!reconfigEnabled) return ErrorCode.reconfigDisabled
  // A standalone server has no quorum configuration to change.
  if (ensemble === undefined) return ErrorCode.unimplemented
  if (ensemble.isChanging()) return ErrorCode.reconfigInProgress
  const { curConfigId } = record
  if (curConfigId !== -1 && !hasVersion(ensemble.membership(), curConfigId))
    return ErrorCode.badVersion
  const asked = {
    joining: record.joiningServers?.toString(),
    leaving: record.leavingServers?.toString(),
    members: record.newMembers?.toString(),
  }
  const { standaloneEnabled, multiAddressEnabled } = ensemble.rules
  const rules = { version: context.zxid, standaloneEnabled, multiAddressEnabled }
  const result = changedMembership(ensemble.membership(), asked, rules)
  if (!result.ok) return ErrorCode.badArguments
  const { membership } = result
  if (!ensemble.isInSync(membership)) return ErrorCode.newConfigNoQuorum
  const node = prep.changes.get(CONFIG_PATH)
  if (node === undefined) return ErrorCode.noNode
  if (!prep.allows(node.acl, rights, context)) return ErrorCode.noAuth
  const data = Buffer.from(membership.text)
  prep.changes.add(context.zxid, changed(node, { version: -1, dataBytes: data.length }))
  return { type: OpCode.reconfig, body: { path: CONFIG_PATH, data, version: -1 } }
}

/**
 * Prepares a createSession txn. No check is needed, because the caller has already added the
 * session to the session tracker.
 */
export function createSession(_prep: PrepState, record: CreateSessionTxn): Outcome {
  return { type: OpCode.createSession, body: record }
}

/** Whether a write creates an ephemeral znode (ZooKeeper 3.9 `checkUpgradeSession`). */
export function makesEphemeral(type: number, record: unknown): boolean {
  if (type === OpCode.multi) {
    const parts = (record as MultiRequest | undefined) ?? []
    return parts.some(part => makesEphemeral(part.type, part.body))
  }
  if (type !== OpCode.create && type !== OpCode.create2) return false
  return modes[(record as CreateRequest).flags]?.kind === 'ephemeral'
}
