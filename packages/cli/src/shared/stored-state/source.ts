/**
 * Reads stored data, without changing it, from any source that the commands accept: a server's
 * zoo.cfg, its data directory, a directory of backups, or a single snapshot.
 */
import { resolve } from 'node:path'
import { parentDirectory } from '@baton/runtime'
import type { Disk } from '@baton/runtime'
import {
  dataDirectories,
  formatZxid,
  readHistory,
  readSnapshotAlone,
  readZooCfg,
} from '@baton/server'
import type { DataDirectories, HistoryPoint, HistoryState, ServerConfig } from '@baton/server'
import { CommandFailure, UnusableArgument } from '@baton/runtime/command-errors'
import type { Invocation } from '../command-line/invocation.ts'

type Source =
  | {
      readonly kind: 'server'
      readonly config: ServerConfig
      readonly directories: DataDirectories
    }
  | { readonly kind: 'directory'; readonly directories: DataDirectories }
  | { readonly kind: 'snapshot'; readonly path: string }

const VERSION_DIRECTORY = 'version-2'
/** A marker file that a Baton server puts next to its snapshots if its txn logs are elsewhere. */
const LOGS_APART = 'logsApart'
/**
 * The name of the lock file that a Baton server or `baton server restore` creates in a data
 * directory, next to the subdirectory `version-2`.
 */
const LOCK = 'baton.lock'
/** Matches the files that a server has kept before it replaced them, and captures the copy's name. */
const KEPT_COPY = /\/(kept\.[^/]+)\/version-2$/
const SNAPSHOT_BEGINNINGS = ['5a4b534e', '1f8b', '82534e41']
const LOG_BEGINNING = '5a4b4c47'
const MAGIC_BYTES = 4

export async function identifySource(
  { io, runtime: { disk }, overrides }: Invocation,
  given: string,
): Promise<Source> {
  const path = given.replace(/(?<=.)\/+$/, '')
  const found = await disk.stat(path)
  if (found === undefined) throw new UnusableArgument(`${path}: there is no such file or directory`)
  if (found.isDirectory) return { kind: 'directory', directories: await directoriesIn(disk, path) }
  const magic = await firstBytes(disk, path)
  if (magic === LOG_BEGINNING) {
    throw new UnusableArgument(
      `${path} is a single txn log;`,
      'give the directory that contains it',
    )
  }
  if (SNAPSHOT_BEGINNINGS.some(beginning => magic.startsWith(beginning))) {
    return { kind: 'snapshot', path }
  }
  const config = await readZooCfg(disk, path, { environment: io.env, overrides, isForData: true })
  return { kind: 'server', config, directories: dataDirectories(config) }
}

async function directoriesIn(disk: Disk, path: string): Promise<DataDirectories> {
  const below = `${path}/${VERSION_DIRECTORY}`
  const directory = (await disk.stat(below))?.isDirectory === true ? below : path
  const names = await disk.list(directory)
  const hasLogs = names.some(name => name.startsWith('log.'))
  if (
    !hasLogs &&
    (names.includes(LOGS_APART) || (await isWrittenByZooKeeper(disk, directory, names)))
  ) {
    throw new UnusableArgument(
      `${path} has only snapshots, so later writes would be missing.`,
      adviceOnMissingLogs(directory),
    )
  }
  return { snapshots: directory, logs: directory }
}

/**
 * A zoo.cfg does not help with a copy that a server has kept: it leads to the current data, and a
 * comparison would then find nothing missing.
 */
function adviceOnMissingLogs(directory: string): string {
  const copy = KEPT_COPY.exec(resolve(directory))?.[1]
  if (copy === undefined)
    return 'If dataLogDir is set for this server, give its zoo.cfg. To read only the newest snapshot, give that file'
  return (
    `The txn logs of this copy are in the server's dataLogDir, in ${copy}/${VERSION_DIRECTORY}. ` +
    `Copy the files log.* from there into ${directory}, and repeat this command. ` +
    'Only if there are none, give the newest snapshot'
  )
}

/**
 * Returns true if the directory holds snapshots that Apache ZooKeeper wrote, which is recognized by
 * the absence of Baton's lock file. The caller needs to know this for a directory without txn logs.
 * ZooKeeper always writes a txn log before it has any data, so its logs must then be in another
 * directory.
 */
async function isWrittenByZooKeeper(
  disk: Disk,
  directory: string,
  names: readonly string[],
): Promise<boolean> {
  if (!directory.endsWith(`/${VERSION_DIRECTORY}`)) return false
  if (!names.some(name => name.startsWith('snapshot.'))) return false
  return (await disk.stat(`${parentDirectory(directory)}/${LOCK}`)) === undefined
}

async function firstBytes(disk: Disk, path: string): Promise<string> {
  const file = await disk.open(path, 'read')
  try {
    return Buffer.from(await file.read(0, MAGIC_BYTES)).toString('hex')
  } finally {
    await file.close()
  }
}

export async function readState(
  run: Invocation,
  given: string,
  until?: HistoryPoint,
): Promise<HistoryState> {
  const { disk } = run.runtime
  const source = await identifySource(run, given)
  if (source.kind !== 'snapshot') return readHistory(disk, source.directories, until)
  if (until === undefined) return readSnapshotAlone(disk, source.path)
  throw new UnusableArgument(
    `${source.path} is a single snapshot; --at needs a directory that also has the txn logs`,
  )
}

/** Is like `readState`, but never falls back to an older state than the one that was asked for. */
export async function readStateToRestore(
  run: Invocation,
  given: string,
  until?: HistoryPoint,
): Promise<HistoryState> {
  const state = await readState(run, given, until)
  if (state.lostSnapshotPath === undefined) return state
  const zxid = formatZxid(state.lastZxid)
  throw new CommandFailure(
    `${state.lostSnapshotPath} cannot be read, and the other files end earlier, at zxid ${zxid}.`,
    `To restore that older state, add --at ${zxid}`,
  )
}
