import { DiskError, everyOnBeat, readFile, withFile } from '@baton/runtime'
import type { Cancel, Disk, Runtime } from '@baton/runtime'
import type { Identity, ServiceState } from '@baton/hadoop'
import type { LastSeen } from '../core/events.ts'

/*
 * Records when the controller was last running and when its NameNode last reported active. The
 * small file next to the state file is overwritten every two seconds. If all processes are killed
 * at once, only this file shows when the outage began. It is never synced, so a power loss may lose
 * the last half minute.
 */
const EVERY_MS = 2_000
/** A write that is not synced takes this long only if the disk hangs. */
const HUNG_AFTER_MS = 8_000
const ENDING = '.alive'
const VERSION = 1
const BYTES_MAX = 1_000
/** Records are padded to this length, so that each one overwrites the previous one completely. */
const LENGTH = 250

export interface HeartbeatRecord extends Identity, LastSeen {}

export class Heartbeat {
  readonly #runtime: Pick<Runtime, 'clock' | 'disk'>
  readonly #path: string
  readonly #owner: Identity
  #activeAtMs: number | undefined
  #writingSinceMs: number | undefined
  #cancel: Cancel = () => {}

  /** `name` is the path of the state file, without its extension. */
  constructor(runtime: Pick<Runtime, 'clock' | 'disk'>, name: string, owner: Identity) {
    this.#runtime = runtime
    this.#path = `${name}${ENDING}`
    this.#owner = owner
  }

  /** Reads the record of the previous run. Call this before `begin`. */
  async earlier(): Promise<LastSeen | undefined> {
    const { aliveAtMs, activeAtMs } = (await readOne(this.#runtime.disk, this.#path)) ?? {}
    if (aliveAtMs === undefined) return undefined
    this.#activeAtMs ??= activeAtMs
    return { aliveAtMs, ...(activeAtMs === undefined ? {} : { activeAtMs }) }
  }

  /** The wall-clock time at which the NameNode last reported active, if it ever did. */
  get activeAtMs(): number | undefined {
    return this.#activeAtMs
  }

  /** The path of the file while a write to it hangs. Otherwise undefined. */
  get hungPath(): string | undefined {
    const now = this.#runtime.clock.now()
    return now - (this.#writingSinceMs ?? now) > HUNG_AFTER_MS ? this.#path : undefined
  }

  /** Records a state that the NameNode has reported. */
  heard(state: ServiceState): void {
    if (state === 'active') this.#activeAtMs = this.#runtime.clock.wallTime()
  }

  begin(): void {
    void this.#beat()
    this.#cancel = everyOnBeat(this.#runtime.clock, EVERY_MS, () => void this.#beat())
  }

  stop(): void {
    this.#cancel()
  }

  /**
   * Writes the heartbeat file in the background. It does nothing while the previous write is still
   * pending, so that writes do not pile up on a hung disk.
   */
  async #beat(): Promise<void> {
    if (this.#writingSinceMs !== undefined) return
    const { clock, disk } = this.#runtime
    this.#writingSinceMs = clock.now()
    try {
      const seen = { aliveAtMs: clock.wallTime(), activeAtMs: this.#activeAtMs }
      const text = JSON.stringify({ version: VERSION, ...this.#owner, ...seen })
      const bytes = new TextEncoder().encode(`${text.padEnd(LENGTH)}\n`)
      await withFile(disk, this.#path, 'write', file => file.write(0, bytes))
    } catch (error) {
      // A disk error is not logged here. The event file is on the same disk, and its writer logs
      // it.
      if (!(error instanceof DiskError)) throw error
    } finally {
      this.#writingSinceMs = undefined
    }
  }
}

/** Reads the records of all controllers that keep their state in `directory`. */
export async function readHeartbeats(
  disk: Disk,
  directory: string,
): Promise<readonly HeartbeatRecord[]> {
  const names = await disk.list(directory).catch((error: unknown) => {
    if (error instanceof DiskError) return []
    throw error
  })
  const files = names.filter(name => name.endsWith(ENDING))
  const found = await Promise.all(files.map(name => readOne(disk, `${directory}/${name}`)))
  return found.flatMap(one => one ?? [])
}

/** Returns undefined if the file is missing, is invalid, or has another format version. */
async function readOne(disk: Disk, path: string): Promise<HeartbeatRecord | undefined> {
  try {
    const bytes = await readFile(disk, path, BYTES_MAX)
    if (bytes === undefined) return undefined
    const { version, ...record } = JSON.parse(new TextDecoder().decode(bytes))
    return version === VERSION && typeof record.aliveAtMs === 'number' ? record : undefined
  } catch (error) {
    if (error instanceof DiskError || error instanceof SyntaxError) return undefined
    throw error
  }
}
