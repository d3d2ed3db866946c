/**
 * The list of servers as `reconfig` changed it while they ran, beside the one that zoo.cfg had then,
 * which nobody rewrites:
 *
 *     server.1=zk1:2888:3888:participant
 *     …
 *     version=0
 *
 *     server.1=zk1:2888:3888:participant
 *     …
 *     version=500000007
 *
 * As long as zoo.cfg says the former, the latter is the list of this server. Once somebody has edited it,
 * zoo.cfg counts again: the list is then changed by restarts (`core/membership/served-lists.ts`).
 *
 * From the second change on, a third list follows: the one that the last change replaced.
 */
import { readFile, replaceFile } from '@baton/runtime'
import type { Disk } from '@baton/runtime'
import { configDifference } from '../core/membership/list-difference.ts'
import type { QuorumVerifier } from '../core/membership/quorum-verifier.ts'
import { readLists, textOfLists } from '../core/membership/served-lists.ts'
import { VERSION_DIRECTORY } from '../storage/data-files.ts'
import type { FullDisk } from '../storage/full-disk.ts'
import { DamageError } from '../storage/persistence-error.ts'

const NAME = 'changedServers'
const TEXT_BYTES_MAX = 1024 * 1024

export class ChangedListFile {
  readonly path: string
  readonly #disk: Disk
  readonly #fullDisk: FullDisk | undefined
  readonly #configured: QuorumVerifier
  /** The list of zoo.cfg when it was changed. */
  #before: QuorumVerifier | undefined
  #list: QuorumVerifier | undefined
  #previous: QuorumVerifier | undefined
  #written: Promise<void> = Promise.resolve()

  private constructor(disk: Disk, path: string, configured: QuorumVerifier, fullDisk?: FullDisk) {
    this.path = path
    this.#disk = disk
    this.#fullDisk = fullDisk
    this.#configured = configured
  }

  /** `configured`: of zoo.cfg. Rejects with `DamageError` where the file is there and cannot be read. */
  static async open(
    disk: Disk,
    dataDir: string,
    configured: QuorumVerifier,
    fullDisk?: FullDisk,
  ): Promise<ChangedListFile> {
    const path = `${dataDir}/${VERSION_DIRECTORY}/${NAME}`
    const file = new ChangedListFile(disk, path, configured, fullDisk)
    const bytes = await readFile(disk, file.path, TEXT_BYTES_MAX)
    if (bytes === undefined) return file
    const lists = readLists(Buffer.from(bytes).toString().trimEnd())
    if (lists?.length !== 2 && lists?.length !== 3) {
      throw new DamageError(
        file.path,
        'it does not say how the list of servers was changed. Write the present list into zoo.cfg and ' +
          'remove this file',
      )
    }
    ;[file.#before, file.#list, file.#previous] = lists
    return file
  }

  /** The newest one that was in force, whatever zoo.cfg says. */
  get list(): QuorumVerifier | undefined {
    return this.#list
  }

  /** The list that `list` replaced, if `reconfig` had made that one, too. */
  get previous(): QuorumVerifier | undefined {
    return this.#previous
  }

  /** Nobody has edited zoo.cfg since. */
  get isInForce(): boolean {
    const [before, list, configured] = [this.#before, this.#list, this.#configured]
    if (before === undefined || list === undefined) return false
    // This server wrote that list into `dynamicConfigFile`, and failed to write the next, or was killed.
    if (before.version < configured.version && configured.version < list.version) return true
    return configDifference(before.text, configured.text) === undefined
  }

  /**
   * `inForce`: until somebody edits zoo.cfg. `superseded`: it was before zoo.cfg was written as it is.
   * One after the other, durable once it resolves.
   */
  save(list: QuorumVerifier, as: 'inForce' | 'superseded'): Promise<void> {
    const before = as === 'inForce' ? this.#configured : list
    if (list !== this.#list) this.#previous = this.#list
    this.#before = before
    this.#list = list
    const lists = [before, list, this.#previous].filter(one => one !== undefined)
    const text = `${textOfLists(lists)}\n`
    const write = (): Promise<void> => replaceFile(this.#disk, this.path, Buffer.from(text))
    // Until there is room, the txn of the change stands for it, as it does after a crash.
    this.#written = this.#written.then(
      () => this.#fullDisk?.untilThereIsRoom('data', write) ?? write(),
    )
    return this.#written
  }
}
