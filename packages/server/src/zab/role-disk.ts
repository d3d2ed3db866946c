/**
 * Runs the disk work of a role, and tells the role's core when that work is durable.
 *
 * If the disk is full, the role ends at once, so that the other servers do not wait for this one.
 * The next election begins only after the epochs and configurations have been written.
 */
import type { DiskCompletion, SaveEpoch, SaveMemberships } from '../core/zab/inputs-and-effects.ts'
import { isDiskFull } from '../storage/files/full-disk.ts'
import type { PeerContext } from './peer-context.ts'

export class RoleDisk {
  readonly #context: PeerContext
  readonly #founding: boolean
  readonly #step: (done: DiskCompletion) => void
  readonly #onFull: () => void
  readonly #underWay = new Set<Promise<void>>()

  /**
   * Creates the object that runs the disk work of one leader or learner role. `founding` is true if
   * servers without data have elected the leader, and are starting a new ensemble.
   */
  constructor(
    context: PeerContext,
    founding: boolean,
    step: (done: DiskCompletion) => void,
    onEnd: (reason: string) => void,
  ) {
    this.#context = context
    this.#founding = founding
    this.#step = step
    this.#onFull = () => onEnd('its disk is full')
  }

  /**
   * Records a running disk operation, so that `settle` waits for it. If the operation fails, the
   * server is stopped, and the returned promise resolves instead of rejecting.
   */
  run(work: Promise<void>): Promise<void> {
    const known = work.catch(this.#context.fail).finally(() => this.#underWay.delete(known))
    this.#underWay.add(known)
    return known
  }

  /**
   * Like `run`, but a full disk only ends the current role. Use it for an operation that changes
   * nothing if it fails on a full disk. The operation is repeated after the next election.
   */
  attempt(work: Promise<void>): Promise<void> {
    return this.run(
      work.catch((error: unknown) => {
        if (!isDiskFull(error)) throw error
        this.#onFull()
        return this.#context.fullDisk.pause('data', error)
      }),
    )
  }

  /** Waits for all disk work, so that the next role starts from the final state of the files. */
  async settle(): Promise<void> {
    await Promise.all(this.#underWay)
  }

  /** Saves the leader's quorum configurations, and the time at which its ensemble was formed. */
  saveMemberships({ epoch, lists, foundedAtMs }: SaveMemberships): Promise<void> {
    const { served, founding } = this.#context
    return this.#save({ kind: 'membershipsSaved' }, async () => {
      await founding.save(foundedAtMs)
      await served.save({ epoch, memberships: lists })
    })
  }

  saveEpoch({ which, epoch }: SaveEpoch): Promise<void> {
    const { epochs, log } = this.#context
    return this.#save({ kind: 'epochSaved', which, epoch }, async () => {
      if (this.#founding && epochs.blank) {
        // This server is starting a new ensemble. Record that on disk, so that a later start does
        // not mistake the empty history for a lost disk.
        await log.store.initialize()
        await epochs.found()
      }
      if (which === 'accepted') return epochs.saveAccepted(epoch)
      // Write the first snapshot, so that a completed epoch without txns does not look like a lost
      // disk.
      await log.store.initialize()
      await epochs.saveCurrent(epoch)
    })
  }

  #save(done: DiskCompletion, write: () => Promise<void>): Promise<void> {
    const save = async (): Promise<void> => {
      await this.#context.fullDisk.retryWhileFull('data', write, this.#onFull)
      this.#step(done)
      this.#context.endTurn()
    }
    return this.run(save())
  }
}
