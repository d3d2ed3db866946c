/** The types of all operations and their results. */
import type { ACL, ClientInfo, MultiRequestOp, MultiResult, Stat } from '@baton/jute'
import type { CreateMode, CreateModeName } from './create-mode.ts'
import type { Watch } from './watch-manager.ts'
import type { ZooKeeperError } from './zookeeper-error.ts'

/** Options of every call. The call rejects when the signal aborts or the timeout expires. */
export interface CallOptions {
  readonly signal?: AbortSignal | undefined
  readonly timeoutMs?: number | undefined
}

export type Data = Uint8Array | null

/** Data that was read from a znode. It is a `Buffer`, so `toString` accepts an encoding. */
export type ReadData = (Uint8Array & { toString(encoding?: BufferEncoding): string }) | null

/**
 * An operation that the client can send to a server. Its paths are relative to the chroot. A
 * `version` of -1, which is the default, matches any version of the znode.
 */
export type Operation =
  | CreateOperation<'create'>
  | CreateOperation<'create2'>
  | { readonly kind: 'delete'; readonly path: string; readonly version?: number }
  | { readonly kind: 'exists'; readonly path: string; readonly watch?: Watch | undefined }
  | { readonly kind: 'getData'; readonly path: string; readonly watch?: Watch | undefined }
  | { readonly kind: 'getChildren'; readonly path: string; readonly watch?: Watch | undefined }
  | {
      readonly kind: 'setData'
      readonly path: string
      readonly data: Data
      readonly version?: number
    }
  | { readonly kind: 'getACL'; readonly path: string }
  | {
      readonly kind: 'setACL'
      readonly path: string
      readonly acl: readonly ACL[]
      readonly version?: number
    }
  | { readonly kind: 'sync'; readonly path: string }
  | { readonly kind: 'multi'; readonly ops: readonly MultiOp[] }
  | { readonly kind: 'multiRead'; readonly ops: readonly MultiReadOp[] }
  | {
      readonly kind: 'addWatch'
      readonly path: string
      readonly mode: WatchMode
      readonly watch: Watch
    }
  | { readonly kind: 'removeWatches'; readonly path: string; readonly type: WatcherTypeName }
  | { readonly kind: 'getEphemerals'; readonly prefix: string }
  | { readonly kind: 'getAllChildrenNumber'; readonly path: string }
  | { readonly kind: 'whoAmI' }
  | { readonly kind: 'getConfig'; readonly watch?: Watch | undefined }
  | ({ readonly kind: 'reconfig' } & Reconfiguration)

interface CreateOperation<K extends string> extends CreateOptions {
  readonly kind: K
  readonly path: string
  readonly data: Data
}

export interface CreateOptions {
  /** The ACL of the new znode. The default is the client's `defaultAcl`. */
  readonly acl?: readonly ACL[]
  /** A mode or its name, such as `'ephemeral'` or `'EPHEMERAL'`. The default is persistent. */
  readonly mode?: CreateMode | CreateModeName
  /**
   * The znode's time to live, from 1 to 2^40 - 1 ms. It is required for the two TTL modes and is
   * not allowed for other modes.
   */
  readonly ttlMs?: number
}

/**
 * A membership change: either `joining` and `leaving`, or `members` for the whole new membership.
 * Servers are written as in zoo.cfg (`server.4=host:2888:3888;2181`); `leaving` lists their ids.
 */
export interface Reconfiguration {
  readonly joining?: readonly string[]
  readonly leaving?: readonly (number | string)[]
  readonly members?: readonly string[]
  /**
   * If set, the server applies the change only if the current configuration has this version. The
   * default, -1, matches any version.
   */
  readonly fromConfig?: number
}

export type WatchMode = 'persistent' | 'persistentRecursive'
export type WatcherTypeName = 'children' | 'data' | 'any' | 'persistent' | 'persistentRecursive'

/** One operation of a multi: a write, or a `check` of a znode's version. */
export type MultiOp = Extract<MultiRequestOp, { type: 1 | 2 | 5 | 13 | 15 | 19 | 21 }>
export type MultiReadOp = Extract<MultiRequestOp, { type: 4 | 8 }>
export type MultiOpResult = Exclude<MultiResult, { type: -1 | 4 | 8 }>
export type MultiReadResult = Extract<MultiResult, { type: 4 | 8 }> | ZooKeeperError

/** The result type of each operation. */
export interface Results {
  readonly create: string
  readonly create2: { readonly path: string; readonly stat: Stat }
  readonly delete: undefined
  /**
   * The znode's Stat, or undefined if the znode does not exist. A watch that was set on a missing
   * znode fires when the znode is created.
   */
  readonly exists: Stat | undefined
  readonly getData: { readonly data: ReadData; readonly stat: Stat }
  readonly getChildren: { readonly children: readonly string[]; readonly stat: Stat }
  readonly setData: Stat
  readonly getACL: { readonly acl: readonly ACL[]; readonly stat: Stat }
  readonly setACL: Stat
  readonly sync: string
  readonly multi: readonly MultiOpResult[]
  readonly multiRead: readonly MultiReadResult[]
  readonly addWatch: undefined
  readonly removeWatches: undefined
  readonly getEphemerals: readonly string[]
  readonly getAllChildrenNumber: number
  readonly whoAmI: readonly ClientInfo[]
  readonly getConfig: { readonly data: ReadData; readonly stat: Stat }
  readonly reconfig: { readonly data: ReadData; readonly stat: Stat }
}

export type Kind = Operation['kind']
export type OperationOf<K extends Kind> = Extract<Operation, { kind: K }>

/**
 * The callback that receives the error or the result of an operation. It is called exactly once,
 * and never before `submit` has returned.
 */
export type Reply<T> = (error: ZooKeeperError | undefined, value: T | undefined) => void
