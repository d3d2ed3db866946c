/**
 * Tells whether an open file is still at its path. A JournalNode asks that after every write.
 *
 * The direct way is to `stat` the path. But once a file's times have been read, Linux 6.13 and
 * later give its next write a new, exact time, and the sync of that write may then have to write
 * the inode too. So the file itself is examined only if its name or its directory has changed.
 */
import { existsSync, readlinkSync, statSync } from 'node:fs'
import type { Stats } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { parentDirectory } from '../disk.ts'

type Identity = Pick<Stats, 'dev' | 'ino'>

interface Place {
  /** The name by which the kernel knows the open file. It changes if the file is moved or removed. */
  readonly name: string
  /** The directory that the path leads to. A new mount or symbolic link can change it. */
  readonly directory: Identity | undefined
}

const OPEN_FILES = '/proc/self/fd'
const HAS_OPEN_FILES = existsSync(OPEN_FILES)

export class FilePlace {
  readonly #path: string
  readonly #handle: FileHandle
  readonly #file: Identity
  /** The place at which `stat` first found the file. */
  #confirmed: Place | undefined

  constructor(path: string, handle: FileHandle, { dev, ino }: Identity) {
    this.#path = path
    this.#handle = handle
    this.#file = { dev, ino }
  }

  isSameFile(found: Identity | undefined): boolean {
    return isSame(found, this.#file)
  }

  /** Throws Node's error if the path cannot be examined. */
  isAtPath(): boolean {
    const place = this.#findPlace()
    const confirmed = this.#confirmed
    if (place?.name === confirmed?.name && isSame(place?.directory, confirmed?.directory))
      return true
    if (!this.isSameFile(statIfThere(this.#path))) return false
    this.#confirmed ??= place
    return true
  }

  /** Returns undefined if the file is closed, or if the system has no `/proc`. */
  #findPlace(): Place | undefined {
    const { fd } = this.#handle
    if (!HAS_OPEN_FILES || fd < 0) return undefined
    const name = readlinkSync(`${OPEN_FILES}/${fd}`)
    return { name, directory: statIfThere(parentDirectory(this.#path)) }
  }
}

function statIfThere(path: string): Stats | undefined {
  return statSync(path, { throwIfNoEntry: false })
}

function isSame(one: Identity | undefined, other: Identity | undefined): boolean {
  return one !== undefined && one.ino === other?.ino && one.dev === other.dev
}
