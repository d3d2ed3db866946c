import { DiskError, parentDirectory, readFile } from '@baton/runtime'
import type { Runtime } from '@baton/runtime'
import type { LeaseRecord } from '../core/lease/lease-messages.ts'
import { decodeJson, encodeJson } from '../storage/stored-json.ts'
import { replaceExclusively } from '../storage/session-store.ts'

const FILE_BYTES_MAX = 64 * 1024

/**
 * The file in which a controller records the NameNode process that its lease covers. After a
 * restart, the controller reads it to know which process it may have to freeze with SIGSTOP.
 */
export class LeaseFile {
  readonly path: string
  readonly #runtime: Pick<Runtime, 'disk' | 'logger'>

  constructor(runtime: Pick<Runtime, 'disk' | 'logger'>, path: string) {
    this.#runtime = runtime
    this.path = path
  }

  /** Returns undefined if there is no valid lease file. Rejects with `DiskError`. */
  async read(): Promise<LeaseRecord | undefined> {
    const bytes = await readFile(this.#runtime.disk, this.path, FILE_BYTES_MAX)
    const { identity, epochs, ...stored } = decodeJson<LeaseRecord>(bytes) ?? {}
    const isIdentity = typeof identity?.pid === 'number' && typeof identity.startTicks === 'string'
    if (!isIdentity || !Array.isArray(epochs)) return undefined
    const numbers = Object.entries(stored).filter(([, value]) => typeof value === 'number')
    return { ...Object.fromEntries(numbers), identity, epochs }
  }

  /** Writes the lease file. Returns undefined on success, or a message that says why it failed. */
  async write(record: LeaseRecord): Promise<string | undefined> {
    const { disk } = this.#runtime
    try {
      await disk.makeDirectory(parentDirectory(this.path))
      await replaceExclusively(disk, this.path, encodeJson(record))
      return undefined
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      return `${this.path} cannot be written (${error.message}). Repair that directory, or set baton.zkfc.state-dir`
    }
  }

  /**
   * Deletes the lease file. A failure is harmless. A restarted controller that finds the old file
   * first queries its NameNode's state, and does not freeze a NameNode that is not active.
   */
  async remove(): Promise<void> {
    const { path } = this
    try {
      await this.#runtime.disk.remove(path)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      if (error.code === 'ENOENT') return
      this.#runtime.logger.warn({ path }, `${path} cannot be removed (${error.message})`)
    }
  }
}
