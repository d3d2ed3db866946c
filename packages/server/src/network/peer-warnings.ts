/**
 * Rate-limits warnings about strangers and faulty peers on a port, so that a port scanner cannot
 * fill the disk. Each kind of fault is logged once a minute for each host. A configuration error is
 * logged only once. Repetitions are logged at the debug level.
 */
import { formatAddress } from '@baton/runtime'
import type { Address, Runtime } from '@baton/runtime'

const INTERVAL_MS = 60_000
const KINDS_MAX = 256
const FAULT_CHARS_MAX = 400

export class PeerWarnings {
  readonly #runtime: Pick<Runtime, 'clock' | 'logger'>
  readonly #port: string
  readonly #warnedAt = new Map<string, number>()
  readonly #saidOnce = new Set<string>()

  /** `port` is the name of the port in messages, such as "election port". */
  constructor(runtime: Pick<Runtime, 'clock' | 'logger'>, port: string) {
    this.#runtime = runtime
    this.#port = port
  }

  warn(remote: Address, kind: string, fault: string): void {
    const key = `${remote.host} ${kind}`
    const now = this.#runtime.clock.now()
    const before = this.#warnedAt.get(key)
    const isDue = before === undefined || now - before >= INTERVAL_MS
    if (isDue) {
      if (this.#warnedAt.size >= KINDS_MAX) this.#warnedAt.clear()
      this.#warnedAt.set(key, now)
    }
    this.#say(isDue, remote, fault)
  }

  /**
   * Logs a warning only once for each combination of server id and fault, even if the server
   * connects from several addresses. If `key` is given, the warning is logged once per key instead.
   */
  warnOnce(remote: Address, sid: number, fault: string, key = `${sid} ${fault}`): void {
    const isNew = !this.#saidOnce.has(key) && this.#saidOnce.size < KINDS_MAX
    if (isNew) this.#saidOnce.add(key)
    this.#say(isNew, remote, `(server ${sid}) ${fault}`)
  }

  #say(isLoud: boolean, remote: Address, fault: string): void {
    const peer = formatAddress(remote)
    // Shorten the text, because it may quote long data from the peer.
    const message = `${this.#port}: ${peer} ${fault.slice(0, FAULT_CHARS_MAX)}`
    this.#runtime.logger[isLoud ? 'warn' : 'debug']({ remote: peer }, message)
  }
}
