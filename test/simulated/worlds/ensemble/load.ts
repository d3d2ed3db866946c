/*
 * The workload of a simulated client. The client overwrites a few shared znodes (registers), with
 * and without an expected version. It also takes and releases locks, appends to a ledger, reads
 * with and without watches, and syncs. Several calls are pending at a time. When its session ends,
 * it opens a new one.
 */
import { RecordedClient } from '../../../support/linearizability/recorded-client.ts'

export const REGISTERS = ['/r0', '/r1', '/r2']
export const LOCKS = ['/lock0', '/lock1']
export const LEDGER = '/ledger'
const OUTSTANDING_MAX = 6
/**
 * The chance, at each step of the workload, that the client closes its session and opens a new one.
 */
const CLOSE_CHANCE = 0.004

/** The workload that runs on one client host. `current` is the client of its current session. */
export class Load {
  current
  #options
  #runtime
  #versions = new Map()
  #outstanding = 0
  #valueCount = 0
  #closing = false

  constructor(runtime, options) {
    this.#runtime = runtime
    this.#options = options
  }

  start() {
    this.#open()
    this.#next()
  }

  /**
   * Makes a restarted client continue numbering its written values from `valueCount`. The checkers
   * need every written value to be unique.
   */
  continueFrom(valueCount) {
    this.#valueCount = valueCount
    return this
  }

  get valueCount() {
    return this.#valueCount
  }

  #open() {
    const { client, connectString, sessionTimeoutMs, recorder } = this.#options
    const runtime = this.#runtime
    this.current = new RecordedClient({
      client,
      recorder,
      runtime,
      connectString,
      sessionTimeoutMs,
    })
  }

  #next() {
    const { random, pauseMsMax } = this.#options
    this.#runtime.clock.after(random.between(0, pauseMsMax), () => {
      this.#turn()
      this.#next()
    })
  }

  #turn() {
    const { isOver, random } = this.#options
    const state = this.current?.zk.state
    const isGone = state === 'expired' || state === 'closed' || state === 'authFailed'
    if (isGone && !this.#closing) this.#open()
    if (isOver() || this.#closing || this.#outstanding >= OUTSTANDING_MAX) return
    if (random.chance(CLOSE_CHANCE)) return void this.#leave()
    const request = this.#sample()
    this.#outstanding += 1
    this.current?.call(request, answer => {
      this.#outstanding -= 1
      this.#learn(request, answer)
      this.#options.onAnswer(request, answer)
    })
  }

  async #leave() {
    this.#closing = true
    await this.current?.close()
    this.#closing = false
  }

  #learn({ path }, answer) {
    if (answer.kind === 'ok' && answer.stat) this.#versions.set(path, answer.stat.version)
  }

  #value() {
    this.#valueCount += 1
    return `${this.#options.client}.${this.#valueCount}`
  }

  #sample() {
    const { random } = this.#options
    const dice = random.int(100)
    if (dice < 40) return this.#onRegister(random.pick(REGISTERS))
    if (dice < 55) return this.#onLock(random.pick(LOCKS))
    if (dice < 68) {
      const value = this.#value()
      return { kind: 'create', path: `${LEDGER}/${value}`, value, ephemeral: false }
    }
    if (dice < 72) return { kind: 'sync', path: '/' }
    const kind = random.pick(['getData', 'exists', 'getChildren'])
    const path = kind === 'getChildren' ? LEDGER : random.pick([...REGISTERS, ...LOCKS])
    return { kind, path, watch: random.chance(0.5) }
  }

  #onRegister(path) {
    const { random } = this.#options
    const version = random.chance(0.5) ? -1 : (this.#versions.get(path) ?? 0)
    const dice = random.int(10)
    if (dice < 5) return { kind: 'set', path, value: this.#value(), version }
    if (dice < 8) return { kind: 'create', path, value: this.#value(), ephemeral: false }
    return { kind: dice === 8 ? 'delete' : 'check', path, version }
  }

  #onLock(path) {
    const { random } = this.#options
    if (random.chance(0.3)) return { kind: 'delete', path, version: -1 }
    return { kind: 'create', path, value: this.#value(), ephemeral: true }
  }
}
