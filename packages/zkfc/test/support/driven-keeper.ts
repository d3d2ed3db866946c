import { LeaseCore } from './lease-core.ts'

export const IDENTITY = { pid: 7, startTicks: '1', bootId: 'b' }
export const OWN_ZXID = 10

const nameOf = ({ kind, signal, event, isOffered }) =>
  kind === 'writeLease' ? (isOffered ? 'offer' : 'withdraw') : (signal ?? event?.what ?? kind)

/** A lease keeper that gets only the answers that a test gives it. Each input returns `this`. */
export class DrivenKeeper {
  readonly core: LeaseCore
  readonly #process = { identity: IDENTITY, isSearching: false }
  #now = 0
  #sleptMs = 0
  #log = []

  constructor(leaseMs = 4000) {
    const settings = { leaseMs, writeTxnsMs: 20_000, journalNodeCount: 3 }
    this.core = new LeaseCore(settings, IDENTITY, this.#process)
    this.core.breadcrumb.adopt(OWN_ZXID)
  }

  #step(act = () => {}) {
    const time = { now: this.#now, wallMs: this.#now + this.#sleptMs, dueMs: this.core.wakeAt }
    for (const effect of this.core.step(time, act)) {
      this.#log.push({ name: nameOf(effect), atMs: this.#now, effect })
    }
    if (!(this.core.wakeAt > this.#now)) throw new Error('the keeper has left work that is due')
    return this
  }

  #give = input => this.#step(() => this.core.dispatch(input))

  // What the keeper has done

  times = name => this.#log.filter(one => one.name === name).map(({ atMs }) => atMs)
  last = (...names) => this.#log.findLast(({ name }) => names.includes(name))?.effect
  frozenMs = () => this.until(this.#now + 5000).times('stop')[0]

  get done() {
    return this.#log.map(({ name }) => name)
  }

  get fate() {
    const signal = this.last('stop', 'continue', 'kill')?.signal
    return { stop: 'frozen', kill: 'killed' }[signal] ?? 'running'
  }

  get hasRunOut() {
    return this.core.keeper.hasRunOut
  }

  get isEpochLost() {
    return this.core.keeper.isEpochLost
  }

  get report() {
    return this.core.keeper.report
  }

  forget() {
    this.#log = []
    return this
  }

  // Time

  until(endMs) {
    while (this.core.wakeAt <= endMs) this.stalls(this.core.wakeAt - this.#now)
    this.#now = endMs
    return this
  }

  /** The controller gets its next input after this time, even if a timer was due earlier. */
  stalls(durationMs) {
    this.#now += durationMs
    return this.#step()
  }

  /** The host is suspended, which only the wall clock shows. */
  sleeps(durationMs) {
    this.#sleptMs += durationMs
    return this.#step()
  }

  // The rest of the controller

  role = facts => this.#step(() => Object.assign(this.core.role, facts))
  finds = facts => this.#step(() => Object.assign(this.#process, facts))
  reports = state => this.#step(() => this.core.observed.onAnswer(state, this.#now))
  activates = () => this.#step(() => this.core.observed.onActivationSent())
  isAnswered = outcome => this.#step(() => this.core.observed.onActivationEnded(outcome, this.#now))
  restores = (record, isStopped, more = {}) =>
    this.#give({ kind: 'leaseRestored', record, isStopped, ...more })

  /** The controller has won the lock, and wants to write its breadcrumb. */
  wins() {
    return this.#step(() => {
      this.core.role.stage = 'writingBreadcrumb'
      this.core.znode.writeBreadcrumb(new Uint8Array(), 1)
    })
  }

  // The answers to the keeper's latest requests

  recorded = problem => this.#give({ kind: 'leaseRecorded', problem })
  watchdogFreezes = more => this.#give({ kind: 'frozenByWatchdog', identity: IDENTITY, ...more })
  signalled = (signal, outcome) => this.#give({ kind: 'signalled', signal, outcome })

  written(result, { id } = this.last('offer', 'withdraw')) {
    return this.#give({ kind: 'leaseWritten', id, result })
  }

  epochs(epoch, { id } = this.last('askEpochs')) {
    for (const journalNode of [0, 1]) this.#give({ kind: 'epochAnswered', id, journalNode, epoch })
    return this
  }

  /** The NameNode reports its state, or the query fails. */
  answers(state, { id } = this.last('call')) {
    const outcome = { ok: state !== undefined, state }
    return this.#give({ kind: 'called', id, outcome })
  }

  hasUnsyncedEdits() {
    return this.#give({ kind: 'editsSampled', askedMs: this.#now, hasUnsyncedEdits: true })
  }

  isIdle() {
    const check = { busyCount: 0, stuckCount: 0, answeredCount: 3, writableCount: 3 }
    return this.#give({ kind: 'freezeChecked', askedMs: this.#now, check })
  }
}
