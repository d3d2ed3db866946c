/**
 * The locks that a server holds while it runs, because two servers would corrupt a shared
 * directory. The logs have their own lock, since servers with separate dataDirs may share a
 * dataLogDir by mistake.
 *
 * These are operating system locks, which end with the process. The text in a lock file only tells
 * an operator which process to stop.
 */
import { DiskError, formatAddress, readFile, withFile } from '@baton/runtime'
import type { Disk, DiskLock } from '@baton/runtime'
import type { ServerConfig } from '../../config/config.ts'
import type { ServerProcess } from '../../config/server-options.ts'

const LOCK_FILE = 'baton.lock'
const LOG_LOCK_FILE = 'baton-log.lock'
const TEXT_BYTES_MAX = 1024

/** The server that a lock file names as its holder. That server may have exited since. */
export interface LockHolder extends ServerProcess {
  /** The configured client address, as host:port. */
  readonly clientAddress: string
}

/** Another server is using one of our directories. `code` is `ELOCKED`. */
export class DirectoryInUseError extends DiskError {
  /** Undefined if the lock file does not name its holder. */
  readonly holder: LockHolder | undefined
  constructor(cause: DiskError, holder: LockHolder | undefined) {
    const who = holder === undefined ? '' : `: pid ${holder.id} on host ${holder.host}`
    super(cause.code, cause.path, cause.message + who)
    this.holder = holder
  }
}

export interface Locking {
  readonly config: Pick<ServerConfig, 'dataDir' | 'dataLogDir' | 'clientAddress'>
  /**
   * The process to record in the lock files. If this is undefined, the locks are taken but no text
   * is written into the files.
   */
  readonly owner?: ServerProcess | undefined
}

/**
 * Locks both the data directory and the log directory, or neither. Rejects with
 * `DirectoryInUseError` if another process holds one of the locks.
 */
export async function lockDirectories(disk: Disk, locking: Locking): Promise<DiskLock> {
  const [dataPath, logPath] = lockFiles(locking.config)
  const data = await lock(disk, dataPath, locking)
  try {
    const log = await lock(disk, logPath, locking)
    return { release: async () => void (await Promise.all([data.release(), log.release()])) }
  } catch (error) {
    await data.release()
    throw error
  }
}

/** Returns an error that names the server that uses these directories, if any. Creates no files. */
export async function directoryUser(
  disk: Disk,
  config: Pick<ServerConfig, 'dataDir' | 'dataLogDir'>,
): Promise<DirectoryInUseError | undefined> {
  for (const path of lockFiles(config)) {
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

async function writeHolder(disk: Disk, path: string, locking: Locking): Promise<void> {
  if (locking.owner === undefined) return
  await withFile(disk, path, 'write', async file => {
    await file.truncate(0)
    await file.write(0, holderText(locking))
  })
}

/** Writes the same text into both lock files again and syncs it, as a test of their disks. */
export async function rewriteLockFiles(disk: Disk, locking: Locking): Promise<void> {
  for (const path of lockFiles(locking.config)) {
    await withFile(disk, path, 'write', file => file.writeDurably(0, holderText(locking)))
  }
}

function lockFiles({ dataDir, dataLogDir }: Pick<ServerConfig, 'dataDir' | 'dataLogDir'>) {
  return [`${dataDir}/${LOCK_FILE}`, `${dataLogDir}/${LOG_LOCK_FILE}`] as const
}

function holderText({ config, owner }: Locking): Uint8Array {
  const clientAddress = formatAddress(config.clientAddress)
  const lines = owner && [`pid=${owner.id}`, `host=${owner.host}`, `clientAddress=${clientAddress}`]
  return new TextEncoder().encode(`${lines?.join('\n') ?? ''}\n`)
}

async function readHolder(disk: Disk, path: string): Promise<LockHolder | undefined> {
  const bytes = await readFile(disk, path, TEXT_BYTES_MAX)
  const text = new TextDecoder().decode(bytes)
  const found = /^pid=(\d{1,15})\nhost=(.+)\nclientAddress=(.+)$/m.exec(text)
  if (found === null) return undefined
  return { id: Number(found[1]), host: found[2] ?? '', clientAddress: found[3] ?? '' }
}
