import { CreateMode } from '@baton/client'
import type { ACL, ZooKeeper } from '@baton/client'
import { DiskError, parentDirectory, readFile, within } from '@baton/runtime'
import type { Cancel, Runtime } from '@baton/runtime'
import { decodeJson, encodeJson } from './stored-json.ts'
import type { Pause, PauseRecord } from '../core/pause-requests.ts'
import type { InputBody } from '../core/inputs-and-effects.ts'
import { mergeRecords, toPause, sameRecords } from '../core/election/pauses.ts'
import { replaceExclusively } from './session-store.ts'

/*
 * Stores the pauses in two places. A file next to the state file serves this controller after a
 * restart, even if ZooKeeper is down. A znode next to the lock informs the controllers that were
 * unreachable when the pause was set. A controller that has newer records writes them to the znode.
 *
 * The znode is read and watched in the election's session, before that session requests the lock.
 * ZooKeeper answers a session's requests in order. So a pause that was written before the lock was
 * won is known here before the breadcrumb is read, which is the core's last check before fencing.
 */
const FILE_BYTES_MAX = 1024 * 1024
/** The longest time that a pause request waits for the file to be written. */
const WRITE_LIMIT_MS = 2000
const RETRY_MS = 1000
const REWRITE_MS = 5000

export interface PauseStoreOptions {
  readonly runtime: Pick<Runtime, 'clock' | 'disk' | 'logger'>
  /** The path of the pause file. */
  readonly path: string
  readonly parentPath: string
  readonly acl: readonly ACL[]
  readonly step: (input: InputBody) => void
  /** False while the znode may be that of another cluster, which our pauses must not affect. */
  readonly mayShare: () => boolean
}

export class PauseStore {
  readonly #options: PauseStoreOptions
  readonly #znode: string
  #records: readonly PauseRecord[] = []
  #written: Promise<void> = Promise.resolve()
  #cancelRewrite: Cancel | undefined
  #client: ZooKeeper | undefined
  /** The contents of the znode. Undefined before it is read and while it is being written. */
  #shared: { readonly records: readonly PauseRecord[]; readonly version: number } | undefined
  /** Why the pauses would not survive a restart of this controller. Empty if they would. */
  problem = ''

  constructor(options: PauseStoreOptions) {
    this.#options = options
    this.#znode = `${options.parentPath}/${PAUSES_ZNODE}`
  }

  /** Reads the records that the previous run stored. */
  async load(): Promise<readonly PauseRecord[]> {
    const { runtime, path } = this.#options
    const ignore = (why: string): readonly PauseRecord[] => {
      const text = `${path} ${why}: this controller will learn of pauses only from the coordination service`
      runtime.logger.warn({ path }, text)
      return []
    }
    try {
      const bytes = await readFile(runtime.disk, path, FILE_BYTES_MAX)
      return bytes === undefined ? [] : (decodePauses(bytes) ?? ignore('is damaged'))
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      return ignore(`cannot be read (${error.message})`)
    }
  }

  keep(records: readonly PauseRecord[]): void {
    this.#records = records
    this.#save()
    this.#share()
  }

  #save(): void {
    this.#written = this.#written.then(() => this.#write(this.#records))
  }

  /** Resolves when all records are in the file, or when the time limit for that has passed. */
  async whenWritten(): Promise<void> {
    const { runtime, path } = this.#options
    const written = this.#written.then(() => true)
    if (await within(runtime.clock, WRITE_LIMIT_MS, written)) return
    this.problem = `the pause has not been written to ${path}: the disk does not answer`
  }

  async #write(records: readonly PauseRecord[]): Promise<void> {
    const { runtime, path } = this.#options
    this.#cancelRewrite?.()
    try {
      await runtime.disk.makeDirectory(parentDirectory(path))
      await replaceExclusively(runtime.disk, path, encodeJson({ pauses: records }))
      this.problem = ''
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#cancelRewrite = runtime.clock.every(REWRITE_MS, () => this.#save(), {
        inBackground: true,
      })
      const problem = `a pause cannot be written to ${path} (${error.message})`
      if (problem === this.problem) return
      this.problem = problem
      runtime.logger.warn(
        { path },
        `${this.problem}: the pause may be lost if this controller restarts`,
      )
    }
  }

  /**
   * Reads the znode with the pauses and sets a watch on it. Call this whenever a ZooKeeper session
   * has connected, before any other request is sent.
   */
  follow(client: ZooKeeper): void {
    this.#client = client
    this.#read(client)
  }

  readonly #onChanged = (): void => {
    if (this.#client !== undefined) this.#read(this.#client)
  }

  #read(client: ZooKeeper): void {
    this.#shared = undefined
    const path = this.#znode
    // Only `exists` can set a watch on a znode that does not exist yet.
    client.submit({ kind: 'exists', path, watch: this.#onChanged }, () => {})
    client.submit({ kind: 'getData', path }, (error, value) => {
      if (client !== this.#client) return
      if (error !== undefined && BUSY.has(error.codeName)) return this.#readLater(client)
      // Any error other than `noNode` ends the connection. The znode is read again after the
      // reconnect.
      if (error !== undefined && error.codeName !== 'noNode') return
      const records = (value?.data && decodePauses(value.data)) ?? []
      this.#shared = { records, version: value?.stat.version ?? NO_ZNODE }
      if (records.length > 0) this.#options.step({ kind: 'pausesReceived', records })
      this.#share()
    })
  }

  #readLater(client: ZooKeeper): void {
    this.#options.runtime.clock.after(RETRY_MS, () => {
      if (client === this.#client) this.#read(client)
    })
  }

  #share(): void {
    const client = this.#client
    const shared = this.#shared
    if (client === undefined || shared === undefined) return
    const records = mergeRecords(shared.records, this.#records)
    if (sameRecords(records, shared.records)) return
    this.#shared = undefined
    if (!this.#options.mayShare()) return this.#readLater(client)
    const path = this.#znode
    const data = encodeJson({ pauses: records })
    const { version } = shared
    const reply = (error: { readonly codeName: string } | undefined): void => {
      if (error === undefined || client !== this.#client) return
      // Another controller has written the znode first. Read it again now instead of waiting for
      // the watch, which may already have fired for an earlier change.
      if (RACES.has(error.codeName)) return this.#read(client)
      if (LATER.has(error.codeName)) return this.#readLater(client)
      const text = `${path} cannot be written (${error.codeName}): controllers that are down now may not learn of the pause`
      this.#options.runtime.logger.warn({ path }, text)
    }
    if (version === NO_ZNODE) {
      const { acl } = this.#options
      client.submit({ kind: 'create', path, data, acl, mode: CreateMode.persistent }, reply)
    } else client.submit({ kind: 'setData', path, data, version }, reply)
  }
}

const NO_ZNODE = -1
const RACES: ReadonlySet<string> = new Set(['badVersion', 'nodeExists'])
/**
 * ZooKeeper errors that are retried later: the server is busy, or (`noNode`) the parent znode is
 * missing, as during -formatZK.
 */
const BUSY: ReadonlySet<string> = new Set(['throttledOp', 'requestTimeout'])
const LATER: ReadonlySet<string> = new Set(['noNode', ...BUSY])

/** The name of the znode with the pauses, under the nameservice's parent znode. */
export const PAUSES_ZNODE = 'BatonPauses'

/** Decodes the data of the pause znode and returns the pauses in effect at `nowMs`. */
export function pausesHolding(data: Uint8Array, nowMs: number): readonly Pause[] {
  return (decodePauses(data) ?? []).filter(({ untilMs }) => untilMs > nowMs).map(toPause)
}

/** Decodes the pause file or the pause znode. Returns undefined if it is not a list of pauses. */
function decodePauses(bytes: Uint8Array): readonly PauseRecord[] | undefined {
  const { pauses } = decodeJson<{ pauses: unknown }>(bytes) ?? {}
  return Array.isArray(pauses) ? pauses.filter(isRecord) : undefined
}

function isRecord(value: unknown): value is PauseRecord {
  if (!isPause(value)) return false
  const { changedMs, covered } = value as Partial<PauseRecord>
  return Number.isSafeInteger(changedMs) && (covered === undefined || isPause(covered))
}

function isPause(value: unknown): value is Pause {
  const { namenodeId, reason, owner, sinceMs, untilMs } = (value ?? {}) as Partial<Pause>
  return (
    (namenodeId === undefined || typeof namenodeId === 'string') &&
    [reason, owner].every(text => typeof text === 'string') &&
    [sinceMs, untilMs].every(Number.isSafeInteger)
  )
}
