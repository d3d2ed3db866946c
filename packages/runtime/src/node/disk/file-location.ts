/**
 * Tells whether an open file is still at its path. A JournalNode asks that after every write.
 *
 * The direct way is to `stat` the path. But once a file's times have been read, Linux 6.13 and
 * later give its next write a new, exact time, and the sync of that write may then have to write
 * the inode too. So most checks only confirm that the file's name and its directory are unchanged.
 */
import { readlinkSync, statSync } from 'node:fs'
import type { Stats } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { parentDirectory } from '../../disk/disk.ts'

type Identity = Pick<Stats, 'dev' | 'ino'>

interface Location {
  /** The name by which the kernel knows the open file. It changes if the file is moved. */
  readonly name: string
  /** The directory that the path leads to. A new mount or symbolic link can change it. */
  readonly directory: Identity | undefined
}

/**
 * At least one in this many checks uses `stat`. Only that notices a change which this kernel did
 * not make, such as a rename by another client of an NFS server.
 */
const CHECKS_PER_STAT = 100

export class FileLocation {
  readonly #path: string
  /** The dot makes `stat` fail if this process may no longer enter the directory. */
  readonly #directory: string
  readonly #handle: FileHandle
  readonly #file: Identity
  /** The place at which `stat` last found the file. */
  #confirmed: Location | undefined
  #checkCount = 0

  constructor(path: string, handle: FileHandle, { dev, ino }: Identity) {
    this.#path = path
    this.#directory = `${parentDirectory(path)}/.`
    this.#handle = handle
    this.#file = { dev, ino }
  }

  isSameFile(found: Identity | undefined): boolean {
    return isSame(found, this.#file)
  }

  /** Throws Node's error if the path cannot be examined. */
  isAtPath(): boolean {
    const location = this.#findLocation()
    const isStatDue = ++this.#checkCount % CHECKS_PER_STAT === 0
    if (!isStatDue && isSameLocation(location, this.#confirmed)) return true
    const isThere = this.isSameFile(statIfThere(this.#path))
    this.#confirmed = isThere ? location : undefined
    return isThere
  }

  #findLocation(): Location | undefined {
    const name = findName(this.#handle)
    if (name === undefined) return undefined
    return { name, directory: statIfThere(this.#directory) }
  }
}

/** The target of `/proc/self`. It is not `process.pid` if `/proc` is that of another pid namespace. */
let ownId: string | undefined

/** Returns undefined if the file's name was removed, or if the kernel does not tell it. */
function findName({ fd }: FileHandle): string | undefined {
  try {
    ownId ??= readlinkSync('/proc/self')
    const name = readlinkSync(`/proc/${ownId}/fd/${fd}`)
    return name.endsWith(' (deleted)') ? undefined : name
  } catch {
    return undefined // `/proc` is missing or forbidden. The caller then uses `stat`.
  }
}

function statIfThere(path: string): Stats | undefined {
  return statSync(path, { throwIfNoEntry: false })
}

function isSameLocation(one: Location | undefined, other: Location | undefined): boolean {
  return one?.name === other?.name && isSame(one?.directory, other?.directory)
}

function isSame(one: Identity | undefined, other: Identity | undefined): boolean {
  return one !== undefined && one.ino === other?.ino && one.dev === other.dev
}
