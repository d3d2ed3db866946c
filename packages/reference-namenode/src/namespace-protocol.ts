/** The RPC protocol with which clients read and write the reference NameNode's namespace. */
import { defineJsonMethod, defineMethod, emptyShape, javaShape } from '@baton/hadoop'
import {
  AppendRequestSchema,
  AppendResponseSchema,
  LsRequestSchema,
  LsResponseSchema,
  MkdirRequestSchema,
  MkdirResponseSchema,
  ReadRequestSchema,
  ReadResponseSchema,
  SetSafeModeRequestSchema,
  SetSafeModeResponseSchema,
} from './gen/namespace_pb.ts'
import type { ListedEntry } from './core/namespace.ts'

export interface PathRequest {
  /** An absolute path, starting with `/`. */
  readonly path: string
}

export interface AppendRequest extends PathRequest {
  /** One line of text, which is stored unchanged. */
  readonly entry: string
}

export interface ReadRequest extends PathRequest {
  readonly from: number
  readonly countMax: number
}

export interface ReadResponse {
  /** The total number of entries in the file. */
  readonly entryCount: number
  readonly entries: readonly string[]
}

const NAME = 'org.baton.reference.NamespaceProtocol'

/**
 * The response to `mkdir`. It confirms that a majority of the JournalNodes has stored all edits up
 * to `txid`.
 */
export interface MkdirResponse {
  readonly txid: number
}

export interface AppendResponse extends MkdirResponse {
  /** The number of entries in the file, including the new entry. */
  readonly entryCount: number
}

/**
 * The RPC methods with which clients read and write the namespace of the reference NameNode. This
 * protocol is Baton's own and does not exist in Hadoop.
 */
export const NamespaceProtocol = {
  name: NAME,
  /** Creates a directory and its missing parents. It succeeds if the directory already exists. */
  mkdir: defineMethod(
    NAME,
    'mkdir',
    javaShape<PathRequest>(MkdirRequestSchema),
    javaShape<MkdirResponse>(MkdirResponseSchema),
  ),
  /** Appends one entry to a file, creating the file if needed. Its directory must exist. */
  append: defineMethod(
    NAME,
    'append',
    javaShape<AppendRequest>(AppendRequestSchema),
    javaShape<AppendResponse>(AppendResponseSchema),
  ),
  ls: defineMethod(
    NAME,
    'ls',
    javaShape<PathRequest>(LsRequestSchema),
    javaShape<{ readonly entries: readonly ListedEntry[] }>(LsResponseSchema),
  ),
  read: defineMethod(
    NAME,
    'read',
    javaShape<ReadRequest>(ReadRequestSchema),
    javaShape<ReadResponse>(ReadResponseSchema),
  ),
  /** Reports that the DataNode `name` is alive. It stands in for Hadoop's DatanodeProtocol. */
  sendHeartbeat: defineJsonMethod<{ readonly name: string }, object>(NAME, 'sendHeartbeat'),
  setSafeMode: defineMethod(
    NAME,
    'setSafeMode',
    javaShape<{ readonly on: boolean }>(SetSafeModeRequestSchema),
    emptyShape(SetSafeModeResponseSchema),
  ),
  /** Ends the segment of the edit log and begins a new one, like `hdfs dfsadmin -rollEdits`. */
  rollEdits: defineMethod(
    NAME,
    'rollEdits',
    emptyShape(SetSafeModeResponseSchema),
    emptyShape(SetSafeModeResponseSchema),
  ),
} as const
