/**
 * Removes many files in a worker thread. A trip to Node's thread pool costs several times as much as
 * the removal of a small file, and Node has no call that removes several files in one trip.
 */
import { once } from 'node:events'
import type { Worker } from 'node:worker_threads'

/** A worker stops after this time, so that its caller can give up, and does not seem to hang. */
const WORK_MS_MAX = 200
/** An idle worker is ended after this time, because it has a heap of its own. */
const IDLE_MS_MAX = 1_000

const PROGRAM = `
const { unlinkSync } = require('node:fs')
const { parentPort } = require('node:worker_threads')
parentPort.on('message', paths => {
  const endMs = performance.now() + ${WORK_MS_MAX}
  let count = 0
  try {
    for (; count < paths.length && performance.now() < endMs; count += 1) unlinkSync(paths[count])
  } catch {
    // The caller tries this file again by itself, and so gets the error.
  }
  parentPort.postMessage(count)
})`

export class RemovalThread {
  #idle: { readonly worker: Worker; readonly timer: NodeJS.Timeout } | undefined
  #isBroken = false

  /** Removes files in order until one fails or the time is up, and returns their number. */
  async remove(paths: readonly string[]): Promise<number> {
    if (this.#isBroken) return 0
    try {
      // A busy worker is not shared, because its disk may hang.
      const worker = this.#takeIdle() ?? (await startWorker())
      worker.ref()
      worker.postMessage(paths)
      const [count] = (await once(worker, 'message')) as [number]
      worker.unref()
      this.#endIdle()
      this.#idle = { worker, timer: setTimeout(() => this.#endIdle(), IDLE_MS_MAX).unref() }
      return count
    } catch {
      // The process may not start another thread. The caller then removes one file at a time.
      this.#isBroken = true
      return 0
    }
  }

  #takeIdle(): Worker | undefined {
    const idle = this.#idle
    this.#idle = undefined
    clearTimeout(idle?.timer)
    return idle?.worker
  }

  #endIdle(): void {
    void this.#takeIdle()?.terminate()
  }
}

async function startWorker(): Promise<Worker> {
  const { Worker } = await import('node:worker_threads')
  return new Worker(PROGRAM, { eval: true, execArgv: [], env: {} })
}
