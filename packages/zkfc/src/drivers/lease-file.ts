import { DiskError, parentDirectory, readFile } from '@baton/runtime'
import type { Runtime } from '@baton/runtime'
import type { LeaseRecord } from '../core/lease-messages.ts'
import { decodeJson, encodeJson } from '../stored-json.ts'
import { replaceExclusively } from './session-store.ts'

const FILE_BYTES_MAX = 64 * 1024

/** The file that tells a restarted controller for which process it has offered a lease. */
export class LeaseFile {
  readonly path: string
  readonly #runtime: Pick<Runtime, 'disk' | 'logger'>

  constructor(runtime: Pick<Runtime, 'disk' | 'logger'>, path: string) {
    this.#runtime = runtime
    this.path = path
  }

  /** Returns undefined if there is no such file, or if it cannot be used. */
  async read(): Promise<LeaseRecord | undefined> {
    const { path } = this
    try {
      const bytes = await readFile(this.#runtime.disk, path, FILE_BYTES_MAX)
      const { identity, epochs } = decodeJson<LeaseRecord>(bytes) ?? {}
      const isIdentity =
        typeof identity?.pid === 'number' && typeof identity.startTicks === 'string'
      return isIdentity && Array.isArray(epochs) ? { identity, epochs } : undefined
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      const text =
        `${path} cannot be read (${error.message}). If the NameNode was frozen before this start, ` +
        'it stays frozen: restart it'
      this.#runtime.logger.warn({ path }, text)
      return undefined
    }
  }

  /** Returns the problem if the file cannot be written. */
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
   * Deletes the lease file. A failure is harmless, because a restarted controller queries the
   * NameNode's state before it freezes the NameNode.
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
