/** Translates the elector's operations on the lock and the breadcrumb into requests, and back. */
import { CreateMode } from '@baton/client'
import type { ACL, OperationOf, Stat, WatchedEvent, ZooKeeper, ZooKeeperError } from '@baton/client'
import { unreachable } from '@baton/runtime'
import type { ZkOperation, ZkResult } from '../core/inputs-and-effects.ts'
import { CRUMB_NAME, LOCK_NAME } from './election-znodes.ts'

const BELOW_PARENT = { parent: '', lock: `/${LOCK_NAME}`, crumb: `/${CRUMB_NAME}` }

type Request = OperationOf<ZkOperation['op']>
type Reply = (result: ZkResult) => void

/** Returns the request for an operation. `onChange` is used if the operation sets a watch. */
export function requestFor(
  operation: ZkOperation,
  { parentPath, acl }: { readonly parentPath: string; readonly acl: readonly ACL[] },
  onChange: (event: WatchedEvent) => void,
): Request {
  const path = parentPath + BELOW_PARENT[operation.path]
  switch (operation.op) {
    case 'exists':
      return { kind: 'exists', path, watch: operation.watch ? onChange : undefined }
    case 'getData':
    case 'sync':
      return { kind: operation.op, path }
    case 'create': {
      const mode = operation.path === 'lock' ? CreateMode.ephemeral : CreateMode.persistent
      return { kind: 'create', path, data: operation.data, acl, mode }
    }
    case 'setData':
      return { kind: 'setData', path, data: operation.data, version: operation.version }
    case 'delete':
      return { kind: 'delete', path, version: operation.version }
    default:
      return unreachable(operation)
  }
}

/** Sends a request. The result includes the znode's `mzxid`, except for the creation of the lock. */
export function submitTo(client: ZooKeeper, request: Request, reply: Reply): void {
  if (request.kind === 'create' && request.mode === CreateMode.persistent) {
    // `create` returns no stat, and ZooKeeper 3.4 lacks `create2`.
    let created: ZkResult = { ok: true }
    client.submit(request, error => (created = error ? failed(error) : created))
    return client.submit({ kind: 'exists', path: request.path, watch: undefined }, (_error, stat) =>
      reply(created.ok && stat !== undefined ? { ok: true, zxid: stat.czxid } : created),
    )
  }
  client.submit(request, (error, value) => {
    if (error !== undefined) return reply(failed(error))
    const isAbsent = request.kind === 'exists' && value === undefined
    reply(isAbsent ? { ok: false, error: 'noNode' } : succeeded(value))
  })
}

function failed({ codeName }: ZooKeeperError): ZkResult {
  return { ok: false, error: codeName }
}

function succeeded(value: unknown): ZkResult {
  if (typeof value !== 'object' || value === null) return { ok: true }
  const { data, stat = value as Stat } = value as { data?: Uint8Array | null; stat?: Stat }
  const { version, mzxid: zxid, ephemeralOwner: owner, cversion: childVersion } = stat
  return { ok: true, ...(data && { data }), version, zxid, owner, childVersion }
}
