/**
 * Receives the leader's snapshot on a learner (SNAP; the reading half of ZooKeeper 3.9
 * `Learner.syncWithLeader`). Each chunk is decoded into znodes and written to a temporary file as
 * it arrives, so little work is left after the last chunk. If the disk is slower, reading is
 * paused.
 */
import type { DataTreeOptions } from '../core/tree/data-tree.ts'
import type { LearnerCnxn } from './learner-cnxn.ts'
import type { SnapshotState } from '../storage/snapshots/snapshot-body-reader.ts'
import { SnapshotStreamReader } from '../storage/snapshots/snapshot-stream.ts'
import type { SnapshotWriter } from '../storage/snapshots/snapshot-writer.ts'

export interface SnapshotReceiverOptions {
  /** The options for the new tree. */
  readonly tree: Required<DataTreeOptions>
  /** Called for each chunk that arrives. */
  readonly onPiece: () => void
}

export class SnapshotReceiver {
  readonly #cnxn: LearnerCnxn
  readonly #options: SnapshotReceiverOptions
  readonly #abandoned: Promise<undefined>
  #reading = false
  /**
   * A promise that is set while the snapshot arrives faster than the disk can write it. It resolves
   * when the disk can take more data.
   */
  #room: Promise<void> | undefined
  #abandon: () => void = () => {}

  /** Creates a receiver. The caller must have paused `cnxn` directly after the SNAP packet. */
  constructor(cnxn: LearnerCnxn, options: SnapshotReceiverOptions) {
    this.#cnxn = cnxn
    this.#options = options
    this.#abandoned = new Promise(resolve => (this.#abandon = () => resolve(undefined)))
  }

  /** True while the receiver waits for its own disk and not for the leader. */
  get isWaiting(): boolean {
    return !this.#reading
  }

  /** Makes `receive` resolve to undefined, because the rest of the snapshot will not arrive. */
  abandon(): void {
    this.#abandon()
  }

  /** Reads the snapshot and leaves the connection paused. Resolves to undefined after `abandon`. */
  receive(writer: Pick<SnapshotWriter, 'take'>): Promise<SnapshotState | undefined> {
    const received = new Promise<SnapshotState>((resolve, reject) => {
      const { extendedTypes, digestEnabled } = this.#options.tree
      const reader = new SnapshotStreamReader({
        extendedTypes,
        digestEnabled,
        onBody: bytes => (this.#room = writer.take(bytes)),
      })
      this.#cnxn.readRaw(bytes => {
        this.#options.onPiece()
        const result = reader.push(bytes)
        if (result.done) {
          this.#pause()
          resolve(result)
          return { rest: result.rest }
        }
        this.#waitForRoom(reject)
        return undefined
      })
      this.#resume()
    })
    return Promise.race([received, this.#abandoned])
  }

  #waitForRoom(onFailed: (error: Error) => void): void {
    const room = this.#room
    this.#room = undefined
    if (room === undefined) return
    this.#pause()
    room.then(() => this.#resume(), onFailed)
  }

  #pause(): void {
    this.#reading = false
    this.#cnxn.pause()
  }

  #resume(): void {
    if (this.#cnxn.isClosed) return
    this.#reading = true
    this.#cnxn.resumeRaw()
  }
}
