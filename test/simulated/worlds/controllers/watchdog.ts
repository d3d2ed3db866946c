import { runWatchdog } from '../../../../packages/zkfc/src/lease/run-watchdog.ts'
import { JOURNAL_HOSTS } from './journal-quorum.ts'

/**
 * Returns the function with which the process `controller` starts its watchdog. The watchdog is a
 * simulated process too, and each message waits until its receiver runs.
 */
export function watchdogStarter(cluster, controller, processes) {
  const { host, sim } = controller
  const post = (to, run) => sim.event(0, () => to.turn('data', run))
  return ({ onReport, onEnded }) => {
    let watchdog
    const main = ({ clock, network }, self) => {
      if (cluster.cannotStartWatchdogs) return self.exit(1)
      const report = message => post(controller, () => onReport(message))
      watchdog = runWatchdog({ clock, network, processes, report, exit: () => self.exit(0) })
    }
    // A pid from the usual sequence would change the random numbers of all later processes.
    const child = host.spawn('watchdog', main, { pid: -controller.pid })
    const leave = () => post(child, () => watchdog.onControllerEnded())
    child.onExit(({ code }) => post(controller, () => onEnded(`has exited with ${code}`)))
    controller.onExit(leave)
    return {
      send: order => post(child, () => watchdog.onOrder(order)),
      kill: () => child.kill(),
      leave,
    }
  }
}

export const watchdogsOn = host => host.processes.filter(({ name }) => name === 'watchdog')

/** True if `isLost` holds for the other NameNodes' hosts and for a majority of the JournalNodes'. */
export function hasLostCluster({ nodes }, id, isLost) {
  const others = nodes.filter(other => other !== id)
  return others.every(isLost) && JOURNAL_HOSTS.filter(isLost).length > JOURNAL_HOSTS.length / 2
}

/** The watchdog of a dead controller ends within this time after the next one has started. */
const ENDS_MS = 1500
/** A network that has just been repaired may still look silent for this long. */
export const REPAIRED_MS = 1000

/**
 * Checks that a watchdog only freezes, never does so on a connected host, and does not stay beside
 * the watchdog of a new controller.
 */
export class WatchdogChecker {
  #violation
  #cluster
  /** The last time at which each host could not reach another one reliably, by their two names. */
  #lostMs = new Map()
  /** The last time at which each host could rightly have two watchdogs. */
  #overlapMs = new Map()

  constructor(violation, cluster) {
    this.#violation = violation
    this.#cluster = cluster
  }

  on({ kind, by, node, signal }) {
    if (kind === 'polled') this.#poll()
    if (kind !== 'nameNodeSignalled' || by !== 'watchdog') return
    this.#poll()
    const cluster = this.#cluster
    cluster.count('frozen by the watchdog')
    if (signal !== 'stop') this.#violation(`the watchdog of ${node} sent the signal ${signal}`)
    const wasLost = other => cluster.sim.now - this.#lostMs.get(`${node} ${other}`) < REPAIRED_MS
    if (hasLostCluster(cluster, node, wasLost)) return
    this.#violation(`the watchdog of ${node} froze the NameNode of a connected host`)
  }

  #poll() {
    const cluster = this.#cluster
    const { sim, nodes } = cluster
    for (const id of nodes) {
      for (const other of [...nodes, ...JOURNAL_HOSTS]) {
        if (!sim.host(other).up || cluster.isCutOff(id, other))
          this.#lostMs.set(`${id} ${other}`, sim.now)
      }
      const watchdogs = watchdogsOn(sim.host(id))
      const isAnyPaused = sim.host(id).processes.some(({ paused }) => paused)
      if (watchdogs.length < 2 || isAnyPaused || !cluster.runningControllers.has(id))
        this.#overlapMs.set(id, sim.now)
      else if (sim.now - this.#overlapMs.get(id) > ENDS_MS)
        this.#violation(`the watchdog of an earlier controller of ${id} has not ended`)
    }
  }
}
