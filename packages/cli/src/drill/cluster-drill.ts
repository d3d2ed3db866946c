/**
 * Runs a drill (a deliberate, measured fault) on a real cluster. The drill starts only if `baton
 * status` says that a failover would work, and only after the user confirms. It sends signals only
 * to processes on this host. The processes that it freezes are always resumed, even if the drill is
 * killed.
 */
import {
  confirm,
  CONTROLLER_KEYS,
  getNameNodeIds,
  isLoopbackOrAny,
  promoteKeys,
  serviceRpcAddress,
  zkfcAddress,
} from '@baton/hadoop'
import type { NameserviceStatus } from '@baton/diagnosis/status'
import { unlessInterrupted, userName } from '../shared/io/cli-io.ts'
import type { ClusterDrillKind } from '../demo/demo-drills.ts'
import { stamped, printResult, type TourResult } from '../demo/demo-report.ts'
import { RunFailure } from '../shared/processes/until.ts'
import { runPreflight } from '../switchover/run-preflight.ts'
import type { Preflight } from '@baton/diagnosis/switchover'
import { renderPreflight } from '../switchover/render-preflight.ts'
import { moveRole } from '../switchover/move-role.ts'
import { fetchAllEvents, type Tools } from '../switchover/tools.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import { signalProcess } from '../shared/processes/own-processes.ts'
import { detectPage } from '../shared/io/text-page.ts'
import { formatDrillResult } from './card.ts'
import { Gauge, type Fault } from '../demo/measure/gauge.ts'
import { openNamespace, type OpenedNamespace } from './open-namespace.ts'
import { DrillLock } from './only-drill.ts'
import { buildQuestion } from './question.ts'
import { Refusal } from './refusal.ts'
import { StateWatch } from '../demo/measure/state-watch.ts'
import { findVictim, Freeze, type Victim } from './victim.ts'
import { Writer } from '../demo/measure/writer.ts'

/** The time allowed for the failover. Fencing may have to power off a host first. */
const TAKE_OVER_MS = 120_000
/**
 * How long the drill watches the old active NameNode after resuming it with SIGCONT. That NameNode
 * must not become active again.
 */
const SETTLE_MS = 2_000

interface Scene {
  readonly tools: Tools
  readonly kind: ClusterDrillKind
  readonly plan: Preflight
  readonly say: (text: string) => void
}

export async function drillCluster(
  tools: Tools,
  kind: ClusterDrillKind,
  json: boolean,
): Promise<number> {
  const { io } = tools
  const say = (text: string): void => (json ? io.stderr : io.stdout)(`${text}\n`)
  try {
    const { plan, status } = await checkReadiness(tools, say)
    const scene = { tools, kind, plan, say }
    const victims = await findVictims(scene)
    const namespace = await openNamespace(tools, plan.from.id)
    if (!(await confirm(io, toQuestion(scene, status, victims))))
      throw new Refusal('you did not agree')
    const result = await withDrillLock(scene, () => measure(scene, namespace))
    return result === undefined
      ? EXIT.interrupted
      : printResult(io, result, json, formatDrillResult)
  } catch (error) {
    if (!(error instanceof Refusal) && !(error instanceof RunFailure)) throw error
    const isBefore = error instanceof Refusal
    io.stderr(
      tools.completeCommands(
        `${isBefore ? 'Nothing was done: ' : ''}${error.message}. See baton status\n`,
      ),
    )
    return EXIT.problem
  }
}

async function checkReadiness(
  tools: Tools,
  say: (text: string) => void,
): Promise<{ readonly plan: Preflight; readonly status: NameserviceStatus }> {
  const { io, nameservice } = tools
  const { status, plan } = await runPreflight(tools, undefined)
  if ('obstacle' in plan) throw new Refusal(plan.obstacle)
  for (const line of renderPreflight(nameservice, plan, detectPage(io))) say(line)
  const { state, isHealthy, id } = plan.to
  // After a fault, any standby may take over, not only the target of the plan.
  const [risk] = status.nameNodes.flatMap(({ safeModeRisk }) => safeModeRisk ?? [])
  if (risk !== undefined) {
    throw new Refusal(`a failover would end the protection of safe mode: ${risk.text}`)
  }
  // A drill needs a stricter check than a planned switchover, because it may kill or suspend the
  // active NameNode. If the standby then failed to take over, the cluster would have no working
  // NameNode. So the drill also requires that `baton status` predicts a successful failover.
  if (status.verdict.outcome !== 'ready' || !plan.isReady) {
    throw new Refusal('a drill needs a cluster in which a failover would work')
  }
  if (state !== 'standby' || isHealthy !== true) {
    throw new Refusal(
      `${id} does not report that it is a healthy standby; run this as the NameNodes' user`,
    )
  }
  return { plan, status }
}

/**
 * Finds the processes that the drill will kill or stop with SIGSTOP. Returns an empty list for the
 * drill `switchover`, which signals no process.
 */
async function findVictims({ tools, kind, plan }: Scene): Promise<readonly Victim[]> {
  if (kind === 'switchover') return []
  const { io, conf, nameservice, runtime } = tools
  const { id } = plan.from
  const nameNode = serviceRpcAddress(conf, nameservice, id)
  const ips = await runtime.network.resolve(nameNode.host).catch(() => [])
  const local = io.localAddresses()
  const isHere = ips.some(ip => local.includes(ip) || isLoopbackOrAny(ip))
  if (!isHere) throw new Refusal(`${id} is active: run this on its host, ${nameNode.host}`)
  const wanted = [
    { port: nameNode.port, what: `the NameNode ${id}` },
    { port: zkfcAddress(conf, nameservice, id).port, what: `the controller of ${id}` },
  ].slice(0, kind === 'isolate' ? 2 : 1)
  return Promise.all(
    wanted.map(async ({ port, what }) => {
      const found = await findVictim(port, what)
      if (found !== undefined) return found
      throw new Refusal(
        `${what} cannot be signalled: run this as the user of that process, or as root`,
      )
    }),
  )
}

function toQuestion(
  { tools, kind, plan: { from, to } }: Scene,
  { nameNodes }: NameserviceStatus,
  victims: readonly Victim[],
): string {
  const { nameservice } = tools
  const [own, next] = [from, to].map(
    ({ id }) => nameNodes.find(node => node.id === id)?.controller?.report,
  )
  const killsOnHang = Boolean(own && next) && own?.lease?.freezeProblem === undefined
  const conf = promoteKeys(tools.conf, nameservice, from.id)
  return buildQuestion({ kind, nameservice, conf, from: from.id, to: to.id, victims, killsOnHang })
}

/**
 * Takes the lock that allows only one drill at a time, and calls `run`. Before `run` is called, the
 * cluster's readiness for a failover is checked again, because the cluster may have changed while
 * the user was asked to confirm.
 */
async function withDrillLock<T>({ tools, plan, say }: Scene, run: () => Promise<T>): Promise<T> {
  const { io } = tools
  const who = `${userName(io)} at ${io.process.host}`
  const only = await DrillLock.begin(tools, { namenodeId: plan.from.id, who, say })
  try {
    const { plan: again } = await checkReadiness(tools, () => {})
    if (again.from.id !== plan.from.id)
      throw new Refusal(`${again.from.id} has become active in the meantime`)
    say('')
    return await run()
  } finally {
    await only.end()
  }
}

/** Causes and measures the fault. Returns undefined if the drill was interrupted. */
async function measure(
  scene: Scene,
  { namespace, directory, webOf, clean }: OpenedNamespace,
): Promise<TourResult | undefined> {
  const { tools, plan, say } = scene
  const { io, conf, nameservice, runtime } = tools
  const ids = getNameNodeIds(conf, nameservice)
  const startedAt = performance.now()
  const watch = new StateWatch({
    clock: runtime.clock,
    client: tools.openClient(),
    nameNodes: new Map(ids.map(id => [id, serviceRpcAddress(conf, nameservice, id)])),
    webOf,
    onActive: id => say(stamped(startedAt, `${id ?? 'no NameNode'} is active`)),
  })
  const writer = new Writer({ namespace, nameNodes: ids, directory })
  try {
    const result = await unlessInterrupted(io, over => {
      const gauge = new Gauge({ watch, writer, events: () => fetchAllEvents(tools), over })
      return gauge.measure([() => prepareFault(scene, gauge, watch)], startedAt)
    })
    if (result !== undefined) return result
    io.stderr(
      tools.completeCommands(
        `Interrupted: all frozen processes have been resumed. See baton status\n`,
      ),
    )
    return undefined
  } finally {
    await writer.stop()
    await clean(watch.active ?? plan.to.id)
    writer.close()
    watch.close()
  }
}

async function prepareFault(
  scene: Scene,
  gauge: Gauge<string>,
  watch: StateWatch<string>,
): Promise<Fault> {
  const { tools, kind, plan, say } = scene
  const [from, next] = [plan.from.id, plan.to.id]
  await gauge.untilWritesFlow()
  await gauge.until(`${from} is active`, () => watch.active === from)
  const own = promoteKeys(tools.conf, tools.nameservice, from)
  const { healthTimeoutMs, sessionTimeoutMs } = own.readAll(CONTROLLER_KEYS)
  const withinMs = healthTimeoutMs + sessionTimeoutMs + TAKE_OVER_MS
  // Look up the processes again. While the user was asked to confirm, a process may have exited,
  // and its pid may now belong to another process.
  const victims = await findVictims(scene)
  let freeze: Freeze | undefined
  return {
    name: kind,
    from,
    next,
    withinMs,
    begin: async () => {
      if (kind === 'hang' || kind === 'isolate') freeze = new Freeze(victims, withinMs)
      if (kind === 'kill') for (const { pid } of victims) signalProcess(pid, 'SIGKILL')
      if (kind !== 'switchover') return
      const { error } = await moveRole(tools, { from, to: next })
      if (error !== undefined) throw new RunFailure(`the switchover failed: ${error}`)
    },
    end: () => freeze?.thaw(),
    settleMs: SETTLE_MS,
    afterwards: () => {
      if (watch.stateOf(from) !== 'down') return
      say(
        tools.completeCommands(
          `\n${from} is down. Start it again, unless that happens by itself: baton status says how`,
        ),
      )
    },
  }
}
