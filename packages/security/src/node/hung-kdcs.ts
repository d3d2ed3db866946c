/**
 * Limits the wait for a KDC that has accepted a TCP connection. Since release 1.22, MIT Kerberos
 * waits there forever, and its `request_timeout` gives up without asking another KDC
 * (`service_fds` in sendto_kdc.c). But if the connection ends, the library goes on to the next KDC,
 * whether that comes from krb5.conf, DNS or a plug-in. So this class ends the connection.
 */
import { GssError } from '../gssapi.ts'
import type { KdcConnection } from './kdc-connections.ts'

const CHECK_EVERY_MS = 500
/** Earlier releases of MIT Kerberos move on after 10 s. Being just ahead treats all of them alike. */
const USUAL_WAIT_MS = 9_000
/** Each ticket begins at the first KDC again, so one that has just hung is left sooner. */
const SHORT_WAIT_MS = 400
/** If no other KDC has answered, all may merely be slow. They then get Java's `kdc_timeout`. */
const LONG_WAIT_MS = 30_000
/** How long the short or the long wait applies. This outlasts the pause between two renewals. */
const MEMORY_MS = 300_000

export class HungKdcs {
  readonly #findConnections: () => readonly KdcConnection[]
  /** When each KDC last failed to answer within its full time. */
  readonly #hungAtMs = new Map<string, number>()
  #patientUntilMs = 0

  constructor(findConnections: () => readonly KdcConnection[]) {
    this.#findConnections = findConnections
  }

  /** Runs a library call, and ends its connections to KDCs that do not answer. */
  async watch<T>(call: () => Promise<T>): Promise<T> {
    const startedMs = performance.now()
    const timer = setInterval(() => this.#check(startedMs), CHECK_EVERY_MS)
    try {
      return await call()
    } catch (error) {
      if (error instanceof GssError && error.isKdcSilent && this.#hungAtMs.size > 0) {
        this.#hungAtMs.clear()
        this.#patientUntilMs = performance.now() + MEMORY_MS
      }
      throw error
    } finally {
      clearInterval(timer)
    }
  }

  #check(startedMs: number): void {
    // The search takes time in a server with many clients.
    if (this.#hungAtMs.size === 0 && performance.now() - startedMs < USUAL_WAIT_MS) return
    const connections = this.#findConnections()
    const nowMs = performance.now()
    const fullMs = nowMs < this.#patientUntilMs ? LONG_WAIT_MS : USUAL_WAIT_MS
    for (const [peer, atMs] of this.#hungAtMs) {
      if (nowMs - atMs > MEMORY_MS) this.#hungAtMs.delete(peer)
    }
    for (const { peer, waitedMs, end } of connections) {
      // The margin allows for the kernel's coarser clock.
      const isOlderThanCall = waitedMs > nowMs - startedMs + CHECK_EVERY_MS
      const hasHung = this.#hungAtMs.has(peer)
      if (isOlderThanCall || waitedMs < (hasHung ? SHORT_WAIT_MS : fullMs)) continue
      if (!hasHung) this.#hungAtMs.set(peer, nowMs)
      end()
    }
  }
}
