import type { ZooKeeper } from '@baton/client'
import type { IpcClient } from '@baton/hadoop'
import { fail, succeed, within } from '@baton/runtime'
import type { HttpAccess, Runtime } from '@baton/runtime'
import type { HaServiceTarget } from '../config/ha-service-target.ts'
import { ControlClient } from '../control/control-client.ts'
import type { ControllerReport } from '../core/controller/report.ts'
import { findObstacle, NO_FACTS } from '../core/readiness/readiness.ts'
import type { ServingFacts } from '../core/readiness/readiness.ts'
import type { Survey } from '../core/readiness/succession.ts'
import { judgeTakeover, TAKEOVER_ANSWER_MS, TAKEOVER_CHECK_MS } from '../core/readiness/takeover.ts'
import type { Takeover } from '../core/readiness/takeover.ts'
import type { Heartbeat } from '../history/heartbeat.ts'
import { readStaleIntervalMs } from './data-node-contact.ts'
import { fetchServiceStatus } from './ha-service-client.ts'
import { fetchServingFacts } from './serving-facts.ts'
import type { FactSource } from './serving-facts.ts'
import { readBreadcrumb, updateUnresolved } from './takeover-facts.ts'
import type { JournalAccess } from './takeover-facts.ts'

export interface TakeoverCheckOptions {
  readonly runtime: Pick<Runtime, 'clock' | 'network' | 'logger'>
  readonly ipc: IpcClient
  readonly webAccess: HttpAccess
  readonly local: HaServiceTarget
  readonly others: readonly HaServiceTarget[]
  readonly journal: JournalAccess | undefined
  readonly parentPath: string
  readonly heartbeat: Pick<Heartbeat, 'hungPath'>
  readonly client: () => ZooKeeper | undefined
  /** Returns the current state of this controller. */
  readonly report: () => ControllerReport
}

const CONNECT_MS = 1000
/** How long a check waits for a web port or a name server before it uses their last answer. */
const SLOW_MS = 400
/** A NameNode's DataNodes and txid are remembered for longer than a hung one keeps its role. */
const REMEMBERED_MS = 120_000
/** While a NameNode hangs, its successor is checked every few seconds, but logged only once. */
const LOG_AGAIN_MS = 10_000

/**
 * Gathers the facts for `judgeTakeover`. Every check queries our NameNode's state, the JournalNodes,
 * their names and the breadcrumb anew. The DataNodes and the lag come from the last survey of the
 * web ports, because the web port of a hung NameNode does not answer when the result matters most.
 */
export class TakeoverCheck {
  readonly #options: TakeoverCheckOptions
  readonly #staleIntervalMs: number
  #own: ServingFacts | undefined
  /** The last facts that the web port of each other NameNode has given. */
  readonly #seen = new Map<string, ServingFacts & { readonly atMs: number }>()
  readonly #unresolved = new Set<string>()
  #logged = { text: '', atMs: -Infinity }

  constructor(options: TakeoverCheckOptions) {
    this.#options = options
    this.#staleIntervalMs = readStaleIntervalMs(options.local.conf)
  }

  /** The other NameNodes, as their web ports have last described them. */
  get others(): readonly ServingFacts[] {
    const now = this.#options.runtime.clock.now()
    return [...this.#seen.values()].filter(({ atMs }) => now - atMs < REMEMBERED_MS)
  }

  /** Queries the state and the web port of every NameNode, and starts the lookups, which may be slow. */
  readonly survey = shared(async (): Promise<Pick<Survey, 'own' | 'others'>> => {
    const { runtime, ipc, webAccess, local, others } = this.#options
    const sourceOf = ({ ref, web, address }: HaServiceTarget): FactSource => ({
      id: ref.namenodeId,
      web: { access: webAccess, url: web },
      fetchStatus: () => fetchServiceStatus(ipc, address, TAKEOVER_CHECK_MS),
    })
    void this.#lookUp()
    const found = await fetchServingFacts(
      sourceOf(local),
      others.map(sourceOf),
      this.#staleIntervalMs,
    )
    this.#own = found.own
    const atMs = runtime.clock.now()
    for (const facts of found.others) {
      if (facts.safeMode !== undefined) this.#seen.set(facts.id, { ...facts, atMs })
    }
    return found
  })

  /** Answers whether our NameNode can take over, within `TAKEOVER_CHECK_MS`. */
  readonly judgeOwn = shared(async (): Promise<Takeover> => {
    const { runtime, ipc, local, journal, client, parentPath, report, heartbeat } = this.#options
    const { nameserviceId, namenodeId: id } = local.ref
    const limited = <T>(work: Promise<T>) => within(runtime.clock, TAKEOVER_CHECK_MS, work)
    const late = `no answer within ${TAKEOVER_CHECK_MS} ms`
    const own = this.#own
    // A survey that has found an obstacle is repeated, so that a repair counts at once.
    const isFine = own?.status?.state === 'standby' && !findObstacle(own, [own, ...this.others])
    const [
      status,
      breadcrumb = fail(late),
      reached = fail(`no majority of the JournalNodes: ${late}`),
    ] = await Promise.all([
      limited(fetchServiceStatus(ipc, local.address, TAKEOVER_CHECK_MS)),
      limited(readBreadcrumb(client(), parentPath, nameserviceId)),
      journal
        ? limited(journal.awaitUsableMajority(ipc, { limitMs: TAKEOVER_CHECK_MS }))
        : succeed(undefined),
      within(runtime.clock, SLOW_MS, this.#lookUp()),
      isFine || within(runtime.clock, SLOW_MS, this.survey()),
    ])
    // A standby reports its safe mode with its state.
    const nameNode = { ...NO_FACTS, ...this.#own, id, status, safeMode: undefined }
    const facts = { nameNode, others: this.others, controller: report(), breadcrumb }
    const ofHost = { journal: reached, unresolved: [...this.#unresolved] }
    return judgeTakeover({ ...facts, ...ofHost, hungPath: heartbeat.hungPath }, true)
  })

  readonly #lookUp = shared(async (): Promise<void> => {
    const { runtime, journal } = this.#options
    await updateUnresolved(runtime, journal?.configured ?? [], this.#unresolved)
  })

  /** Asks another NameNode's controller. If it has no answer, this host's observations count. */
  async ask(
    { ref, address, zkfcAddress }: HaServiceTarget,
    limitMs = TAKEOVER_ANSWER_MS,
  ): Promise<Takeover> {
    const { runtime, ipc, local } = this.#options
    const control = new ControlClient(ipc, { rpcTimeoutMs: limitMs, connectTimeoutMs: CONNECT_MS })
    const answer = await control.getControllerStatus(zkfcAddress, { checksTakeover: true })
    const report = answer.kind === 'answered' ? answer.value : undefined
    if (report?.takeover !== undefined) return report.takeover
    const { namenodeId: id } = ref
    const isSilent = answer.kind === 'silent'
    const [status] = isSilent
      ? []
      : await Promise.all([
          fetchServiceStatus(ipc, address, limitMs),
          within(runtime.clock, SLOW_MS, this.#lookUp()),
        ])
    const seen = this.others.find(other => other.id === id)
    const facts = {
      nameNode: { ...NO_FACTS, ...seen, id, status, safeMode: undefined },
      others: [...this.others, this.#own ?? []].flat(),
      controller: isSilent ? ('silent' as const) : report,
      breadcrumb: succeed([local.ref.namenodeId]),
    }
    return judgeTakeover({ ...facts, unresolved: [...this.#unresolved] }, false)
  }

  /**
   * True if another NameNode can take over from ours now. The reason is logged. A kill cannot be
   * undone, and would leave no NameNode if the takeover failed, so it needs a confirmed answer.
   */
  async hasSuccessor(purpose: 'kill' | 'stop', limitMs?: number): Promise<boolean> {
    const { runtime, others } = this.#options
    const reasons: string[] = []
    const successor = await new Promise<string | undefined>((resolve, reject) => {
      // The first successor is enough, so a NameNode whose host is gone delays nothing.
      const asked = others.map(async target => {
        const { isPossible, isConfirmed, obstacles } = await this.ask(target, limitMs)
        const caveat = isConfirmed ? '' : ' (unconfirmed by its controller)'
        const id = target.ref.namenodeId
        if (isPossible && (isConfirmed || purpose !== 'kill'))
          resolve(`${id} can take over${caveat}`)
        else if (isPossible) reasons.push(`the controller of ${id} does not confirm it`)
        for (const { text } of obstacles) reasons.push(text)
      })
      Promise.all(asked).then(() => resolve(undefined), reject)
    })
    const text = successor ?? `no other NameNode can take over: ${reasons.sort().join('; ')}`
    const atMs = runtime.clock.now()
    const isNew = text !== this.#logged.text || atMs - this.#logged.atMs > LOG_AGAIN_MS
    if (isNew) runtime.logger.info({}, text)
    this.#logged = { text, atMs }
    return successor !== undefined
  }
}

/** Lets all callers share the run that is in progress, so that slow queries do not pile up. */
function shared<T>(run: () => Promise<T>): () => Promise<T> {
  let running: Promise<T> | undefined
  return () => (running ??= run().finally(() => (running = undefined)))
}
