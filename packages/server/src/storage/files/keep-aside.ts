/**
 * Keeps a copy of all data files before they are replaced by a restore, or by the snapshot of a
 * leader whose tree differs or that may belong to another ensemble:
 *
 *   dataDir/kept.<last zxid>/version-2/…   and the same in dataLogDir
 *
 * Moving these `version-2` directories back restores the server's previous state. The copies are
 * hard links where possible, so they take no time and no space.
 */
import { DiskError, unlessMissing } from '@baton/runtime'
import type { Disk } from '@baton/runtime'
import { copyRanges } from './copy-ranges.ts'
import {
  ASIDE_PREFIX,
  listDataFiles,
  makeDurableDirectory,
  VERSION_DIRECTORY,
} from './data-files.ts'

/** Matches the files of an unfinished write. */
const UNFINISHED = /\.(tmp|intent)$/

export interface KeepAsideOptions {
  readonly dataDir: string
  readonly dataLogDir: string
  readonly lastZxid: number
  /** Is appended to the name of the directories. */
  readonly suffix?: string
  /** If true, a log or snapshot that cannot be linked is an error, because a copy may fill the disk. */
  readonly onlyLinks?: boolean
}

/**
 * Durably copies all data files into the directories `kept.<last zxid>`, and resolves to the paths
 * of those directories.
 */
export async function keepAside(
  disk: Disk,
  { dataDir, dataLogDir, lastZxid, suffix = '', onlyLinks = false }: KeepAsideOptions,
): Promise<readonly string[]> {
  const directories = [...new Set([dataDir, dataLogDir])]
  const name = await freeName(disk, directories, `kept.${lastZxid.toString(16)}${suffix}`)
  for (const directory of directories) {
    const from = `${directory}/${VERSION_DIRECTORY}`
    const to = `${directory}/${name}/${VERSION_DIRECTORY}`
    await makeDurableDirectory(disk, to)
    const { logs, snapshots } = await listDataFiles(disk, from)
    const history = new Set([...logs, ...snapshots].map(({ path }) => path))
    for (const file of await disk.list(from)) {
      if (file.startsWith(ASIDE_PREFIX) || UNFINISHED.test(file)) continue
      const path = `${from}/${file}`
      if (onlyLinks && history.has(path)) {
        await disk.link(path, `${to}/${file}`).catch(unlessMissing)
      } else if (!(await isLinked(disk, path, `${to}/${file}`))) {
        // Skip a missing file, because another program may have deleted it since it was listed.
        await copyRanges(disk, { from: path, to: `${to}/${file}` }).catch(
          history.has(path) ? unlessMissing : unlessForeign,
        )
      }
    }
    await disk.syncDirectory(to)
  }
  return directories.map(directory => `${directory}/${name}`)
}

/**
 * A `catch` handler that also skips a directory, such as `lost+found`, and another user's file.
 * The server never replaces these, so they need no copy.
 */
function unlessForeign(error: unknown): void {
  const isForeign = error instanceof DiskError && ['EISDIR', 'EACCES'].includes(error.code)
  if (!isForeign) unlessMissing(error)
}

async function freeName(
  disk: Disk,
  directories: readonly string[],
  wanted: string,
): Promise<string> {
  for (let count = 1; ; count++) {
    const name = count === 1 ? wanted : `${wanted}.${count}`
    const taken = await Promise.all(directories.map(at => disk.stat(`${at}/${name}`)))
    if (taken.every(found => found === undefined)) return name
  }
}

/** Tries to create a hard link. Resolves to false if the file system does not support that. */
async function isLinked(disk: Disk, from: string, to: string): Promise<boolean> {
  try {
    await disk.link(from, to)
    return true
  } catch (error) {
    if (!(error instanceof DiskError) || error.code === 'ENOSPC' || error.code === 'EIO')
      throw error
    return false
  }
}
