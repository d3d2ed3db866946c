/**
 * Reads a snapshot body (`snapshot-body.ts`) incrementally, from a file or from a leader. It
 * accepts chunks of any size and buffers only the incomplete record, so a snapshot can be of any
 * size.
 */
import { JuteError, Reader } from '@baton/jute'
import { assert, unreachable } from '@baton/runtime'
import { DataTree } from '../../core/tree/data-tree.ts'
import type { DataTreeOptions } from '../../core/tree/data-tree.ts'
import { AclList, END_PATH } from './snapshot-body.ts'

/**
 * A decoded snapshot. The caller must set the tree's zxid, from the SNAP packet or the file name.
 */
export interface SnapshotState {
  readonly tree: DataTree
  /** The timeout in ms of each session, by session id. */
  readonly sessions: Map<bigint, number>
}

/**
 * The result of passing bytes to the reader. Once the snapshot is complete, `done` is true and
 * `rest` holds the bytes that followed the snapshot's body.
 */
export type SnapshotBodyResult =
  | { readonly done: false }
  | ({ readonly done: true; readonly rest: Buffer } & SnapshotState)

export interface SnapshotBodyReaderOptions extends DataTreeOptions {
  /** The maximum size of one session, ACL list or znode. The default is 64 MiB. */
  readonly recordBytesMax?: number
  /** Receives the raw bytes of the body as they are parsed. They are valid only during the call. */
  readonly onBody?: (bytes: Uint8Array) => void
}

const RECORD_BYTES_MAX = 64 * 1024 * 1024
const SESSION_BYTES = 12
const STAT_BYTES = 60
const ACL_ID_BYTES = 8
const ACL_ENTRY_BYTES_MIN = 12
const INT_BYTES = 4
const NOT_DONE: SnapshotBodyResult = { done: false }

type Part = 'sessionCount' | 'session' | 'aclCount' | 'acl' | 'node' | 'done'

export class SnapshotBodyReader {
  readonly #tree: DataTree
  readonly #sessions = new Map<bigint, number>()
  readonly #recordBytesMax: number
  readonly #onBody: ((bytes: Uint8Array) => void) | undefined
  readonly #rest = new Remainder()
  #part: Part = 'sessionCount'
  #left = 0

  constructor(options: SnapshotBodyReaderOptions = {}) {
    this.#recordBytesMax = options.recordBytesMax ?? RECORD_BYTES_MAX
    this.#onBody = options.onBody
    this.#tree = new DataTree(options)
    this.#tree.clear()
  }

  /**
   * Parses the next bytes of the snapshot. The caller may reuse the buffer afterwards. Throws
   * `JuteError` if the bytes are malformed.
   */
  push(bytes: Uint8Array): SnapshotBodyResult {
    assert(this.#part !== 'done', 'bytes must not be pushed after the end of the snapshot')
    const reader = new Reader(this.#rest.join(bytes))
    while (this.#readOne(reader));
    this.#onBody?.(reader.buffer.subarray(0, reader.offset))
    if (this.#isDone()) return this.#finish(reader)
    if (reader.remaining > this.#recordBytesMax) {
      throw new JuteError(`snapshot: a record of more than ${this.#recordBytesMax} bytes`)
    }
    this.#rest.keep(reader.offset)
    return NOT_DONE
  }

  #isDone(): boolean {
    return this.#part === 'done'
  }

  #finish(reader: Reader): SnapshotBodyResult {
    this.#tree.aclCache.purgeUnused()
    const rest = Buffer.from(reader.buffer.subarray(reader.offset, reader.end))
    return { done: true, tree: this.#tree, sessions: this.#sessions, rest }
  }

  /** Reads one record. Returns false if it has not arrived completely. */
  #readOne(reader: Reader): boolean {
    switch (this.#part) {
      case 'sessionCount':
        return this.#readCount(reader, 'session')
      case 'session':
        return this.#readSession(reader)
      case 'aclCount':
        return this.#readCount(reader, 'acl')
      case 'acl':
        return this.#readAcl(reader)
      case 'node':
        return this.#readNode(reader)
      case 'done':
        return false
      default:
        return unreachable(this.#part)
    }
  }

  #readCount(reader: Reader, next: 'session' | 'acl'): boolean {
    if (reader.remaining < INT_BYTES) return false
    const count = reader.int()
    if (count < 0) throw new JuteError(`snapshot: ${next} count ${count}`)
    this.#left = count
    this.#part = next
    return true
  }

  #readSession(reader: Reader): boolean {
    if (this.#left === 0) {
      this.#part = 'aclCount'
      return true
    }
    if (reader.remaining < SESSION_BYTES) return false
    this.#left--
    const id = reader.long64()
    this.#sessions.set(id, reader.int())
    return true
  }

  #readAcl(reader: Reader): boolean {
    if (this.#left === 0) {
      this.#part = 'node'
      return true
    }
    if (!this.#holdsAcl(reader)) return false
    this.#left--
    const id = reader.long()
    this.#tree.aclCache.restore(id, AclList.read(reader) ?? [])
    return true
  }

  /**
   * Returns true if the next row of the snapshot's ACL table has arrived completely. A row is a
   * number and a list of {perms, scheme, id}.
   */
  #holdsAcl(reader: Reader): boolean {
    let at = reader.offset + ACL_ID_BYTES
    if (at + INT_BYTES > reader.end) return false
    const count = reader.view.getInt32(at)
    at += INT_BYTES
    // Without this, a damaged count would make each new chunk scan all earlier ones again.
    if (at + count * ACL_ENTRY_BYTES_MIN > reader.end) return false
    for (let i = 0; i < count; i++) {
      at += INT_BYTES
      for (let part = 0; part < 2; part++) {
        const length = this.#lengthAt(reader, at)
        if (length === undefined) return false
        at += INT_BYTES + length
      }
    }
    return at <= reader.end
  }

  #readNode(reader: Reader): boolean {
    const pathLength = this.#lengthAt(reader, reader.offset)
    if (pathLength === undefined) return false
    const dataAt = reader.offset + INT_BYTES + pathLength
    if (this.#isEndPath(reader, pathLength)) return this.#endNodes(reader)
    const dataLength = this.#lengthAt(reader, dataAt)
    if (dataLength === undefined) return false
    if (dataAt + INT_BYTES + dataLength + ACL_ID_BYTES + STAT_BYTES > reader.end) return false
    const at = reader.offset
    if (reader.view.getInt32(at) < 0) throw new JuteError('snapshot: a node without a path')
    if (this.#tree.restore(reader)) return true
    const path = reader.buffer.toString('utf8', at + INT_BYTES, dataAt)
    throw new JuteError(`snapshot: ${JSON.stringify(path)} appears twice or has no parent`)
  }

  #isEndPath(reader: Reader, pathLength: number): boolean {
    const at = reader.offset + INT_BYTES
    return pathLength === END_PATH.length && reader.buffer[at] === END_PATH.charCodeAt(0)
  }

  #endNodes(reader: Reader): boolean {
    if (reader.remaining < INT_BYTES + END_PATH.length) return false
    reader.string()
    if (this.#tree.get('') === undefined) throw new JuteError('snapshot: no root')
    this.#part = 'done'
    return true
  }

  /** Returns the length prefix at `at` (0 for null), or undefined if it has not arrived yet. */
  #lengthAt(reader: Reader, at: number): number | undefined {
    if (at + INT_BYTES > reader.end) return undefined
    const length = reader.view.getInt32(at)
    if (length < -1 || length > this.#recordBytesMax) {
      throw new JuteError(`snapshot: a length of ${length} bytes`)
    }
    return Math.max(0, length)
  }
}

/** Holds the bytes of an incomplete record, in a buffer that grows by doubling. */
class Remainder {
  #bytes = Buffer.alloc(0)
  #length = 0
  #joined: Buffer = this.#bytes

  /** Returns the saved bytes of the incomplete record, followed by the new bytes `more`. */
  join(more: Uint8Array): Buffer {
    if (this.#length === 0) {
      this.#joined = Buffer.from(more.buffer, more.byteOffset, more.byteLength)
      return this.#joined
    }
    const needed = this.#length + more.length
    if (needed > this.#bytes.length) {
      const larger = Buffer.allocUnsafe(Math.max(needed, this.#bytes.length * 2))
      this.#bytes.copy(larger, 0, 0, this.#length)
      this.#bytes = larger
    }
    this.#bytes.set(more, this.#length)
    this.#joined = this.#bytes.subarray(0, needed)
    return this.#joined
  }

  /** Saves the unparsed end of the buffer that `join` last returned, starting at offset `from`. */
  keep(from: number): void {
    const kept = this.#joined.length - from
    if (kept > this.#bytes.length) this.#bytes = Buffer.allocUnsafe(kept)
    // Source and target may overlap, which `copy` allows.
    this.#joined.copy(this.#bytes, 0, from)
    this.#length = kept
  }
}
