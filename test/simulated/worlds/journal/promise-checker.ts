/*
 * Checks the promised epoch of each JournalNode separately, because a correct majority can hide the
 * mistake of one JournalNode. A JournalNode must never accept a call with an epoch below its
 * promised epoch. The promised epoch must never decrease, even across restarts and rollbacks. Only
 * the loss of the disk resets it.
 */
export class PromiseChecker {
  #promised = new Map()
  /**
   * The pending calls by ticket (call id). They are kept per `Journal` instance, because a
   * restarted JournalNode uses the same ticket numbers again.
   */
  #asked = new WeakMap()
  #fail

  constructor(fail) {
    this.#fail = fail
  }

  diskLost(node) {
    this.#promised.delete(node)
  }

  onInput(core, input) {
    if (input.kind !== 'call') return
    const asked = this.#asked.get(core) ?? new Map()
    this.#asked.set(core, asked.set(input.ticket, input.call))
  }

  onEffects(node, core, effects) {
    const before = this.#promised.get(node) ?? 0
    const { promisedEpoch } = core.state
    if (promisedEpoch < before) {
      this.#fail(`${node} promised epoch ${before}, and knows of ${promisedEpoch} only`)
    }
    this.#promised.set(node, Math.max(before, promisedEpoch))
    for (const effect of effects) {
      if (effect.kind !== 'answer' && effect.kind !== 'refuse') continue
      const call = this.#asked.get(core)?.get(effect.ticket)
      this.#asked.get(core)?.delete(effect.ticket)
      if (effect.kind === 'answer' && call !== undefined) this.#onGranted(node, call)
    }
  }

  #onGranted(node, { method, request }) {
    const epoch = method === 'newEpoch' ? request.epoch : reqEpochOf(request)
    const promised = this.#promised.get(node) ?? 0
    if (epoch === undefined || epoch >= promised) return
    this.#fail(`${node} granted ${method} to epoch ${epoch}, and has promised epoch ${promised}`)
  }
}

function reqEpochOf(request) {
  return 'reqInfo' in request ? request.reqInfo.epoch : undefined
}
