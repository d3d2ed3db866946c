/**
 * Ties a write to the session of the lock under which the program makes it. The servers refuse the
 * writes of an ended session, and the client never carries a request over to a new one. So the
 * client only has to refuse the writes that are made after the lock's session has ended.
 */
import { ErrorCode } from '@baton/jute'
import { pathOf } from './core/operation-table.ts'
import type { Kind, Operation } from './core/operation.ts'
import { isCode, ZooKeeperError } from './core/zookeeper-error.ts'

export interface CallerLock {
  readonly sessionId: bigint
  /** True if the lock may have been lost. */
  readonly isInDoubt: boolean
  /** Returns the `cause` for the error of a write. */
  lossError(): Error
}

const WRITES: ReadonlySet<Kind> = new Set([
  'create',
  'create2',
  'delete',
  'setData',
  'setACL',
  'multi',
  'reconfig',
])

export function isWrite({ kind }: Operation): boolean {
  return WRITES.has(kind)
}

export function refusedWrite(operation: Operation, lock: CallerLock): ZooKeeperError {
  return new ZooKeeperError(ErrorCode.sessionExpired, {
    operation: operation.kind,
    path: pathOf(operation),
    detail: 'it was not sent, because its lock was lost with the session. Get the lock again',
    cause: lock.lossError(),
  })
}

/** Names the lock as the cause if it was lost while the write waited for a server. */
export function blameLoss(error: ZooKeeperError, lock: CallerLock | undefined): ZooKeeperError {
  if (lock === undefined) return error
  const isLost =
    isCode(error, 'sessionExpired') || (isCode(error, 'connectionLoss') && lock.isInDoubt)
  if (isLost) error.cause ??= lock.lossError()
  return error
}
