import { decodeJson } from '../stored-json.ts'
import CRC32 from 'crc-32'
import {
  DiskError,
  oneByOne,
  parentDirectory,
  readFile,
  removeIfThere,
  withFile,
} from '@baton/runtime'
import type { Disk, DiskLock, Runtime } from '@baton/runtime'

/*
 * The one file that lets a restarted controller take its ZooKeeper session up again, and with it
 * the lock and the role. Who can read it can take the session over, so the disk makes it with mode
 * 0600 and it is written aside *exclusively*: a file left there with wider rights is removed, not
 * reused. The lock beside it (`<path>.lock`) is held for the life of the process: two controllers
 * for one NameNode with one session would fight over a single connection at the server.
 *
 * What is read back is used only if it is whole (checksum) and about the very same thing: cluster,
 * nameservice, NameNode, quorum, boot of this host. Anything else is as good as no file, with a
 * warning that names it. Age is not judged by the clock: a session stays alive as long as its
 * controller pings, the file is written once per session, and only the server knows whether it
 * still lives. A wrong guess costs one refused re-attach; a wrong clock must not cost the role.
 *
 * Where the directory cannot be written the controller runs without: a restart then waits for the
 * old lock to expire, and a second instance is not noticed here.
 */

/** What a stored session is bound to; all must match. */
export interface SessionKey {
  /** Any text that tells clusters apart, such as the shared edits URI. */
  readonly cluster: string
  readonly nameserviceId: string
  readonly namenodeId: string
  /** `ha.zookeeper.quorum` with the parent znode, as configured; one server in common is enough. */
  readonly quorum: string
  /** The kernel's boot id: after a reboot the NameNode the role was held for is gone. */
  readonly bootId: string
}

export interface StoredSession extends SessionKey {
  readonly sessionId: bigint
  readonly password: Uint8Array
  /** As negotiated, ms. */
  readonly sessionTimeoutMs: number
  /** Wall time of the write, for people. */
  readonly savedAt: number
}

/** Another process holds the lock of this state file. */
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

const FORMAT = 'baton-session-1'
const FILE_BYTES_MAX = 16 * 1024
const PASSWORD_BYTES_MAX = 256

export class SessionStore {
  readonly path: string
  /** False: the directory cannot be used, nothing is kept and nothing found. */
  readonly usable: boolean
  readonly #runtime: Pick<Runtime, 'disk' | 'logger'>
  readonly #lock: DiskLock | undefined
  readonly #oneByOne = oneByOne()

  private constructor(
    runtime: Pick<Runtime, 'disk' | 'logger'>,
    path: string,
    lock: DiskLock | undefined,
  ) {
    this.#runtime = runtime
    this.path = path
    this.#lock = lock
    this.usable = lock !== undefined
  }

  /**
   * Makes the directory where needed and takes the lock. Rejects with `SecondInstanceError`. A file
   * that an earlier version left at `formerPath` is moved here.
   */
  static async open(
    runtime: Pick<Runtime, 'disk' | 'logger'>,
    path: string,
    formerPath = path,
  ): Promise<SessionStore> {
    try {
      await runtime.disk.makeDirectory(parentDirectory(path))
      if (formerPath !== path) await moveFormer(runtime, formerPath, path)
      return new SessionStore(runtime, path, await runtime.disk.lock(`${path}.lock`))
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      if (error.code === 'ELOCKED') throw new SecondInstanceError(path)
      runtime.logger.warn(
        { path, code: error.code },
        `cannot use the state file ${path} (${error.message}): running without it. A restart of ` +
          'this controller will wait for its old lock to expire instead of keeping the role, and ' +
          'a second controller for this NameNode is not noticed. Make the directory writable.',
      )
      return new SessionStore(runtime, path, undefined)
    }
  }

  /** The session stored for exactly this key, or undefined; a file that is no use is warned of. */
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

  /** Durable once it resolves true. False: it could not be written, which was warned of. */
  save(stored: StoredSession): Promise<boolean> {
    return this.#oneByOne(async () => {
      if (!this.usable) return false
      try {
        await replaceExclusively(this.#runtime.disk, this.path, encode(stored))
        return true
      } catch (error) {
        return this.#failed('written', error)
      }
    })
  }

  /** Forgets the session; durable once it resolves true. */
  clear(): Promise<boolean> {
    return this.#oneByOne(async () => {
      if (!this.usable) return false
      try {
        await removeIfThere(this.#runtime.disk, this.path)
        await this.#runtime.disk.syncDirectory(parentDirectory(this.path))
        return true
      } catch (error) {
        return this.#failed('removed', error)
      }
    })
  }

  /** Releases the lock, after what was begun has ended. The file stays. */
  close(): Promise<void> {
    return this.#oneByOne(async () => {
      try {
        await this.#lock?.release()
      } catch (error) {
        // The process is about to end, and the kernel drops the lock with it.
        if (!(error instanceof DiskError)) throw error
        const fields = { path: this.path, code: error.code }
        this.#runtime.logger.warn(fields, `the lock of ${this.path} could not be given back`)
      }
    })
  }

  #judge(bytes: Uint8Array, key: SessionKey): StoredSession | undefined {
    const stored = decode(bytes)
    if (typeof stored === 'string') return this.#ignored(stored)
    const foreign = KEY_FIELDS.find(field =>
      field === 'quorum' ? !isSameService(stored[field], key[field]) : stored[field] !== key[field],
    )
    if (foreign === undefined) return stored
    if (foreign === 'bootId') {
      return this.#ignored('it was written before this host was last started')
    }
    return this.#ignored(
      `it is for ${foreign} "${stored[foreign]}", this controller has "${key[foreign]}"`,
    )
  }

  #ignored(reason: string): undefined {
    this.#runtime.logger.warn(
      { path: this.path },
      `the state file ${this.path} is not used: ${reason}. Starting with a new session`,
    )
    return undefined
  }

  #failed(what: string, error: unknown): false {
    if (!(error instanceof DiskError)) throw error
    this.#runtime.logger.warn(
      { path: this.path, code: error.code },
      `the state file ${this.path} could not be ${what} (${error.message}): ` +
        'a restart of this controller may not keep the role',
    )
    return false
  }
}

/**
 * The same place at a server of both lists: the role stays where the controllers change to the ports
 * with TLS, or a server is replaced. Should it be another service all the same, that does not know
 * the session, and a new one begins.
 */
function isSameService(stored: string, own: string): boolean {
  const [, list = '', place] = SERVICE.exec(stored) ?? []
  const [, ownList = '', ownPlace] = SERVICE.exec(own) ?? []
  const hosts = hostsOf(list)
  return place === ownPlace && hostsOf(ownList).some(host => hosts.includes(host))
}

/** The list of servers, then chroot and parent znode. */
const SERVICE = /^([^/]*)(.*)$/

function hostsOf(list: string): readonly string[] {
  const hosts = list.split(',').map(server => server.trim().replace(/:\d+$/, '').toLowerCase())
  return hosts.filter(host => host !== '')
}

const KEY_FIELDS = ['cluster', 'nameserviceId', 'namenodeId', 'quorum', 'bootId'] as const

/**
 * By its content: the two may be on different file systems. It replaces what is there: the earlier
 * version was the last to run, as after a way back to it and forward again.
 */
async function moveFormer(
  { disk, logger }: Pick<Runtime, 'disk' | 'logger'>,
  from: string,
  to: string,
): Promise<void> {
  const content = await readFile(disk, from, FILE_BYTES_MAX)
  if (content === undefined) return
  // The earlier version itself may still run, and holds the lock there.
  const lock = await disk.lock(`${from}.lock`)
  await replaceExclusively(disk, to, content)
  await disk.remove(from)
  await disk.remove(`${from}.lock`)
  await lock.release()
  logger.info({ from, to }, `the state file of an earlier version was moved from ${from} to ${to}`)
}

/** Durable once it resolves: the file then holds `content`, and until then what it held. */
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

/** The fields in the order in which the checksum covers them. */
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

/** The session, or why it is none. Takes any bytes. */
function decode(bytes: Uint8Array): StoredSession | string {
  const outer = decodeJson<{
    format: string
    crc32: string
    session: Partial<SessionFields> | null
  }>(bytes)
  if (outer === undefined) return 'it is damaged (not JSON)'
  if (outer.format !== FORMAT) return `its format is not ${FORMAT}`
  const raw = outer.session ?? {}
  if (!isSessionFields(raw)) return 'it is damaged (fields are missing)'
  const session = inOrder(raw)
  if (checksumOf(session) !== outer.crc32) return 'it is damaged (wrong checksum)'
  return {
    ...session,
    sessionId: BigInt.asIntN(64, BigInt(session.sessionId)),
    password: new Uint8Array(Buffer.from(session.password, 'hex')),
  }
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

/** CRC-32 (IEEE): against torn writes and careless editing, not against an attacker. */
function checksumOf(session: SessionFields): string {
  const crc = CRC32.buf(new TextEncoder().encode(JSON.stringify(session)))
  return (crc >>> 0).toString(16).padStart(8, '0')
}
