import { CreateMode } from '@baton/client'
import type { ACL, WatchedEvent, ZooKeeper } from '@baton/client'
import { DiskError, parentDirectory, readFile, within } from '@baton/runtime'
import type { Runtime } from '@baton/runtime'
import { decodeJson, encodeJson } from '../stored-json.ts'
import type { Pause, PauseRecord } from '../control/pause-requests.ts'
import type { InputBody } from '../core/inputs-and-effects.ts'
import { mergeRecords, pauseOf, sameRecords } from '../core/pauses.ts'
import { replaceExclusively } from './session-store.ts'

/*
 * Pauses in two places. The file beside the state file is for our own restart, also while the
 * coordination service is away. The znode beside the lock tells the controllers that nobody reached
 * when the pause was set. Whoever knows more than the znode writes it there.
 *
 * The znode is read and watched in the session of the election, before that asks for the lock.
 * ZooKeeper answers a session in order: so a pause that was written before the lock was won is known
 * here before the breadcrumb is, and that is the last thing the core looks at before it fences.
 */
const FILE_BYTES_MAX = 1024 * 1024
/** So long whoever sets a pause waits for our disk. */
const WRITE_LIMIT_MS = 2000
const RETRY_MS = 1000

export interface PauseStoreOptions {
  readonly runtime: Pick<Runtime, 'clock' | 'disk' | 'logger'>
  /** Of the file. */
  readonly path: string
  readonly parentPath: string
  readonly acl: readonly ACL[]
  readonly step: (input: InputBody) => void
}

export class PauseStore {
  readonly #options: PauseStoreOptions
  readonly #znode: string
  #records: readonly PauseRecord[] = []
  #written: Promise<void> = Promise.resolve()
  #client: ZooKeeper | undefined
  /** What the znode holds; undefined: not read yet, or being written. */
  #shared: { readonly records: readonly PauseRecord[]; readonly version: number } | undefined
  /** Why a restart of this controller would not know of the pauses; empty: it would. */
  problem = ''

  constructor(options: PauseStoreOptions) {
    this.#options = options
    this.#znode = `${options.parentPath}/${PAUSES_ZNODE}`
  }

  /** What the run before knew. */
  async load(): Promise<readonly PauseRecord[]> {
    const { runtime, path } = this.#options
    try {
      const bytes = await readFile(runtime.disk, path, FILE_BYTES_MAX)
      if (bytes === undefined) return []
      const records = decodePauses(bytes)
      if (records !== undefined) return records
      runtime.logger.warn({ path }, `${path} is damaged: pauses are known from the others alone`)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      const text = `${path} cannot be read (${error.message}): pauses are known from the others alone`
      runtime.logger.warn({ path }, text)
    }
    return []
  }

  keep(records: readonly PauseRecord[]): void {
    this.#records = records
    this.#written = this.#written.then(() => this.#write(records))
    this.#share()
  }

  /** Resolves once all that was to be kept is in the file, or could not be written in time. */
  async whenWritten(): Promise<void> {
    const { runtime, path } = this.#options
    const written = this.#written.then(() => true)
    if (await within(runtime.clock, WRITE_LIMIT_MS, written)) return
    this.problem = `a pause is not yet written to ${path}: the disk does not answer`
  }

  async #write(records: readonly PauseRecord[]): Promise<void> {
    const { runtime, path } = this.#options
    try {
      await runtime.disk.makeDirectory(parentDirectory(path))
      await replaceExclusively(runtime.disk, path, encodeJson({ pauses: records }))
      this.problem = ''
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.problem = `a pause cannot be written to ${path} (${error.message})`
      runtime.logger.warn({ path }, `${this.problem}: a restart may not know of it`)
    }
  }

  /** `client`: a session that has just been connected, before anything else is asked in it. */
  follow(client: ZooKeeper): void {
    this.#client = client
    this.#read(client)
  }

  readonly #onChanged = (_event: WatchedEvent): void => {
    if (this.#client !== undefined) this.#read(this.#client)
  }

  #read(client: ZooKeeper): void {
    this.#shared = undefined
    const path = this.#znode
    // Only `exists` leaves a watch where there is none yet.
    client.submit({ kind: 'exists', path, watch: this.#onChanged }, () => {})
    client.submit({ kind: 'getData', path }, (error, value) => {
      if (client !== this.#client) return
      if (error !== undefined && BUSY.has(error.codeName)) return this.#readLater(client)
      // Whatever else went wrong goes with the connection, and the next one asks again.
      if (error !== undefined && error.codeName !== 'noNode') return
      const records = (value?.data && decodePauses(value.data)) ?? []
      this.#shared = { records, version: value?.stat.version ?? NO_ZNODE }
      if (records.length > 0) this.#options.step({ kind: 'pausesTold', records })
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
    const path = this.#znode
    const data = encodeJson({ pauses: records })
    const { version } = shared
    const reply = (error: { readonly codeName: string } | undefined): void => {
      if (error === undefined || client !== this.#client) return
      // Another controller was faster: the watch tells, too, but perhaps of an earlier change.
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
/** `noNode`: the parent is gone, too, as while somebody formats it. */
const BUSY: ReadonlySet<string> = new Set(['throttledOp', 'requestTimeout'])
const LATER: ReadonlySet<string> = new Set(['noNode', ...BUSY])

/** Where the pauses of a nameservice are, below the znode of its election. */
export const PAUSES_ZNODE = 'BatonPauses'

/** The pauses in the data of that znode that hold at `nowMs`. */
export function pausesHolding(data: Uint8Array, nowMs: number): readonly Pause[] {
  return (decodePauses(data) ?? []).filter(({ untilMs }) => untilMs > nowMs).map(pauseOf)
}

/** undefined: the bytes are none of ours. */
function decodePauses(bytes: Uint8Array): readonly PauseRecord[] | undefined {
  const { pauses } = decodeJson<{ pauses: unknown }>(bytes) ?? {}
  return Array.isArray(pauses) ? pauses.filter(isRecord) : undefined
}

function isRecord(value: unknown): value is PauseRecord {
  const { namenodeId, reason, owner, sinceMs, untilMs, changedMs } = (value ??
    {}) as Partial<PauseRecord>
  return (
    (namenodeId === undefined || typeof namenodeId === 'string') &&
    [reason, owner].every(text => typeof text === 'string') &&
    [sinceMs, untilMs, changedMs].every(Number.isSafeInteger)
  )
}
