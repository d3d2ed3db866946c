/**
 * Checks that no two NameNode processes are active at the same time. A process that a fault has
 * stalled counts as active. A process that its controller has frozen with SIGSTOP to honor the
 * lease does not count until it gets SIGCONT. The rule is guaranteed, and checked, only if no
 * fencing method falsely reports success.
 *
 * The checker also knows one limit that `role-keeper.ts` states: a NameNode that an operator has
 * activated is not fenced if it is cut off before any controller could put it into the breadcrumb.
 */
export class OneActiveChecker {
  #violation
  /** The NameNode id of each active process, by pid. */
  #active = new Map()
  #frozen = new Set()
  /** The ids of the NameNodes in the breadcrumb. */
  #named = []
  /** The processes that were activated by hand, and that the breadcrumb has not named since. */
  #unrecorded = new Set()
  #isExcused
  #isCut

  /**
   * `isExcused` returns true if a NameNode's controller is currently unable to freeze that
   * NameNode, for example because the controller is down. The checker then does not count that
   * NameNode as a second active one. `isCut` returns true if the link between two hosts is cut.
   */
  constructor(violation, isExcused, isCut = () => false) {
    this.#isCut = isCut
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
        if (!this.#named.includes(seen.node)) this.#unrecorded.add(seen.pid)
        return this.#judge(seen.node, 'became active')
      case 'treeChanged':
        this.#named = seen.after.crumb?.split('+') ?? []
        for (const [pid, node] of this.#active) {
          if (this.#named.includes(node)) this.#unrecorded.delete(pid)
        }
        return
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
    const isUnknown = (pid, other) => this.#unrecorded.has(pid) && this.#isCut(node, other)
    const isRunning = ([pid, other]) =>
      other !== node && !this.#frozen.has(pid) && !this.#isExcused(other) && !isUnknown(pid, other)
    const others = [...this.#active].filter(isRunning).map(([, other]) => other)
    if (others.length === 0) return
    this.#violation(`${node} ${what} while ${others.join(' and ')} is alive and active`)
  }
}
