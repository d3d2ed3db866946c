import { DiskError, readFile, withFile } from '@baton/runtime'
import type { Cancel, Disk, Runtime } from '@baton/runtime'
import type { Identity, ServiceState } from '@baton/hadoop'
import type { LastSeen } from '../events.ts'

/*
 * When a controller lived last, and when its NameNode last said that it was active: a small file beside
 * the state file, written over every two seconds. After everything was killed at once it alone knows
 * when an outage began. Nothing is synced, so the loss of power may take the last half minute of it.
 */
const EVERY_MS = 2_000
const ENDING = '.alive'
const VERSION = 1
const BYTES_MAX = 1_000
/** All records have this length, so that a later one leaves nothing of the one before. */
const LENGTH = 250

export interface HeartbeatRecord extends Identity, LastSeen {}

export class Heartbeat {
  readonly #runtime: Pick<Runtime, 'clock' | 'disk'>
  readonly #path: string
  readonly #owner: Identity
  #activeAtMs: number | undefined
  #isWriting = false
  #cancel: Cancel = () => {}

  /** `name`: of the state file, without its ending. */
  constructor(runtime: Pick<Runtime, 'clock' | 'disk'>, name: string, owner: Identity) {
    this.#runtime = runtime
    this.#path = `${name}${ENDING}`
    this.#owner = owner
  }

  /** Of the run before; to be read before this one begins. */
  async earlier(): Promise<LastSeen | undefined> {
    const { aliveAtMs, activeAtMs } = (await readOne(this.#runtime.disk, this.#path)) ?? {}
    if (aliveAtMs === undefined) return undefined
    this.#activeAtMs ??= activeAtMs
    return { aliveAtMs, ...(activeAtMs === undefined ? {} : { activeAtMs }) }
  }

  /** What the NameNode said of itself. */
  heard(state: ServiceState): void {
    if (state === 'active') this.#activeAtMs = this.#runtime.clock.wallTime()
  }

  begin(): void {
    void this.#beat()
    this.#cancel = this.#runtime.clock.every(EVERY_MS, () => void this.#beat())
  }

  stop(): void {
    this.#cancel()
  }

  /** Nobody waits for it. On a disk that hangs one write waits, and no second one. */
  async #beat(): Promise<void> {
    if (this.#isWriting) return
    this.#isWriting = true
    try {
      const { clock, disk } = this.#runtime
      const activeAtMs = this.#activeAtMs
      const seen = {
        aliveAtMs: clock.wallTime(),
        ...(activeAtMs === undefined ? {} : { activeAtMs }),
      }
      const text = JSON.stringify({ version: VERSION, ...this.#owner, ...seen })
      const bytes = new TextEncoder().encode(`${text.padEnd(LENGTH)}\n`)
      await withFile(disk, this.#path, 'write', file => file.write(0, bytes))
    } catch (error) {
      // The event file beside it says what is wrong with the disk.
      if (!(error instanceof DiskError)) throw error
    } finally {
      this.#isWriting = false
    }
  }
}

/** Of the controllers that keep their state in `directory`. */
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

/** undefined: there is none, none of ours, or a newer release's. */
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
