/**
 * Checks that restarting the active NameNode's controller does not change any NameNode's HA state.
 * While its lock znode still exists, the restarted controller must not request a transition before
 * it has resumed control of its active NameNode. A transition is allowed if the NameNode was
 * stalled, killed or asked to step down meanwhile.
 */
export class KeptRoleChecker {
  #violation
  #onKept
  #lock
  #processes = new Map()
  #restarts = new Map()

  /**
   * `onKept` is called each time a controller restarts and keeps its NameNode active. The caller
   * counts these calls, because a run without such a restart has not tested this rule.
   */
  constructor(violation, onKept = () => {}) {
    this.#violation = violation
    this.#onKept = onKept
  }

  on(seen) {
    switch (seen.kind) {
      case 'treeChanged':
        this.#lock = seen.after.lock
        if (seen.before.lock?.owner === this.#lock?.owner) return
        return this.#restarts.clear()
      case 'nameNodeStarted':
        this.#processes.set(seen.node, { pid: seen.pid, state: 'standby' })
        return
      case 'nameNodeState':
        this.#processes.set(seen.node, { pid: seen.pid, state: seen.state })
        if (seen.state !== 'active') this.#restarts.delete(seen.node)
        return
      case 'nameNodeEnded':
        this.#processes.delete(seen.node)
        this.#restarts.delete(seen.node)
        return
      case 'nameNodePaused':
      case 'askedToGo':
      case 'controllerEnded':
        this.#restarts.delete(seen.node)
        return
      case 'controllerStarted':
        return this.#onStarted(seen.node)
      case 'roleHeld':
        if (this.#restarts.delete(seen.node)) this.#onKept()
        return
      case 'transitionSent':
        return this.#onTransition(seen.by, seen.to, seen.call)
      default:
    }
  }

  #onStarted(node) {
    const process = this.#processes.get(node)
    if (this.#lock?.names !== node || process?.state !== 'active') return
    this.#restarts.set(node, { lock: this.#lock, pid: process.pid })
  }

  #onTransition(by, to, call) {
    if (by !== to || !this.#restarts.has(by)) return
    this.#restarts.delete(by)
    this.#violation(
      `the controller of ${by} was restarted, its lock stood and ${by} was active, ` +
        `yet it sent ${call}`,
    )
  }
}
