/**
 * The snapshot stream that a leader sends to a learner (SNAP; ZooKeeper 3.9 `LearnerHandler`,
 * `Learner`). It is a snapshot body without header and checksums, followed by the string
 * "BenWasHere".
 *
 * Neither side holds the whole stream in memory. The sender serializes at most 256 KiB at a time,
 * waits until the receiver has room, and lets other work run. The stream is fuzzy
 * (`snapshot-body.ts`), so all txns after its starting zxid must be sent after it.
 */
import { encode, JuteError, ustring, Writer } from '@baton/jute'
import type { Clock } from '@baton/runtime'
import type { DataTree } from '../../core/tree/data-tree.ts'
import { PIECE_BYTES, writeBody } from './snapshot-body.ts'
import { SnapshotBodyReader } from './snapshot-body-reader.ts'
import type {
  SnapshotBodyReaderOptions,
  SnapshotBodyResult,
  SnapshotState,
} from './snapshot-body-reader.ts'

const SIGNATURE = 'BenWasHere'
const SIGNATURE_BYTES = encode(ustring, SIGNATURE)
/**
 * Extra buffer space beyond the chunk size. The last record of a chunk usually ends beyond that
 * size, and fits into this space unless the record is large.
 */
const PIECE_SLACK_BYTES = 16 * 1024

export interface SnapshotStreamRules {
  /** Used to let other work run between chunks. */
  readonly clock: Pick<Clock, 'afterTurn'>
  /**
   * Sends a chunk, and resolves when the connection can take more. The callback may keep the
   * buffer, because the caller does not reuse it.
   */
  readonly send: (bytes: Buffer) => Promise<void> | void
}

/**
 * Sends a fuzzy snapshot of the tree. It contains all txns up to the value that
 * `tree.lastProcessedZxid` has at the call, and perhaps parts of later ones. Rejects if `send`
 * does.
 */
export async function writeSnapshotStream(
  tree: DataTree,
  sessions: ReadonlyMap<bigint, number>,
  { clock, send }: SnapshotStreamRules,
): Promise<{ readonly bytes: number; readonly nodeCount: number }> {
  const writer = new Writer(PIECE_BYTES + PIECE_SLACK_BYTES)
  let bytes = 0
  const flush = async (): Promise<void> => {
    const end = writer.offset
    for (let at = 0; at < end; at += PIECE_BYTES) {
      await send(Buffer.from(writer.buffer.subarray(at, Math.min(end, at + PIECE_BYTES))))
      await new Promise<void>(resolve => clock.afterTurn(resolve))
    }
    bytes += end
    writer.offset = 0
  }
  const body = writeBody(writer, tree, sessions)
  let step = body.next()
  for (; step.done !== true; step = body.next()) await flush()
  writer.raw(SIGNATURE_BYTES)
  await flush()
  return { bytes, nodeCount: step.value }
}

export class SnapshotStreamReader {
  readonly #body: SnapshotBodyReader
  #state: SnapshotState | undefined
  /** The bytes that followed the body. */
  #rest: Buffer = Buffer.alloc(0)

  constructor(options: SnapshotBodyReaderOptions = {}) {
    this.#body = new SnapshotBodyReader(options)
  }

  /**
   * Parses the next bytes of the snapshot stream. The caller may reuse the buffer afterwards.
   * Throws `JuteError` if the bytes are malformed.
   */
  push(bytes: Uint8Array): SnapshotBodyResult {
    if (this.#state === undefined) {
      const result = this.#body.push(bytes)
      if (!result.done) return result
      this.#state = result
      this.#rest = result.rest
    } else this.#rest = Buffer.concat([this.#rest, bytes])
    if (this.#rest.length < SIGNATURE_BYTES.length) return { done: false }
    const rest = this.#rest.subarray(SIGNATURE_BYTES.length)
    if (!this.#rest.subarray(0, SIGNATURE_BYTES.length).equals(SIGNATURE_BYTES)) {
      throw new JuteError(`snapshot: it does not end with ${SIGNATURE}`)
    }
    return { done: true, tree: this.#state.tree, sessions: this.#state.sessions, rest }
  }
}
