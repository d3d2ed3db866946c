import { RISKS } from './risks.ts'

/**
 * Checks that no controller requests a transition or fences a NameNode while automatic failover is
 * paused on all controllers. The rule must hold across crashes and restarts. There is one
 * exception: if no NameNode is active when the pause begins, a failover that is already running may
 * still activate one.
 */
export class PausedChecker {
  #violation
  #cluster
  #isPaused = false
  /** The process ids of the NameNodes that are currently active. */
  #active = new Set()
  #isRoleHeld = false

  constructor(violation, cluster) {
    this.#cluster = cluster
    this.#violation = violation
  }

  on(seen) {
    switch (seen.kind) {
      case 'paused':
        this.#isPaused = true
        this.#isRoleHeld = this.#active.size > 0
        return
      case 'nameNodeEnded':
        this.#active.delete(seen.pid)
        return
      case 'nameNodeState':
        if (seen.state === 'active') this.#active.add(seen.pid)
        else this.#active.delete(seen.pid)
        return
      case 'pauseOver':
        this.#isPaused = false
        return
      case 'transitionSent':
        if (this.#isRoleHeld) this.#judge(seen.by, `sent ${seen.call} to ${seen.to}`)
        else if (this.#isPaused) this.#cluster.excuse(RISKS.failoverInPause)
        return
      case 'fenceStarted':
        return this.#judge(seen.by, `began to fence ${seen.target}`)
      default:
    }
  }

  #judge(by, what) {
    if (this.#isPaused) this.#violation(`the controller of ${by} ${what} while a pause held`)
  }
}
