/**
 * The locks that a server holds for its life: two servers on one directory would destroy it. The
 * logs have a lock of their own, since servers with a dataDir each may by mistake share a
 * dataLogDir.
 *
 * The lock is the operating system's and ends with the process. What the file says of its holder is
 * for people alone, who want to know which process to stop: nothing is decided by it.
 */
import { DiskError, formatAddress, readFile, withFile } from '@baton/runtime'
import type { Disk, DiskLock } from '@baton/runtime'
import type { ServerConfig } from '../config/config.ts'

const LOCK_FILE = 'baton.lock'
const LOG_LOCK_FILE = 'baton-log.lock'
const TEXT_BYTES_MAX = 1024

/** The process that a server runs in, as others find it. */
export interface ServerProcess {
  readonly id: number
  readonly host: string
}

/** What a lock file says of the server that holds it; the text may be an earlier one's. */
export interface LockHolder extends ServerProcess {
  /** host:port for clients, as it is configured. */
  readonly clientAddress: string
}

/** Another server uses a directory of ours; `code` is `ELOCKED`. */
export class DirectoryInUseError extends DiskError {
  /** undefined: it did not say who it is. */
  readonly holder: LockHolder | undefined
  constructor(cause: DiskError, holder: LockHolder | undefined) {
    const who = holder === undefined ? '' : `: pid ${holder.id} on host ${holder.host}`
    super(cause.code, cause.path, cause.message + who)
    this.holder = holder
  }
}

export interface Locking {
  readonly config: Pick<ServerConfig, 'dataDir' | 'dataLogDir' | 'clientAddress'>
  /** Written into the lock files; undefined: nothing is. */
  readonly owner?: ServerProcess | undefined
}

/** Takes both locks or none; rejects with `DirectoryInUseError` where another process has one. */
export async function lockDirectories(disk: Disk, locking: Locking): Promise<DiskLock> {
  const { dataDir, dataLogDir } = locking.config
  const data = await lock(disk, `${dataDir}/${LOCK_FILE}`, locking)
  try {
    const log = await lock(disk, `${dataLogDir}/${LOG_LOCK_FILE}`, locking)
    return { release: async () => void (await Promise.all([data.release(), log.release()])) }
  } catch (error) {
    await data.release()
    throw error
  }
}

/** The server that uses one of the directories at present. Makes no file and no directory. */
export async function directoryUser(
  disk: Disk,
  { dataDir, dataLogDir }: Locking['config'],
): Promise<DirectoryInUseError | undefined> {
  for (const path of [`${dataDir}/${LOCK_FILE}`, `${dataLogDir}/${LOG_LOCK_FILE}`]) {
    if ((await disk.stat(path)) === undefined) continue
    try {
      await (await disk.lock(path)).release()
    } catch (error) {
      if (!(error instanceof DiskError) || error.code !== 'ELOCKED') throw error
      return new DirectoryInUseError(error, await readHolder(disk, path))
    }
  }
  return undefined
}

async function lock(disk: Disk, path: string, locking: Locking): Promise<DiskLock> {
  const held = await disk.lock(path).catch(async (error: unknown) => {
    if (!(error instanceof DiskError) || error.code !== 'ELOCKED') throw error
    throw new DirectoryInUseError(error, await readHolder(disk, path))
  })
  try {
    await writeHolder(disk, path, locking)
    return held
  } catch (error) {
    await held.release()
    throw error
  }
}

/** Not synced: it is of no use after a crash of the machine. */
async function writeHolder(disk: Disk, path: string, { config, owner }: Locking): Promise<void> {
  if (owner === undefined) return
  const clientAddress = formatAddress(config.clientAddress)
  const lines = [`pid=${owner.id}`, `host=${owner.host}`, `clientAddress=${clientAddress}`]
  await withFile(disk, path, 'write', async file => {
    await file.truncate(0)
    await file.write(0, new TextEncoder().encode(`${lines.join('\n')}\n`))
  })
}

async function readHolder(disk: Disk, path: string): Promise<LockHolder | undefined> {
  const bytes = await readFile(disk, path, TEXT_BYTES_MAX)
  const text = new TextDecoder().decode(bytes)
  const found = /^pid=(\d{1,15})\nhost=(.+)\nclientAddress=(.+)$/m.exec(text)
  if (found === null) return undefined
  return { id: Number(found[1]), host: found[2] ?? '', clientAddress: found[3] ?? '' }
}
