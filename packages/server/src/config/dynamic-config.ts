/**
 * Saves a changed quorum configuration if zoo.cfg uses `dynamicConfigFile`. As in ZooKeeper 3.9
 * (`QuorumPeerConfig.editStaticConfig`), each `reconfig` writes a new dynamic file and points that
 * line of zoo.cfg to it. No other line changes, and a zoo.cfg without that line is never written.
 */
import { DiskError, parentDirectory, readFile, replaceFile } from '@baton/runtime'
import type { Disk, Logger } from '@baton/runtime'
import type { QuorumVerifier } from '../core/membership/quorum-verifier.ts'
import type { ServerConfig } from './config.ts'

const FILE_BYTES_MAX = 1_048_576
const LINE = /^([ \t]*dynamicConfigFile(?:[ \t]*[=:]|[ \t])[ \t]*).*$/gm

type Files = Pick<ServerConfig, 'file' | 'dynamicConfigFile'>

export class DynamicConfig {
  readonly #runtime: { readonly disk: Disk; readonly logger: Logger }
  readonly #files: Files
  #written: Promise<void> = Promise.resolve()

  constructor(runtime: { readonly disk: Disk; readonly logger: Logger }, files: Files) {
    this.#runtime = runtime
    this.#files = files
  }

  /**
   * Writes a new dynamic file for the quorum configuration `list`, and points zoo.cfg to it. Calls
   * run one at a time, because they share a temporary file.
   */
  rewrite(list: QuorumVerifier): Promise<void> {
    return (this.#written = this.#written.then(() => this.#write(list)))
  }

  async #write({ text, version }: QuorumVerifier): Promise<void> {
    const { disk, logger } = this.#runtime
    const { file, dynamicConfigFile } = this.#files
    if (dynamicConfigFile === undefined) return
    const path = `${dynamicFileStem(file, dynamicConfigFile)}.dynamic.${version.toString(16)}`
    try {
      // Every user who may read zoo.cfg must be able to read the dynamic file too.
      const access = { accessOf: file }
      await replaceFile(disk, path, Buffer.from(text.replace(/version=[0-9a-f]+$/, '')), access)
      const bytes = await readFile(disk, file, FILE_BYTES_MAX)
      if (bytes === undefined) throw new DiskError('ENOENT', file, `${file} is gone`)
      // Latin-1 preserves every byte, so the other lines stay the same in any encoding.
      const before = Buffer.from(bytes).toString('latin1')
      const after = before.replace(LINE, (_, start: string) => start + escaped(path))
      if (after === before) return
      await replaceFile(disk, await disk.realPath(file), Buffer.from(after, 'latin1'), access)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      const remedy =
        'Baton uses the copy in its data directory, but Apache ZooKeeper would not find that copy'
      logger.warn(
        { file, path, error: error.message },
        `the new quorum configuration cannot be written beside zoo.cfg: ${remedy}`,
      )
    }
  }
}

/**
 * Returns the path of a new dynamic configuration file, without its suffix. The file normally goes
 * beside zoo.cfg. If the path of zoo.cfg is relative, the file goes beside the current dynamic file
 * instead, because a relative path would be wrong after a restart in another working directory.
 */
function dynamicFileStem(file: string, dynamicConfigFile: string): string {
  if (file.startsWith('/')) return file
  return `${parentDirectory(dynamicConfigFile)}/${file.replace(/^.*\//, '')}`
}

/** Escapes a path for a properties file, so that it is valid in any encoding. */
export function escaped(path: string): string {
  return path.replace(
    /[^ -~]|\\/g,
    unit => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}
