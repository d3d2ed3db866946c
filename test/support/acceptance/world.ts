/**
 * A real or simulated environment in which the acceptance tests run. A simulated world advances its
 * clock while the test waits.
 */
import type { CloseCause, Connection, Runtime } from '@baton/runtime'

export interface World {
  /** Runs `body` as a process in this real or simulated environment. Rejects if `body` throws. */
  run(body: (runtime: Runtime) => Promise<void>): Promise<void>
  /** An empty directory for this test. */
  readonly directory: string
  dispose(): Promise<void>
}

export type MakeWorld = () => Promise<World>

/** Creates a test environment (real or simulated), runs `body` in it, and then cleans it up. */
export async function inWorld(
  make: MakeWorld,
  body: (runtime: Runtime, world: World) => Promise<void>,
): Promise<void> {
  const world = await make()
  try {
    await world.run(runtime => body(runtime, world))
  } finally {
    await world.dispose()
  }
}

export function elapse(runtime: Runtime, delayMs: number): Promise<void> {
  return new Promise(resolve => {
    runtime.clock.after(delayMs, resolve)
  })
}

/** Records the data and events of a connection, and lets a test wait for them. */
export class Recorder {
  readonly connection: Connection
  readonly closed: Promise<CloseCause>
  readonly causes: CloseCause[] = []
  readonly bytes: number[] = []
  drainCount = 0
  #waiting: { readonly count: number; readonly resolve: () => void } | undefined

  constructor(connection: Connection) {
    this.connection = connection
    connection.onData = bytes => {
      for (const byte of bytes) this.bytes.push(byte)
      if (this.bytes.length >= (this.#waiting?.count ?? Infinity)) this.#waiting?.resolve()
    }
    connection.onDrain = () => {
      this.drainCount++
    }
    this.closed = new Promise(resolve => {
      connection.onClose = cause => {
        this.causes.push(cause)
        resolve(cause)
      }
    })
  }

  /** Waits until at least `count` bytes have arrived, and returns all bytes so far. */
  async until(count: number): Promise<readonly number[]> {
    if (this.bytes.length < count) {
      await new Promise<void>(resolve => {
        this.#waiting = { count, resolve }
      })
    }
    return this.bytes
  }
}

export async function rejectionCode(promise: Promise<unknown>): Promise<string> {
  try {
    await promise
  } catch (error) {
    return (error as { code?: string }).code ?? String(error)
  }
  return 'resolved'
}
