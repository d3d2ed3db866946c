/**
 * A pool for Vitest that keeps its thread from one run to the next. Stryker runs Vitest once for
 * each change, and starting a thread and loading the modules takes much longer than the tests.
 */
import { EventEmitter } from 'node:events'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import type { PoolOptions, PoolRunnerInitializer, PoolWorker, WorkerRequest } from 'vitest/node'

let thread: Worker | undefined
/** True if the thread loaded its modules while a change was in force, as in a table of constants. */
let hasChangedModules = false

// A thread in an endless loop would otherwise outlive an interrupted Stryker.
process.once('disconnect', () => process.exit(1))

class KeptThread extends EventEmitter implements PoolWorker {
  readonly name = 'kept-thread'
  readonly #options: PoolOptions
  readonly #isNew = thread === undefined
  readonly #thread: Worker

  constructor(options: PoolOptions) {
    super()
    const { distPath, env, execArgv } = options
    this.#options = options
    this.#thread = thread ??= new Worker(join(distPath, 'workers/threads.js'), { env, execArgv })
  }

  async start(): Promise<void> {
    for (const event of ['message', 'error', 'exit']) {
      this.#thread.removeAllListeners(event).on(event, value => {
        if (event !== 'message' && thread === this.#thread) thread = undefined
        this.emit(event, value)
      })
    }
  }

  async stop(): Promise<void> {
    this.#thread.unref()
  }

  send(message: WorkerRequest): void {
    if (message.type === 'stop') return this.#answer('stopped')
    if (message.type === 'start' && !this.#isNew) return this.#answer('started')
    if (message.type !== 'run') return this.#thread.postMessage(message)
    const { project } = this.#options
    const changesModules = project.getProvidedContext().mutantActivation === 'static'
    const loaded = [...project.vite.environments.ssr.moduleGraph.fileToModulesMap.keys()]
    const invalidates =
      changesModules || hasChangedModules
        ? loaded.filter(file => file.startsWith(project.config.root))
        : []
    hasChangedModules = changesModules
    // The configuration names the tests that reach this change.
    const context = { ...message.context, invalidates, config: project.serializedConfig }
    this.#thread.postMessage({ ...message, context })
  }

  deserialize(data: unknown): unknown {
    return data
  }

  #answer(type: string): void {
    this.emit('message', { type, __vitest_worker_response__: true })
  }
}

export const KEPT_THREAD: PoolRunnerInitializer = {
  name: 'kept-thread',
  createPoolWorker: options => new KeptThread(options),
}
