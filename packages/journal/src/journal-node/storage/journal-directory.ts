/** The directory of one journal, with the file operations that several modules need. */
import { DiskError, parentDirectory, readFile, unlessMissing, withFile } from '@baton/runtime'
import type { Disk, Logger } from '@baton/runtime'
import type { StorageInfo } from '@baton/hadoop'
import { layoutProblem } from '../../core/edit-log/edit-log-ops.ts'
import { JournalError } from '../../core/journal-node/journal-error.ts'
import { orDoubt, orDoubtIo } from './disk-doubt.ts'
import {
  decodeEpoch,
  PAXOS_DIRECTORY,
  PREVIOUS_TMP,
  STAGING_DIRECTORY,
  VERSION_FILE,
} from './jn-files.ts'
import { decodeVersion } from './version-file.ts'

const COPY_BYTES = 1024 * 1024
/** The file is another user's, a security policy forbids hard links, or the file system has none. */
const NO_LINK: ReadonlySet<string> = new Set(['EPERM', 'EACCES', 'ENOTSUP', 'ENOSYS'])
const SMALL_FILE_BYTES_MAX = 64 * 1024
const ABSENT_FILE = '.baton-never-creates-this-file'

export class JournalDirectory {
  readonly disk: Disk
  /**
   * The same disk, for whole segments that are copied in or downloaded. To sync gigabytes takes long
   * on a healthy disk, so this must not count as a hang. The probes notice a real one.
   */
  readonly unwatchedDisk: Disk
  readonly logger: Logger
  readonly root: string
  readonly current: string
  readonly paxos: string
  /** The directory that holds the old `current` during an upgrade. */
  readonly beforeUpgrade: string

  constructor(disk: Disk, logger: Logger, root: string, unwatchedDisk: Disk = disk) {
    this.disk = disk
    this.unwatchedDisk = unwatchedDisk
    this.logger = logger
    this.root = root
    this.current = `${root}/current`
    this.paxos = `${this.current}/${PAXOS_DIRECTORY}`
    this.beforeUpgrade = `${root}/${PREVIOUS_TMP}`
  }

  /** Returns the path of a file in `current`. */
  path(name: string): string {
    return `${this.current}/${name}`
  }

  /**
   * True if `current` is a mount point, or a link to another file system. Device numbers would not
   * reveal a bind mount, but Linux refuses a rename between two mounts before it looks for the file.
   */
  async isCurrentApart(): Promise<boolean> {
    try {
      await this.disk.rename(`${this.root}/${ABSENT_FILE}`, this.path(ABSENT_FILE))
    } catch (error) {
      if (error instanceof DiskError && error.code === 'EXDEV') return true
      unlessMissing(error)
    }
    return false
  }

  /** Throws if `current` is a link whose target is missing, which looks like a blank journal. */
  async refuseBrokenLink(): Promise<void> {
    if (await this.exists(this.current)) return
    if (!(await this.names(this.root)).includes('current')) return
    const remedy = 'mount its disk, or create the directory that it points to'
    throw new JournalError('io', `${this.current} is a link to a missing directory: ${remedy}`)
  }

  /** Returns the directory for downloads, from which they can be renamed into `current`. */
  async staging(): Promise<string> {
    return `${await this.#besideSegments()}/${STAGING_DIRECTORY}`
  }

  /** Returns an unused path `kept.<number>`, for files that only the operator may delete. */
  async nextKept(): Promise<string> {
    const parent = await this.#besideSegments()
    for (let number = 1; ; number++) {
      const path = `${parent}/kept.${number}`
      if (!(await this.exists(path))) return path
    }
  }

  async #besideSegments(): Promise<string> {
    return (await this.isCurrentApart()) ? this.current : this.root
  }

  /** True if the journal is formatted. During an upgrade, VERSION is only in `previous.tmp`. */
  async hasVersion(): Promise<boolean> {
    const versionFiles = [this.current, this.beforeUpgrade].map(
      folder => `${folder}/${VERSION_FILE}`,
    )
    for (const path of versionFiles) if (await this.exists(path)) return true
    return false
  }

  async exists(path: string): Promise<boolean> {
    return (await this.disk.stat(path)) !== undefined
  }

  /** Lists a directory. Returns an empty list if it does not exist. */
  async names(path: string): Promise<readonly string[]> {
    return (await this.exists(path)) ? this.disk.list(path) : []
  }

  readSmall(path: string): Promise<Uint8Array | undefined> {
    return readFile(this.disk, path, SMALL_FILE_BYTES_MAX)
  }

  /** Replaces a file atomically and durably. A crash leaves either the old or the new content. */
  async replace(path: string, bytes: Uint8Array): Promise<void> {
    await this.rename(await this.writeAside(path, bytes), path)
    await this.syncNames(parentDirectory(path))
  }

  /** Writes and syncs the temporary file that is to replace `path`, and returns its path. */
  async writeAside(path: string, bytes: Uint8Array): Promise<string> {
    const aside = `${path}.tmp`
    // Remove any temporary file of an earlier attempt. Its sync may have failed, and a second sync
    // of the same file could then report success without writing the data.
    await this.removeIfThere(aside)
    await withFile(this.disk, aside, 'create', async file => {
      await file.write(0, bytes)
      await file.sync()
    })
    return aside
  }

  /** Copies a file to a new file, and syncs the copy. */
  copy(from: string, to: string): Promise<void> {
    return withFile(this.disk, from, 'read', source =>
      withFile(this.disk, to, 'create', async target => {
        for (let at = 0; ;) {
          const bytes = await source.read(at, COPY_BYTES)
          if (bytes.length === 0) return orDoubt(target.sync())
          await target.append(bytes)
          at += bytes.length
        }
      }),
    )
  }

  /** Gives a file a second name. Where Linux refuses that, the file is copied. A directory is skipped. */
  async linkOrCopy(from: string, to: string): Promise<void> {
    try {
      await this.disk.link(from, to)
    } catch (error) {
      if (!(error instanceof DiskError) || !NO_LINK.has(error.code)) throw error
      if ((await this.disk.stat(from))?.isDirectory === false) await this.copy(from, to)
    }
  }

  /** Syncs a directory, which makes its entries durable. */
  syncNames(path: string): Promise<void> {
    return orDoubt(this.disk.syncDirectory(path))
  }

  /** Renames a file. The change is not durable until `syncNames` is called for the directory. */
  rename(from: string, to: string): Promise<void> {
    return orDoubtIo(this.disk.rename(from, to))
  }

  remove(path: string): Promise<void> {
    return orDoubtIo(this.disk.remove(path))
  }

  /** Removes a file and returns whether it existed. */
  async removeIfThere(path: string): Promise<boolean> {
    if (!(await this.exists(path))) return false
    await this.remove(path)
    return true
  }

  /** Reads an epoch file. Returns undefined if it is missing, and throws if it is damaged. */
  async readEpoch(path: string): Promise<number | undefined> {
    const bytes = await this.readSmall(path)
    if (bytes === undefined) return undefined
    const epoch = decodeEpoch(bytes)
    if (epoch !== undefined) return epoch
    const what = 'holds no epoch, so the stored epoch is lost'
    throw this.inconsistent(
      `${path} ${what}: restore this JournalNode as if its disk had been lost`,
    )
  }

  async readVersion(directory: string): Promise<StorageInfo | undefined> {
    const path = `${directory}/${VERSION_FILE}`
    const bytes = await this.readSmall(path)
    if (bytes === undefined) return undefined
    const found = decodeVersion(bytes)
    if (!found.ok) throw this.inconsistent(`${path} ${found.reason}`)
    const why = layoutProblem(found.value.layoutVersion)
    if (why !== undefined) throw new JournalError('incorrectVersion', `${path} ${why}`)
    return found.value
  }

  /**
   * Durably removes a directory and everything in it, or a part of it if `signal` aborts. Of a link,
   * it removes only the link itself, like Hadoop's `FileUtil.fullyDelete`.
   */
  async removeTree(path: string, signal?: AbortSignal): Promise<void> {
    if (!(await this.exists(path))) return
    await this.removeEntry(path, signal)
    if (signal?.aborted !== true) await this.syncNames(parentDirectory(path))
  }

  /** Removes a file, a link or a whole directory, without syncing its parent. */
  async removeEntry(path: string, signal?: AbortSignal): Promise<void> {
    if (!(await this.#isRealDirectory(path))) return this.remove(path)
    for (const name of await this.disk.list(path)) {
      if (signal?.aborted === true) return
      await this.removeEntry(`${path}/${name}`, signal)
    }
    if (signal?.aborted !== true) await this.disk.removeDirectory(path)
  }

  /** True for a directory, but not for a link to one. */
  async #isRealDirectory(path: string): Promise<boolean> {
    if ((await this.disk.stat(path))?.isDirectory !== true) return false
    const parent = parentDirectory(path)
    const unlinked = (await this.disk.realPath(parent)) + path.slice(parent.length)
    return (await this.disk.realPath(path)) === unlinked
  }

  /** Durably renames a file in `current` by appending a suffix. */
  async moveAside(name: string, suffix: string): Promise<void> {
    this.logger.warn({ file: this.path(name) }, `moving an edit log file aside, as ${suffix}`)
    await this.rename(this.path(name), this.path(name + suffix))
    await this.syncNames(this.current)
  }

  /** Frees a name in `current` that an operator's file may have, by appending `.kept.<number>`. */
  async keepAside(name: string): Promise<void> {
    if (!(await this.exists(this.path(name)))) return
    return this.moveAside(name, await this.numberedSuffix(name, '.kept'))
  }

  /** Returns `suffix` with the first number that gives `name` an unused name in `current`. */
  async numberedSuffix(name: string, suffix: string): Promise<string> {
    for (let number = 1; ; number++) {
      if (!(await this.exists(this.path(`${name}${suffix}.${number}`))))
        return `${suffix}.${number}`
    }
  }

  /** Builds the error that Hadoop reports as `InconsistentFSStateException`. */
  inconsistent(text: string): JournalError {
    const where = `Directory ${this.root} is in an inconsistent state`
    return new JournalError('inconsistent', `${where}: ${text}`)
  }
}
