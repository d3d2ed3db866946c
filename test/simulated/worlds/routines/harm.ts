/** Hadoop's controller waits this long for a NameNode to step down, and then fences it. */
const GRACEFUL_FENCE_MS = 5000

/** Checks, all the time, that Baton ends, freezes and fences no NameNode that Hadoop's parts would spare. */
export class HarmChecker {
  #site

  constructor(site) {
    this.#site = site
  }

  on(seen) {
    const harm = this.#findHarm(seen)
    const isRepeated = seen.signal === 'stop' && this.#site.nameNodes.get(seen.node).process.frozen
    if (!isRepeated) this.#site.count(seen.signal ? `signal ${seen.signal}` : seen.kind)
    if (harm !== undefined) this.#site.sim.fail('a checker', harm)
  }

  #findHarm({ kind, by, node, target, signal, nameNode, error }) {
    const site = this.#site
    // No NameNode of this world hangs, and Hadoop's controller kills only by a fencing method.
    if (kind === 'nameNodeSignalled' && signal === 'kill') return `the ${by} of ${node} killed it`
    if (signal === 'stop' && !site.nameNodes.get(node).process.frozen) {
      const { segmentSinceMs } = site.runningNameNodes.get(node)
      if (site.hasJournalMajority(segmentSinceMs)) return `the ${by} of ${node} froze it`
    }
    if (kind === 'fenceStarted') {
      const answersForMs = site.sim.now - site.runningNameNodes.get(target)?.answersSinceMs
      if (answersForMs > GRACEFUL_FENCE_MS) return `${by} fenced ${target}, which would step down`
    }
    if (kind === 'nameNodeAborted') {
      // A NameNode exits with any controller once the operator has stopped most of its JournalNodes.
      const isDue = error.kind !== 'fenced' && !site.hasJournalMajority(nameNode.segmentSinceMs)
      if (!isDue) return `${nameNode.id} exited: ${error.message}`
    }
    return undefined
  }
}
