import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Child, Teardown } from '../../../harness/child.ts'
import type { NameNodeId } from '../../../harness/hadoop-cluster.ts'
import type { HostCluster } from '../../../harness/host-cluster.ts'
import { NameNodeProbe } from '../../../harness/name-node-probe.ts'
import { startRelay } from '../../../harness/relay.ts'

const POLL_MS = 200
const ANSWER_MS_MAX = 2_000
const OWN_EXIT = /Exiting with status/
const ACTIVATION = /^(\S+) (\S+),(\d+) .*Starting services required for active state/gm

/**
 * The observed state of a NameNode. `silent` means that it runs but does not answer, and `frozen`
 * that it is stopped with SIGSTOP. `killed` means that a signal ended it, and `exited` that it
 * terminated by itself.
 */
type NameNodeState = 'active' | 'standby' | 'silent' | 'frozen' | 'killed' | 'exited'

/**
 * An interval in which every poll found the NameNode in the same state. `from` and `to` are
 * wall-clock times.
 */
interface Period {
  readonly state: NameNodeState
  readonly from: number
  to: number
}

/**
 * Polls the process state and the HA state of one NameNode. The requests are sent from the
 * NameNode's own host, for two reasons. They still arrive during a network partition. And the
 * controller, which looks for clients that wait for a frozen NameNode, does not count them as such
 * clients.
 */
export class NameNodeWatch {
  readonly periods: Period[] = []
  readonly #id: NameNodeId
  readonly #child: Child
  readonly #probe: NameNodeProbe
  #isRunning = true
  #done: Promise<void> | undefined

  private constructor(id: NameNodeId, child: Child, probe: NameNodeProbe) {
    this.#id = id
    this.#child = child
    this.#probe = probe
  }

  static async start(
    teardown: Teardown,
    cluster: HostCluster,
    id: NameNodeId,
  ): Promise<NameNodeWatch> {
    const child = cluster.hadoop.nameNodes.get(id)
    if (child === undefined) throw new Error(`${id} was never started`)
    const { host, rpc: port } = cluster.hadoop.ports[id]
    const rpc = await startRelay(teardown, {
      path: join(cluster.hadoop.directory, `${id}.sock`),
      target: { host, port },
      wrap: command => cluster.fabric.command(cluster.hostOf(id), command),
    })
    const probe = new NameNodeProbe({ [id]: { rpc } })
    teardown.add(() => probe.close())
    const watch = new NameNodeWatch(id, child, probe)
    watch.#done = watch.#run()
    teardown.add(() => watch.stop())
    return watch
  }

  get state(): NameNodeState {
    return this.periods.at(-1)?.state ?? 'silent'
  }

  /**
   * The wall-clock times at which the NameNode began a transition to active, according to its log.
   */
  get activations(): readonly number[] {
    const lines = [...this.#child.log.matchAll(ACTIVATION)]
    return lines.map(([, day, time, ms]) => Date.parse(`${day}T${time}.${ms}`))
  }

  async stop(): Promise<void> {
    this.#isRunning = false
    await this.#done
  }

  async #run(): Promise<void> {
    while (this.#isRunning) {
      const askedAt = Date.now()
      const state = await this.#poll()
      // A period starts when its first poll was answered, and ends when its last poll was sent. It
      // therefore covers only time in which the NameNode is known to have been in that state.
      const last = this.periods.at(-1)
      if (last?.state === state) last.to = askedAt
      else this.periods.push({ state, from: Date.now(), to: Date.now() })
      await sleep(POLL_MS)
    }
  }

  async #poll(): Promise<NameNodeState> {
    const { exitCode, pid } = this.#child
    // Use the log to tell whether the NameNode exited by itself or was killed. The exit code cannot
    // show that, because the `unshare` wrapper replaces it.
    if (exitCode !== undefined) return OWN_EXIT.test(this.#child.log) ? 'exited' : 'killed'
    if (isStopped(pid)) return 'frozen'
    const answer = await this.#probe.state(this.#id, ANSWER_MS_MAX)
    return answer === 'active' || answer === 'standby' ? answer : 'silent'
  }
}

/** Returns for how long both NameNodes answered that they were active. */
export function bothActiveMs(first: NameNodeWatch, second: NameNodeWatch): number {
  const active = (watch: NameNodeWatch): Period[] =>
    watch.periods.filter(({ state }) => state === 'active')
  const overlaps = active(first).flatMap(a =>
    active(second).map(b => Math.min(a.to, b.to) - Math.max(a.from, b.from)),
  )
  return overlaps.reduce((sum, ms) => sum + Math.max(ms, 0), 0)
}

/**
 * If `pid` is an `unshare --fork` wrapper, returns the pid of its child. Otherwise returns `pid`.
 */
export function innerPid(pid: number): number {
  if (readProc(`${pid}/comm`) !== 'unshare\n') return pid
  return Number.parseInt(readProc(`${pid}/task/${pid}/children`), 10)
}

export function isStopped(pid: number): boolean {
  return /^State:\s+T/m.test(readProc(`${innerPid(pid)}/status`))
}

/** Reads a file under /proc. Returns an empty string if the process has just ended. */
function readProc(path: string): string {
  try {
    return readFileSync(`/proc/${path}`, 'utf8')
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'ENOENT' || code === 'ESRCH') return ''
    throw error
  }
}
