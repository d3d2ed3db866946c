/**
 * Runs a drill (a deliberate, measured fault) on a real cluster. The drill starts only if `baton
 * status` says that a failover would work, and only after the user confirms. It sends signals only
 * to processes on this host. The processes that it freezes are always resumed, even if the drill is
 * killed.
 */
import {
  CONTROLLER_KEYS,
  getNameNodeIds,
  hasLocalAddress,
  promoteKeys,
  serviceRpcAddress,
  zkfcAddress,
} from '@baton/hadoop'
import type { StatusJson } from '@baton/diagnosis/status'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import type { Preflight } from '@baton/diagnosis/switchover'
import { signalProcess } from '@baton/runtime/node/own-processes'
import { CommandFailure } from '@baton/runtime/command-errors'
import type { ClusterDrillKind } from '../core/drill-kinds.ts'
import { stamped } from '../time-text.ts'
import type { TourResult } from '../core/tour-result.ts'
import { Gauge, type Fault } from './gauge.ts'
import { openNamespace, type OpenedNamespace } from '../open-namespace.ts'
import { DrillLock } from '../only-drill.ts'
import { buildQuestion } from '../core/question.ts'
import { Refusal, requireReadiness } from '../core/refusal.ts'
import { StateWatch } from '../state-watch.ts'
import { findVictim, Freeze, type Victim } from './victim.ts'
import { Writer } from './writer.ts'
import type { DrillTools } from '../drill-tools.ts'

/** The time allowed for the failover. Fencing may have to power off a host first. */
const TAKE_OVER_MS = 120_000
/**
 * How long the drill watches the old active NameNode after resuming it with SIGCONT. That NameNode
 * must not become active again.
 */
const SETTLE_MS = 2_000

interface Scene {
  readonly tools: DrillTools
  readonly kind: ClusterDrillKind
  readonly plan: Preflight
  readonly say: (text: string) => void
}

/**
 * Returns undefined if the drill was interrupted. Rejects with `Refusal` before it has changed
 * anything, and with `CommandFailure` afterwards.
 */
export async function drillCluster(
  tools: DrillTools,
  kind: ClusterDrillKind,
): Promise<TourResult | undefined> {
  const { plan, status } = await checkReadiness(tools, tools.showPreflight)
  const scene = { tools, kind, plan, say: tools.say }
  const victims = await findVictims(scene)
  const namespace = await openNamespace(tools, plan.from.id)
  if (!(await tools.confirm(toQuestion(scene, status, victims))))
    throw new Refusal('you did not agree')
  return withDrillLock(scene, () => measure(scene, namespace))
}

async function checkReadiness(
  tools: DrillTools,
  show: (plan: Preflight) => void,
): Promise<{ readonly plan: Preflight; readonly status: StatusJson }> {
  const { status, plan } = await tools.runPreflight()
  if ('obstacle' in plan) throw new Refusal(plan.obstacle)
  show(plan)
  requireReadiness(status, plan)
  return { plan, status }
}

/**
 * Finds the processes that the drill will kill or stop with SIGSTOP. Returns an empty list for the
 * drill `switchover`, which signals no process.
 */
async function findVictims({ tools, kind, plan }: Scene): Promise<readonly Victim[]> {
  if (kind === 'switchover') return []
  const { conf, nameservice, runtime } = tools
  const { id } = plan.from
  const nameNode = serviceRpcAddress(conf, nameservice, id)
  const ips = await runtime.network.resolve(nameNode.host).catch(() => [])
  const local = tools.localAddresses()
  const isHere = hasLocalAddress(ips, local)
  if (!isHere) throw new Refusal(`${id} is active:`, `run this on its host, ${nameNode.host}`)
  const wanted = [
    { port: nameNode.port, what: `the NameNode ${id}` },
    { port: zkfcAddress(conf, nameservice, id).port, what: `the controller of ${id}` },
  ].slice(0, kind === 'isolate' ? 2 : 1)
  return Promise.all(
    wanted.map(async ({ port, what }) => {
      const found = await findVictim(port, what)
      if (found !== undefined) return found
      throw new Refusal(
        `${what} cannot be signalled:`,
        'run this as the user of that process, or as root',
      )
    }),
  )
}

function toQuestion(
  { tools, kind, plan: { from, to } }: Scene,
  { nameNodes }: StatusJson,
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
  const who = `${tools.user} at ${tools.host}`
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
  const { conf, nameservice, runtime } = tools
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
    const result = await tools.unlessInterrupted(over => {
      const gauge = new Gauge({ watch, writer, events: tools.fetchEvents, over })
      return gauge.measure([() => prepareFault(scene, gauge, watch)], startedAt)
    })
    if (result !== undefined) return result
    tools.warn(
      tools.completeCommands(
        `Interrupted: all frozen processes have been resumed. See ${batonCmd('status')}`,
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
      const { error } = await tools.moveRole({ from, to: next })
      if (error !== undefined) throw new CommandFailure(`the switchover failed: ${error}`)
    },
    end: () => freeze?.thaw(),
    settleMs: SETTLE_MS,
    afterwards: () => {
      if (watch.stateOf(from) !== 'down') return
      say(
        tools.completeCommands(
          `\n${from} is down. Start it again, unless that happens by itself: ${batonCmd('status')} says how`,
        ),
      )
    },
  }
}
