/**
 * Wraps a coordination server so that its data can be replaced at run time: the server stops, the
 * data changes, and a new server starts. Callers see one continuous server.
 */
import type { RunningServer, ServerEnd } from './server.ts'

export class RestorableServer {
  readonly #start: () => Promise<RunningServer>
  #current: RunningServer
  #replacing: Promise<unknown> = Promise.resolve()
  #isStopped = false

  private constructor(start: () => Promise<RunningServer>, first: RunningServer) {
    this.#start = start
    this.#current = first
  }

  static async start(start: () => Promise<RunningServer>): Promise<RestorableServer> {
    return new RestorableServer(start, await start())
  }

  /** The server that is running, or that ran last. */
  get current(): RunningServer {
    return this.#current
  }

  /**
   * Resolves when the server has stopped permanently. It does not resolve when the server stops
   * temporarily for a restore of its data.
   */
  async whenEnded(): Promise<ServerEnd> {
    for (;;) {
      const server = this.#current
      const end = await server.whenEnded
      try {
        await this.#replacing
      } catch (error) {
        return { error: error as Error }
      }
      if (server === this.#current) return end
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#current.stop()
  }

  /**
   * Stops the server, runs `change` on its directories, and starts it again. If `change` fails, the
   * server restarts with the existing data, and then the error is rethrown.
   */
  async replace<T>(change: () => Promise<T>): Promise<T> {
    const replacing = this.#replace(change)
    this.#replacing = replacing
    const result = await replacing
    if (result.status === 'rejected') throw result.reason
    return result.value
  }

  async #replace<T>(change: () => Promise<T>): Promise<PromiseSettledResult<T>> {
    await this.#current.stop()
    const [result] = await Promise.allSettled([change()])
    if (!this.#isStopped) this.#current = await this.#start()
    if (this.#isStopped) await this.#current.stop()
    return result
  }
}
