import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { BY_SIGNAL } from '../../support/child.ts'
import type { Cluster } from './cluster.ts'
import type { Ending, Period, State, Transition } from './history.ts'
import type { Part } from './part.ts'

const ANSWER_MS_MAX = 2_000
const TRANSITIONS = {
  called: 'Stopping services started for standby state',
  activating: 'Starting services required for active state',
  steppingDown: 'Stopping services started for active state',
} as const

/**
 * Observes the NameNodes by their processes, answers and logs. It asks each from its own host, which
 * no failure of the network hinders. Nothing comes from a controller.
 */
export class Watch {
  readonly periods: Period[] = []
  readonly #cluster: Cluster
  readonly #startedAt: number
  readonly #done: Promise<unknown>
  #isOver = false

  constructor(cluster: Cluster, startedAt: number, everyMs: number) {
    this.#cluster = cluster
    this.#startedAt = startedAt
    this.#done = Promise.all(cluster.partsOf('nn').map(part => this.#poll(part, everyMs)))
  }

  state(name: string): State | undefined {
    return this.periods.findLast(({ nameNode }) => nameNode === name)?.state
  }

  isStandbyCalled(): boolean {
    const [, ...standbys] = this.#cluster.partsOf('nn')
    return standbys.some(({ child }) => child.log.includes(TRANSITIONS.called))
  }

  transitions(): Transition[] {
    const found = this.#cluster.partsOf('nn').flatMap(({ name: nameNode, child }) =>
      Object.entries(TRANSITIONS).flatMap(([kind, text]) =>
        [...child.log.matchAll(new RegExp(`^(\\S+) (\\S+),(\\d+) .*${text}`, 'gm'))].map(
          ([, day, time, ms]) => {
            const at = Date.parse(`${day}T${time}.${ms}`) - this.#startedAt
            return { nameNode, at, kind } as Transition
          },
        ),
      ),
    )
    return found.toSorted((a, b) => a.at - b.at)
  }

  takeEndings(): Ending[] {
    return this.#cluster.parts.flatMap(({ name, endings, child }) =>
      endings.splice(0).map(({ at, exitCode }) => ({
        part: name,
        at: at - this.#startedAt,
        exitCode,
        // The exit code alone does not show a kill, because `unshare` replaces it.
        ...(name.startsWith('nn') && {
          isKilled: exitCode === BY_SIGNAL || !child.log.includes('Exiting with status'),
          hasLostJournal: /Exiting with status.*(required journal|enough journals)/.test(child.log),
        }),
      })),
    )
  }

  async stop(): Promise<void> {
    this.#isOver = true
    await this.#done
  }

  /** A period lasts from its first answer until its last request, so it holds no doubtful time. */
  async #poll(part: Part, everyMs: number): Promise<void> {
    let period: { -readonly [Key in keyof Period]: Period[Key] } | undefined
    while (!this.#isOver) {
      const askedAt = Date.now() - this.#startedAt
      const state = await this.#ask(part)
      const now = Date.now() - this.#startedAt
      if (period?.state === state) period.to = askedAt
      else this.periods.push((period = { nameNode: part.name, state, from: now, to: now }))
      await sleep(everyMs)
    }
  }

  async #ask({ name, running }: Part): Promise<State> {
    if (running === undefined) return 'ended'
    if (isStopped(running.pid)) return 'frozen'
    const answer = await this.#cluster.probe.state(name, ANSWER_MS_MAX)
    return answer === 'active' || answer === 'standby' ? answer : 'silent'
  }
}

/** For `unshare --fork`, this looks at the child. */
export function isStopped(pid: number): boolean {
  const isWrapper = readProc(`${pid}/comm`) === 'unshare\n'
  const inner = isWrapper ? Number.parseInt(readProc(`${pid}/task/${pid}/children`), 10) : pid
  return /^State:\s+T/m.test(readProc(`${inner}/status`))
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
