/**
 * Checks that no two NameNode processes are active at the same time. A process that a fault has
 * stalled counts as active. A process that its controller has frozen with SIGSTOP to honor the
 * lease does not count until it gets SIGCONT. The rule is guaranteed, and checked, only if no
 * fencing method falsely reports success.
 */
export class OneActiveChecker {
  #violation
  /** The NameNode id of each active process, by pid. */
  #active = new Map()
  #frozen = new Set()
  #isExcused

  /**
   * `isExcused` returns true if a NameNode's controller is currently unable to freeze that
   * NameNode, for example because the controller is down. The checker then does not count that
   * NameNode as a second active one.
   */
  constructor(violation, isExcused) {
    this.#violation = violation
    this.#isExcused = isExcused
  }

  on(seen) {
    switch (seen.kind) {
      case 'nameNodeSignalled':
        if (seen.signal === 'stop') this.#frozen.add(seen.pid)
        if (seen.signal !== 'continue') return
        this.#frozen.delete(seen.pid)
        if (this.#active.has(seen.pid)) this.#judge(seen.node, 'goes on')
        return
      case 'nameNodeState':
        if (seen.state !== 'active') return void this.#active.delete(seen.pid)
        this.#active.set(seen.pid, seen.node)
        return this.#judge(seen.node, 'became active')
      case 'nameNodeEnded':
        this.#active.delete(seen.pid)
        return
      case 'transitionSent':
        if (seen.call === 'transitionToActive') this.#judge(seen.to, 'was told to be active')
        return
      default:
    }
  }

  #judge(node, what) {
    const isRunning = ([pid, other]) =>
      other !== node && !this.#frozen.has(pid) && !this.#isExcused(other)
    const others = [...this.#active].filter(isRunning).map(([, other]) => other)
    if (others.length === 0) return
    this.#violation(`${node} ${what} while ${others.join(' and ')} is alive and active`)
  }
}
