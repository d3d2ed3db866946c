import { preferredIp } from '@baton/runtime'
import type { Cancel, Runtime } from '@baton/runtime'

/*
 * Resolves the IP address of the NameNode to fence, for the variable `target_address` that fencing
 * scripts get. Some scripts need it to find the machine. DNS often fails together with a rack, so
 * fencing waits at most 200 ms for the lookup and then uses the last known address. That address is
 * refreshed every minute, because it may be reassigned to another machine. If the lookup fails
 * within the 200 ms, the script gets no IP address, as in Hadoop.
 */

/** How long fencing waits for a DNS lookup. /etc/hosts or a DNS cache answers within a few ms. */
const ANSWER_LIMIT_MS = 200
const REFRESH_INTERVAL_MS = 60_000

export class TargetIps {
  readonly #runtime: Pick<Runtime, 'clock' | 'network'>
  readonly #last = new Map<string, string>()
  /**
   * The pending DNS lookups. There is at most one per host, because slow lookups block Node's
   * thread pool, which file I/O also needs.
   */
  readonly #pending = new Map<string, Promise<string | undefined>>()

  constructor(runtime: Pick<Runtime, 'clock' | 'network'>) {
    this.#runtime = runtime
  }

  /** Resolves all hosts now and then every minute, until the returned function is called. */
  follow(hosts: readonly string[]): Cancel {
    const lookUpAll = (): void => {
      for (const host of hosts) void this.#lookUp(host)
    }
    lookUpAll()
    return this.#runtime.clock.every(REFRESH_INTERVAL_MS, lookUpAll)
  }

  /** Resolves with the host's address within 200 ms, or at once when `signal` aborts. */
  find(host: string, signal: AbortSignal): Promise<string | undefined> {
    return new Promise(resolve => {
      const done = (ip: string | undefined): void => {
        cancel()
        signal.removeEventListener('abort', onLate)
        resolve(ip)
      }
      const onLate = (): void => done(this.#last.get(host))
      const cancel = this.#runtime.clock.after(ANSWER_LIMIT_MS, onLate)
      signal.addEventListener('abort', onLate, { once: true })
      void this.#lookUp(host).then(done)
    })
  }

  #lookUp(host: string): Promise<string | undefined> {
    const running = this.#pending.get(host)
    if (running !== undefined) return running
    const answer = this.#runtime.network.resolve(host).then(preferredIp, () => undefined)
    const noted = answer.then(ip => {
      this.#pending.delete(host)
      if (ip !== undefined) this.#last.set(host, ip)
      return ip
    })
    this.#pending.set(host, noted)
    return noted
  }
}
