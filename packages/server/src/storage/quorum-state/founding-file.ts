/**
 * The file `foundedAt`, which stores when this data's ensemble was founded
 * (`core/zab/founding.ts`), in decimal milliseconds since 1970. It is written before any of that
 * ensemble's history, so only data from ZooKeeper and from earlier releases lacks it.
 */
import { readFile, replaceFile } from '@baton/runtime'
import type { Disk } from '@baton/runtime'
import { removeDurably, VERSION_DIRECTORY } from '../files/data-files.ts'
import { DamageError } from '../files/persistence-error.ts'

const NAME = 'foundedAt'
const TEXT_BYTES_MAX = 64
const TEXT = /^([1-9][0-9]{0,14})\n$/

export class FoundingFile {
  readonly #disk: Disk
  readonly #path: string
  #atMs: number | undefined

  private constructor(disk: Disk, path: string, atMs: number | undefined) {
    this.#disk = disk
    this.#path = path
    this.#atMs = atMs
  }

  /** Reads the file `foundedAt`. Rejects with `DamageError` if the file exists but is invalid. */
  static async open(disk: Disk, dataDir: string): Promise<FoundingFile> {
    const path = `${dataDir}/${VERSION_DIRECTORY}/${NAME}`
    const bytes = await readFile(disk, path, TEXT_BYTES_MAX)
    if (bytes === undefined) return new FoundingFile(disk, path, undefined)
    const [, text] = TEXT.exec(Buffer.from(bytes).toString()) ?? []
    if (text === undefined) {
      throw new DamageError(
        path,
        'this file should hold the time at which the ensemble was founded, but cannot be parsed',
      )
    }
    return new FoundingFile(disk, path, Number(text))
  }

  /** The time at which the ensemble was first formed, or undefined if it is unknown. */
  get atMs(): number | undefined {
    return this.#atMs
  }

  /**
   * Durably saves the time at which the ensemble was formed. If `atMs` is undefined, deletes the
   * file instead.
   */
  async save(atMs: number | undefined): Promise<void> {
    if (atMs === this.#atMs) return
    if (atMs === undefined) await removeDurably(this.#disk, this.#path)
    else await replaceFile(this.#disk, this.#path, Buffer.from(`${atMs}\n`))
    this.#atMs = atMs
  }
}
