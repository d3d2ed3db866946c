/**
 * The file `changedServers`, which stores the result of a `reconfig`. Baton does not rewrite
 * zoo.cfg, so the file has the configuration of zoo.cfg at that time, followed by the new
 * configuration:
 *
 *     server.1=zk1:2888:3888:participant
 *     …
 *     version=0
 *
 *     server.1=zk1:2888:3888:participant
 *     …
 *     version=500000007
 *
 * The second configuration applies as long as zoo.cfg matches the first. Once an operator edits
 * zoo.cfg, zoo.cfg applies again, and the change is made by restarts
 * (`core/membership/served-memberships.ts`).
 *
 * If zoo.cfg later gets the first configuration back, the second applies again, and the server warns
 * at its start. The server cannot tell whether the operator wants that old list, or has undone an
 * edit by restoring the previous zoo.cfg. In the second case, the old list would count retired servers.
 *
 * After a second `reconfig`, a third configuration follows: the one that the last change replaced.
 */
import { readFile, replaceFile } from '@baton/runtime'
import type { Disk } from '@baton/runtime'
import { configDifference } from '../../core/membership/list-difference.ts'
import type { QuorumVerifier } from '../../core/membership/quorum-verifier.ts'
import { parseMemberships, formatMemberships } from '../../core/membership/served-memberships.ts'
import type { MembershipUpdate } from '../../core/membership/reconfig-log.ts'
import { VERSION_DIRECTORY } from '../files/data-files.ts'
import type { FullDisk } from '../files/full-disk.ts'
import { DamageError } from '../files/persistence-error.ts'

const NAME = 'changedServers'
const TEXT_BYTES_MAX = 1024 * 1024

export class ChangedMembershipFile {
  readonly path: string
  readonly #disk: Disk
  readonly #fullDisk: FullDisk | undefined
  readonly #configured: QuorumVerifier
  /** The configuration that zoo.cfg had at the time of the `reconfig`. */
  #before: QuorumVerifier | undefined
  #latest: QuorumVerifier | undefined
  #previous: QuorumVerifier | undefined
  #written: Promise<void> = Promise.resolve()

  private constructor(disk: Disk, path: string, configured: QuorumVerifier, fullDisk?: FullDisk) {
    this.path = path
    this.#disk = disk
    this.#fullDisk = fullDisk
    this.#configured = configured
  }

  /**
   * Reads the file `changedServers`. `configured` is the quorum configuration in zoo.cfg. Rejects
   * with `DamageError` if the file is invalid.
   */
  static async open(
    disk: Disk,
    dataDir: string,
    configured: QuorumVerifier,
    fullDisk?: FullDisk,
  ): Promise<ChangedMembershipFile> {
    const path = `${dataDir}/${VERSION_DIRECTORY}/${NAME}`
    const file = new ChangedMembershipFile(disk, path, configured, fullDisk)
    const bytes = await readFile(disk, file.path, TEXT_BYTES_MAX)
    if (bytes === undefined) return file
    const memberships = parseMemberships(Buffer.from(bytes).toString().trimEnd())
    if (memberships?.length !== 2 && memberships?.length !== 3) {
      throw new DamageError(
        file.path,
        'this file should hold the result of the last reconfig, but cannot be parsed. Write the ' +
          'current list of servers into zoo.cfg and remove this file',
      )
    }
    ;[file.#before, file.#latest, file.#previous] = memberships
    return file
  }

  /** The newest committed configuration, even if zoo.cfg has been edited since. */
  get latest(): QuorumVerifier | undefined {
    return this.#latest
  }

  /** The configuration that `latest` replaced, if that also came from a `reconfig`. */
  get previous(): QuorumVerifier | undefined {
    return this.#previous
  }

  /** True if zoo.cfg has not been edited since the `reconfig`. */
  get isInForce(): boolean {
    const [before, latest, configured] = [this.#before, this.#latest, this.#configured]
    if (before === undefined || latest === undefined) return false
    // If the configured version lies between the two stored versions, no operator has edited it.
    // This server updated `dynamicConfigFile` for an earlier `reconfig`, but failed to update it
    // for the latest one.
    if (before.version < configured.version && configured.version < latest.version) return true
    return configDifference(before.text, configured.text) === undefined
  }

  /** Replaces the file. Saves run in order, and the file is durable when the promise resolves. */
  save({ latest, previous, isInForce }: MembershipUpdate['toSave']): Promise<void> {
    // A first configuration that differs from zoo.cfg says that zoo.cfg is newer than `latest`.
    const before = isInForce ? this.#configured : latest
    ;[this.#before, this.#latest, this.#previous] = [before, latest, previous]
    const memberships = [before, latest, previous].filter(one => one !== undefined)
    const text = `${formatMemberships(memberships)}\n`
    const write = (): Promise<void> => replaceFile(this.#disk, this.path, Buffer.from(text))
    // Retry while the disk is full. The change cannot be lost meanwhile, because the `reconfig` txn
    // is in the txn log.
    this.#written = this.#written.then(
      () => this.#fullDisk?.retryWhileFull('data', write) ?? write(),
    )
    return this.#written
  }
}
