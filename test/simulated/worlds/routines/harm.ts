import { RISKS } from '../controllers/risks.ts'

/** Hadoop's controller waits this long for a NameNode to step down, and then fences it. */
const GRACEFUL_FENCE_MS = 5000
/** The manual promises that an outage of up to about 6 s causes no failover. */
const OUTAGE_MS = 6000
/** A controller needs this long to notice that the network is back. */
const NOTICE_MS = 2000
/** The default of `baton.zkfc.lease.ms`. */
const LEASE_MS = 4000
/** The mark may miss the edits of this last time. */
const UNMARKED_MS = 10_000
/** The check of the mark may miss a JournalNode that returns this soon before an activation. */
const UNCHECKED_MS = 1000

/**
 * Checks, all the time, that Baton ends, freezes and fences no NameNode that Hadoop's parts would spare,
 * and that no NameNode becomes active beside another one or without acknowledged writes.
 */
export class HarmChecker {
  #site
  /** The NameNodes' processes against which a fencing method has started. */
  #fenced = new Set()

  constructor(site) {
    this.#site = site
  }

  on(seen) {
    if (this.#site.differsFromHadoop) return
    const harm = this.#findHarm(seen)
    const isRepeated = seen.signal === 'stop' && this.#site.nameNodes.get(seen.node).process.frozen
    if (!isRepeated) this.#site.count(seen.signal ? `signal ${seen.signal}` : seen.kind)
    if (harm) this.#site.sim.fail('a checker', harm)
  }

  #findHarm({ kind, by, node, target, signal, nameNode, error }) {
    // No NameNode of this world hangs, and Hadoop's controller kills only by a fencing method.
    if (signal === 'kill') return !this.#mayKill(node) && `the ${by} of ${node} killed it`
    if (signal === 'stop') return !this.#mayFreeze(node) && `the ${by} of ${node} froze it`
    if (kind === 'fenceStarted') {
      this.#fenced.add(this.#site.nameNodes.get(target).process)
      return !this.#mayFence(target) && `${by} fenced ${target}, which would step down`
    }
    if (kind === 'nameNodeAborted')
      return !this.#mayExit(nameNode, error) && `${nameNode.id} exited: ${error.message}`
    if (kind === 'nameNodeState' && nameNode.state === 'active')
      return this.#findRival(nameNode) ?? this.#findLoss(nameNode)
    return undefined
  }

  #excuse(sentence) {
    this.#site.count(`known limit: ${sentence}`)
    return true
  }

  #absencesOf(unit) {
    return this.#site.absences.filter(({ units }) => units.includes(unit))
  }

  #wasCutOffForLong(id) {
    const { now } = this.#site.sim
    const isLong = ({ fromMs, untilMs }) => Math.min(now, untilMs) - fromMs > OUTAGE_MS
    return this.#site.cutsOf(id).some(isLong) && this.#excuse(RISKS.longCut)
  }

  /** A NameNode whose JournalNodes were stopped exits at its next edit, with any controller. */
  #mayKill(id) {
    const all = [...this.#site.journalNodes.values()]
    const areMostStopped = 2 * all.filter(({ process }) => !process).length > all.length
    return areMostStopped || this.#wasCutOffForLong(id)
  }

  #mayFreeze(id) {
    const site = this.#site
    const { sim, nameNodes } = site
    if (nameNodes.get(id).process.frozen) return true
    if (site.cutsOf(id).some(({ untilMs }) => sim.now < untilMs + NOTICE_MS)) return true
    const isStall = ({ how, fromMs, untilMs }) =>
      how === 'answers' && untilMs - fromMs > LEASE_MS / 2 && sim.now < untilMs + NOTICE_MS
    if (this.#absencesOf(site.controllers.get(id)).some(isStall))
      return this.#excuse(RISKS.starvedController)
    const sinceMs = sim.now - LEASE_MS
    const hasMajority = site.hasJournalMajority(id, sinceMs) || site.hasServerMajority(sinceMs)
    return !hasMajority && this.#excuse(RISKS.noMajorities)
  }

  #mayFence(id) {
    const { sim, nameNodes, runningNameNodes } = this.#site
    const backMs = this.#absencesOf(nameNodes.get(id)).map(({ untilMs }) => untilMs)
    const sinceMs = Math.max(runningNameNodes.get(id)?.answersSinceMs ?? Infinity, ...backMs)
    return sim.now - sinceMs <= GRACEFUL_FENCE_MS || this.#wasCutOffForLong(id)
  }

  /** A NameNode exits with any controller once it has lost most of its JournalNodes. */
  #mayExit({ id, segmentSinceMs }, error) {
    // Hadoop's NameNode serves with a gap between the old copies and the edits that it has loaded.
    // This model's writer refuses that, so the rest of the run says nothing about a real site.
    if (this.#site.oldCopies && error.kind === 'misuse') {
      this.#site.differsFromHadoop = true
      return this.#excuse(RISKS.loadedEdits)
    }
    // A NameNode that wakes up while it is fenced meets the new epoch before the method kills it.
    if (error.kind === 'fenced' && this.#fenced.has(this.#site.nameNodes.get(id).process))
      return true
    const isDue = error.kind !== 'fenced' && !this.#site.hasJournalMajority(id, segmentSinceMs)
    return isDue || this.#wasCutOffForLong(id)
  }

  #findRival({ id }) {
    const isRival = other => other !== id && !this.#site.nameNodes.get(other).process.frozen
    const rival = this.#site.activeNameNodes().find(isRival)
    return rival && `${id} became active while ${rival} is active`
  }

  #findLoss({ id, namespace, segmentSinceMs }) {
    const site = this.#site
    const { oldCopies, clients } = site
    site.oldCopies = undefined
    const lost = clients.acknowledged.find(({ stamp }) => stamp > namespace.stamp)
    if (lost === undefined) return undefined
    if (oldCopies && this.#mayLose(lost, oldCopies, segmentSinceMs))
      return clients.giveUpAfter(lost.txid - 1)
    return `${id} became active without the acknowledged write of txid ${lost.txid}`
  }

  #mayLose(write, { units, atMs }, activationMs) {
    if (write.atMs > atMs - UNMARKED_MS) return this.#excuse(RISKS.unmarkedEdits)
    const isLate = ({ untilMs }) => untilMs > activationMs - UNCHECKED_MS
    const lateCount = units.filter(unit => this.#absencesOf(unit).some(isLate)).length
    const hasHolder = units.length < this.#site.journalHosts.length
    return hasHolder && lateCount === 1 && this.#excuse(RISKS.lateOldCopy)
  }
}
