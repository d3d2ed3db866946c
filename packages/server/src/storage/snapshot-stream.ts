/**
 * A whole tree on its way to a learner (SNAP; ZooKeeper 3.9 `LearnerHandler`, `Learner`): the body
 * of a snapshot without header and seals, then the string "BenWasHere".
 *
 * Neither side ever holds it in one piece. The sender serializes 256 KiB at most, hands it on, and
 * goes on when the receiver has room and everybody else was served; it is fuzzy as
 * `snapshot-body.ts` says, so the txns after the zxid of its start must be sent behind it.
 */
import { encode, JuteError, ustring, Writer } from '@baton/jute'
import type { Clock } from '@baton/runtime'
import type { DataTree } from '../core/tree/data-tree.ts'
import { PIECE_BYTES, writeBody } from './snapshot-body.ts'
import { SnapshotBodyReader } from './snapshot-body-reader.ts'
import type {
  SnapshotBodyReaderOptions,
  SnapshotBodyResult,
  SnapshotState,
} from './snapshot-body-reader.ts'

const SIGNATURE = 'BenWasHere'
const SIGNATURE_BYTES = encode(ustring, SIGNATURE)
/** Room for the record that goes over the size of a piece, if it is not a large one. */
const PIECE_SLACK_BYTES = 16 * 1024

export interface SnapshotStreamRules {
  /** Between the pieces others are served. */
  readonly clock: Pick<Clock, 'afterTurn'>
  /** Resolves once there is room for more. The bytes are the receiver's own. */
  readonly send: (bytes: Buffer) => Promise<void> | void
}

/**
 * Sends the tree as it is now, or in parts as it will be meanwhile. Everything up to
 * `tree.lastProcessedZxid` as it is at the call is in it. Rejects where `send` does.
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
  /** What came behind the body. */
  #rest: Buffer = Buffer.alloc(0)

  constructor(options: SnapshotBodyReaderOptions = {}) {
    this.#body = new SnapshotBodyReader(options)
  }

  /** Takes the next bytes; they may be reused afterwards. Throws `JuteError` on garbage. */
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
