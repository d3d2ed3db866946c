import { decodeJson } from './stored-json.ts'
import CRC32 from 'crc-32'
import {
  DiskError,
  oneByOne,
  parentDirectory,
  readFile,
  removeIfThere,
  withFile,
  fail,
  succeed,
} from '@baton/runtime'
import type { Disk, DiskLock, Runtime, Result } from '@baton/runtime'

/*
 * The state file, which lets a restarted controller reattach to its ZooKeeper session and keep the
 * lock and the role. Anyone who can read it can take over the session, so it has mode 0600. Its
 * temporary file is created exclusively, so that a leftover with wider permissions is never reused.
 * `<path>.lock` is locked for the life of the process, because two controllers with the same
 * session would keep taking the connection from each other.
 *
 * The file is used only if its checksum is correct and the cluster, nameservice, NameNode, quorum
 * and boot id all match. Otherwise it is ignored with a warning. Its age does not matter: it is
 * written once per session, and only the server knows whether that session is still alive. An
 * expired session costs one refused reattach, whereas a wrong clock must not cost the role.
 *
 * If the directory is not writable, the controller runs without the file. A restart then waits for
 * the old lock to expire, and a second instance is not detected here.
 */

/** The fields that must all match before a stored session is used. */
export interface SessionKey {
  /** Any text that identifies the cluster, such as the shared edits URI. */
  readonly cluster: string
  readonly nameserviceId: string
  readonly namenodeId: string
  /**
   * The value of `ha.zookeeper.quorum`, followed by the parent znode. It matches a stored value if
   * the znode is the same and the two lists have at least one server in common.
   */
  readonly quorum: string
  /**
   * The kernel's boot id. A session from before a reboot must not be used, because the NameNode
   * process that was active then no longer exists.
   */
  readonly bootId: string
}

export interface StoredSession extends SessionKey {
  readonly sessionId: bigint
  readonly password: Uint8Array
  /** The negotiated session timeout. */
  readonly sessionTimeoutMs: number
  /** The wall-clock time of the write, only for information. */
  readonly savedAt: number
}

/** The error that is thrown if another controller process has locked the same state file. */
export class SecondInstanceError extends Error {
  override readonly name = 'SecondInstanceError'
  readonly path: string
  constructor(path: string) {
    super(
      `another controller is running with the state file ${path}: stop it first, or give ` +
        'this one a state directory of its own if it is for another NameNode',
    )
    this.path = path
  }
}

type Io = Pick<Runtime, 'disk' | 'logger'>

const FORMAT = 'baton-session-1'
const FILE_BYTES_MAX = 16 * 1024
const PASSWORD_BYTES_MAX = 256

export class SessionStore {
  readonly path: string
  /** True if the state directory can be used. If false, no session is stored or loaded. */
  readonly usable: boolean
  readonly #runtime: Io
  readonly #lock: DiskLock | undefined
  readonly #oneByOne = oneByOne()

  private constructor(runtime: Io, path: string, lock: DiskLock | undefined) {
    this.#runtime = runtime
    this.path = path
    this.#lock = lock
    this.usable = lock !== undefined
  }

  /** Creates the directory if necessary and takes the lock, or rejects with `SecondInstanceError`. */
  static async open(runtime: Io, path: string): Promise<SessionStore> {
    try {
      await runtime.disk.makeDirectory(parentDirectory(path))
      return new SessionStore(runtime, path, await runtime.disk.lock(`${path}.lock`))
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      if (error.code === 'ELOCKED') throw new SecondInstanceError(path)
      runtime.logger.warn(
        { path, code: error.code },
        `cannot use the state file ${path} (${error.message}): running without it. A restart of ` +
          'this controller will wait for its old lock to expire instead of keeping the role, and ' +
          'a second controller for this NameNode would not be detected. Make the directory writable.',
      )
      return new SessionStore(runtime, path, undefined)
    }
  }

  /** Returns the session that is stored for this key, if any. Warns about an unusable file. */
  load(key: SessionKey): Promise<StoredSession | undefined> {
    return this.#oneByOne(async () => {
      if (!this.usable) return undefined
      try {
        const bytes = await readFile(this.#runtime.disk, this.path, FILE_BYTES_MAX)
        if (bytes === undefined) return undefined
        return this.#judge(bytes, key)
      } catch (error) {
        if (!(error instanceof DiskError)) throw error
        return this.#ignored(`it cannot be read (${error.message})`)
      }
    })
  }

  /** Stores the session durably. After a disk error it logs a warning and resolves to false. */
  save(stored: StoredSession): Promise<boolean> {
    return this.#change('written', disk => replaceExclusively(disk, this.path, encode(stored)))
  }

  /** Deletes the stored session durably. Resolves to false after a disk error. */
  clear(): Promise<boolean> {
    return this.#change('removed', async disk => {
      await removeIfThere(disk, this.path)
      await disk.syncDirectory(parentDirectory(this.path))
    })
  }

  /** Releases the lock on the state file after all pending operations. The file is not deleted. */
  close(): Promise<void> {
    return this.#oneByOne(async () => {
      try {
        await this.#lock?.release()
      } catch (error) {
        // A failure to unlock is only logged. The kernel releases the file lock when this process
        // exits.
        if (!(error instanceof DiskError)) throw error
        const fields = { path: this.path, code: error.code }
        this.#runtime.logger.warn(fields, `the lock of ${this.path} could not be released`)
      }
    })
  }

  #judge(bytes: Uint8Array, key: SessionKey): StoredSession | undefined {
    const decoded = decode(bytes)
    if (!decoded.ok) return this.#ignored(decoded.reason)
    const stored = decoded.value
    const foreign = KEY_FIELDS.find(field =>
      field === 'quorum' ? !isSameService(stored[field], key[field]) : stored[field] !== key[field],
    )
    if (foreign === undefined) return stored
    if (foreign === 'bootId') {
      return this.#ignored('it was written before this host was last started')
    }
    return this.#ignored(
      `it is for ${foreign} "${stored[foreign]}", but this controller has "${key[foreign]}"`,
    )
  }

  #ignored(reason: string): undefined {
    this.#runtime.logger.warn(
      { path: this.path },
      `the state file ${this.path} is not used: ${reason}. Starting with a new session`,
    )
    return undefined
  }

  #change(what: string, change: (disk: Disk) => Promise<void>): Promise<boolean> {
    return this.#oneByOne(async () => {
      if (!this.usable) return false
      try {
        await change(this.#runtime.disk)
        return true
      } catch (error) {
        if (!(error instanceof DiskError)) throw error
        this.#runtime.logger.warn(
          { path: this.path, code: error.code },
          `the state file ${this.path} could not be ${what} (${error.message}): ` +
            'this controller might lose the lock when it restarts, which would cause a failover',
        )
        return false
      }
    })
  }
}

/**
 * True if two ZooKeeper connect strings have the same path and at least one host in common. The
 * match is loose so that a restarted controller still reuses its session after a switch to the TLS
 * ports or the replacement of a server. A wrong match is harmless: a different ensemble rejects the
 * session, and the controller opens a new one.
 */
function isSameService(stored: string, own: string): boolean {
  const [, list = '', path] = SERVICE.exec(stored) ?? []
  const [, ownList = '', ownPath] = SERVICE.exec(own) ?? []
  const hosts = parseHosts(list)
  return path === ownPath && parseHosts(ownList).some(host => hosts.includes(host))
}

/** Splits a quorum into the list of servers and the rest: the chroot and the parent znode. */
const SERVICE = /^([^/]*)(.*)$/

function parseHosts(list: string): readonly string[] {
  const hosts = list.split(',').map(server => server.trim().replace(/:\d+$/, '').toLowerCase())
  return hosts.filter(host => host !== '')
}

const KEY_FIELDS = ['cluster', 'nameserviceId', 'namenodeId', 'quorum', 'bootId'] as const

/** Replaces the file atomically and durably, through a temporary file that is always new. */
export async function replaceExclusively(
  disk: Disk,
  path: string,
  content: Uint8Array,
): Promise<void> {
  const aside = `${path}.tmp`
  await removeIfThere(disk, aside)
  await withFile(disk, aside, 'create', async file => {
    await file.append(content)
    await file.sync()
  })
  await disk.rename(aside, path)
  await disk.syncDirectory(parentDirectory(path))
}

/** The fields of the state file, in the order in which they enter its checksum. */
interface SessionFields extends SessionKey {
  readonly sessionId: string
  readonly password: string
  readonly sessionTimeoutMs: number
  readonly savedAt: number
}

function encode(stored: StoredSession): Uint8Array {
  const session = inOrder({
    ...stored,
    sessionId: `0x${BigInt.asUintN(64, stored.sessionId).toString(16)}`,
    password: Buffer.from(stored.password).toString('hex'),
  })
  const text = JSON.stringify({ format: FORMAT, crc32: checksumOf(session), session }, null, 2)
  return new TextEncoder().encode(text + '\n')
}

function decode(bytes: Uint8Array): Result<StoredSession> {
  const outer = decodeJson<{
    format: string
    crc32: string
    session: Partial<SessionFields> | null
  }>(bytes)
  if (outer === undefined) return fail('it is damaged (not JSON)')
  if (outer.format !== FORMAT) return fail(`its format is not ${FORMAT}`)
  const raw = outer.session ?? {}
  if (!isSessionFields(raw)) return fail('it is damaged (fields are missing)')
  const session = inOrder(raw)
  if (checksumOf(session) !== outer.crc32) return fail('it is damaged (wrong checksum)')
  return succeed({
    ...session,
    sessionId: BigInt.asIntN(64, BigInt(session.sessionId)),
    password: new Uint8Array(Buffer.from(session.password, 'hex')),
  })
}

function inOrder(fields: SessionFields): SessionFields {
  return {
    cluster: fields.cluster,
    nameserviceId: fields.nameserviceId,
    namenodeId: fields.namenodeId,
    quorum: fields.quorum,
    bootId: fields.bootId,
    sessionId: fields.sessionId,
    password: fields.password,
    sessionTimeoutMs: fields.sessionTimeoutMs,
    savedAt: fields.savedAt,
  }
}

function isSessionFields(raw: Partial<SessionFields>): raw is SessionFields {
  const { sessionId, password, sessionTimeoutMs, savedAt } = raw
  return (
    KEY_FIELDS.every(field => typeof raw[field] === 'string') &&
    typeof sessionId === 'string' &&
    /^0x[0-9a-f]{1,16}$/.test(sessionId) &&
    typeof password === 'string' &&
    /^(?:[0-9a-f]{2})*$/.test(password) &&
    password.length <= 2 * PASSWORD_BYTES_MAX &&
    Number.isSafeInteger(sessionTimeoutMs) &&
    Number.isFinite(savedAt)
  )
}

/** CRC-32 (IEEE). It detects torn writes and careless edits, not an attacker's changes. */
function checksumOf(session: SessionFields): string {
  const crc = CRC32.buf(new TextEncoder().encode(JSON.stringify(session)))
  return (crc >>> 0).toString(16).padStart(8, '0')
}
