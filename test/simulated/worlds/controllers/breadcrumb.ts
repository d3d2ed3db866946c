/**
 * Checks that no controller bypasses the breadcrumb:
 *
 * - transitionToActive is sent to NameNode X only while X's controller holds the lock and the
 *   breadcrumb names X.
 * - NameNode Y is removed from the breadcrumb only after the current holder of the lock has fenced
 *   Y or seen it inactive. That means a successful fencing command, a transitionToStandby or a
 *   state query that reached Y when it was no longer active, or a newer epoch at a majority of the
 *   JournalNodes. A controller needs no query for its own NameNode. `OneActiveChecker` checks that
 *   the controller waited long enough after raising the epoch.
 * - The breadcrumb of Y is deleted only by Y's controller while it holds the lock, and only while
 *   no process of Y is active.
 */
export class BreadcrumbChecker {
  #violation
  #tree = { lock: undefined, crumb: undefined }
  /** The id and state of each running NameNode process, by pid. */
  #processes = new Map()
  /**
   * The fencings since the lock or the breadcrumb last changed. Each entry is the id of the
   * controller that fenced, a space, and the id of the fenced NameNode.
   */
  #fenced = new Set()
  #asked = new Set()
  #isEpochPromised = false
  #byHand = false
  #hasLease

  /**
   * If `hasLease` is true, the controllers use leases. A newer epoch at a majority of the
   * JournalNodes then counts as fencing the old active NameNode.
   */
  constructor(violation, hasLease = false) {
    this.#violation = violation
    this.#hasLease = hasLease
  }

  on(seen) {
    switch (seen.kind) {
      case 'nameNodeStarted':
        this.#processes.set(seen.pid, { node: seen.node, state: 'standby' })
        return
      case 'nameNodeEnded':
        this.#processes.delete(seen.pid)
        return
      case 'nameNodeState':
        this.#processes.set(seen.pid, { node: seen.node, state: seen.state })
        return
      case 'fenceEnded':
        if (seen.ok) this.#fenced.add(pair(seen.by, seen.target))
        return
      case 'epochPromised':
        this.#isEpochPromised = this.#hasLease
        return
      case 'stateAsked':
        this.#asked.add(pair(seen.by, seen.node))
        return
      case 'transitionReceived':
        if (seen.call === 'transitionToStandby') this.#asked.add(pair(seen.by, seen.node))
        return
      case 'transitionSent':
        if (seen.call === 'transitionToActive') this.#onActivation(seen.to)
        return
      case 'crumbByHand':
        this.#byHand = true
        return
      case 'treeChanged':
        return this.#onTree(seen.before, seen.after, seen.session)
      default:
    }
  }

  #onActivation(node) {
    const { lock, crumb } = this.#tree
    if (crumb !== node) {
      const found = crumb ?? 'nobody'
      this.#violation(`${node} was told to be active while the breadcrumb names ${found}`)
    }
    if (lock?.names === node) return
    const holder = lock?.names ?? 'nobody'
    this.#violation(`${node} was told to be active while ${holder} holds the lock`)
  }

  #onTree(before, after, session) {
    this.#tree = after
    if (before.lock?.owner !== after.lock?.owner) this.#forget()
    if (before.crumb !== after.crumb) this.#onCrumb(before, after, session)
  }

  #onCrumb(before, after, session) {
    const old = before.crumb
    const now = after.crumb
    const by = after.lock?.names
    if (this.#byHand) {
      this.#byHand = false
      return this.#forget()
    }
    if (old !== undefined && now === undefined) this.#onDeleted(old, before, session)
    const isChanged = old !== undefined && now !== undefined
    const gone = isChanged ? old.split('+').filter(name => !now.split('+').includes(name)) : []
    for (const name of gone) {
      if (this.#isSafe(by, name)) continue
      this.#violation(`the breadcrumb went from ${old} to ${now} and ${by} did not fence ${name}`)
    }
    this.#forget()
  }

  #onDeleted(node, { lock }, session) {
    if (lock?.owner !== session || lock.names !== node) {
      const who = lock === undefined ? 'nobody holds the lock' : `${lock.names} holds the lock`
      this.#violation(`the breadcrumb of ${node} was deleted by a session without the lock: ${who}`)
    }
    if (!this.#isActive(node)) return
    this.#violation(`the breadcrumb of ${node} was deleted while its process is active`)
  }

  #isSafe(by, target) {
    if (this.#fenced.has(pair(by, target)) || this.#isEpochPromised) return true
    return (by === target || this.#asked.has(pair(by, target))) && !this.#isActive(target)
  }

  #isActive(node) {
    return [...this.#processes.values()].some(
      other => other.node === node && other.state === 'active',
    )
  }

  #forget() {
    this.#isEpochPromised = false
    this.#fenced.clear()
    this.#asked.clear()
  }
}

function pair(by, target) {
  return `${by} ${target}`
}
