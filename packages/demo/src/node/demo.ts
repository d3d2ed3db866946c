import { IpcClient } from '@baton/hadoop'
import { messageOf, type Address, type Runtime } from '@baton/runtime'
import type { ControllerEvent } from '@baton/zkfc'
import { until, type Condition } from '@baton/runtime/node/until'
import {
  time,
  standInNamespace,
  StateWatch,
  Writer,
  type DrillKind,
  type TourResult,
  type Fault,
} from '@baton/drill'
import { CommandFailure } from '@baton/runtime/command-errors'
import {
  DemoCluster,
  JOURNALNODES,
  NAMENODES,
  otherThan,
  PATIENCE_MS,
  SERVERS,
} from './demo-cluster.ts'
import type { NameNodeId } from './demo-cluster.ts'
import { openControlSocket, type SendReply } from './control-socket.ts'
import { DEMO_DRILLS } from '../demo-drills.ts'
import { DemoActions } from './demo-actions.ts'
import type { TourStep } from '../demo-tour.ts'
import type { Narrator } from '../narrator.ts'
import { openPlayground } from './playground.ts'

/*
 * `baton demo` runs three coordination servers, three JournalNodes, two reference NameNodes and two
 * controllers as real processes, and causes faults while a client keeps writing. The exit code says
 * whether these guarantees held:
 * - the expected NameNode became active;
 * - no acknowledged write was lost;
 * - two NameNodes were never active at once;
 * - no controller left the election when the ensemble's leader died.
 *
 * One `AbortController` ends the demo, after a signal or at the end of the tour. Every wait and
 * every process start observes it, so the tour always stops before its files are removed.
 */

export interface DemoPlan {
  readonly runtime: Runtime
  /** The command line that starts `baton`. */
  readonly program: readonly string[]
  readonly tour: readonly TourStep[]
  /** If true, the cluster keeps running after the tour, until the demo is interrupted. */
  readonly keep: boolean
  readonly narrator: Narrator
  readonly onResult: (result: TourResult) => void
}

const OPENING = `Starting a cluster on this machine: 2 stand-in NameNodes with their failover
controllers, 3 JournalNodes and 3 coordination servers.
`
const DAY_MS = 86_400_000

/**
 * Returns the result of the tour, or undefined if the caller has interrupted the demo by aborting
 * `over`. Rejects with `CommandFailure` if a step cannot be completed.
 */
export async function playDemo(
  plan: DemoPlan,
  over: AbortController,
): Promise<TourResult | undefined> {
  const { runtime, program, narrator } = plan
  const { signal } = over
  const onEvent = (event: ControllerEvent): void => narrator.event(event)
  const cluster = await DemoCluster.create({ program, over: signal, onEvent, runtime })
  const lastResort = (): void => {
    over.abort()
    cluster.removeFiles()
  }
  process.once('exit', lastResort)
  try {
    return await play({ ...plan, cluster, over: signal })
  } catch (error) {
    if (!signal.aborted) throw error
    narrator.say('Interrupted: stopping all processes and removing all files.')
    return undefined
  } finally {
    over.abort()
    await cluster.whenEnded()
    cluster.removeFiles()
    process.off('exit', lastResort)
  }
}

interface Stage extends DemoPlan {
  readonly cluster: DemoCluster
  readonly over: AbortSignal
}

/** Starts the cluster, runs the demo's steps and reports the result. Rejects if interrupted. */
async function play(stage: Stage): Promise<TourResult> {
  const { cluster, runtime, narrator, tour, over } = stage
  narrator.say(OPENING)
  await startCluster(stage)
  const watch = new StateWatch({
    clock: runtime.clock,
    client: new IpcClient(runtime, { user: 'demo' }),
    nameNodes: addressesOf(cluster),
    onActive: id => narrator.active(id),
  })
  const writer = startWriter(stage)
  try {
    const actions = new DemoActions(cluster, { watch, writer, over })
    await actions.untilSettled()
    if (tour.length === 0) {
      await actions.untilLeaseHeld()
      await writer.stop()
      return await stayUp(stage, actions)
    }
    const result = await takeTour(narrator, actions, tour)
    stage.onResult(result)
    if (stage.keep) await stayUp(stage, actions)
    return result
  } finally {
    writer.close()
    watch.close()
  }
}

function startWriter({ runtime, cluster }: Stage, prefix = 'w'): Writer {
  const namespace = standInNamespace(runtime, addressesOf(cluster))
  return new Writer({ namespace, nameNodes: NAMENODES, directory: '/', prefix })
}

function addressesOf(cluster: DemoCluster): ReadonlyMap<NameNodeId, Address> {
  return new Map(NAMENODES.map(id => [id, cluster.addressOf(id)]))
}

async function startCluster({ cluster, over }: Stage): Promise<void> {
  await cluster.writeFiles()
  for (const name of [...SERVERS, ...JOURNALNODES]) cluster.start(name)
  const started = <T>(what: string, check: Condition<T>): Promise<T> => {
    const checkOrFail: Condition<T> = () => {
      cluster.throwIfEnded()
      return check()
    }
    return until(what, checkOrFail, over, PATIENCE_MS)
  }
  for (const name of JOURNALNODES) {
    await started(`${name} serves`, () => cluster.txnsWrittenBy(name))
  }
  for (const name of SERVERS) {
    await started(`${name} serves`, () => cluster.modeOf(name))
  }
  await cluster.format()
  for (const id of NAMENODES) cluster.start(id)
  for (const id of NAMENODES) cluster.start(`zkfc-${id}`)
  await started('both controllers are in the election', () => cluster.areInElection())
}

function takeTour(
  narrator: Narrator,
  actions: DemoActions,
  tour: readonly TourStep[],
): Promise<TourResult> {
  const faults = tour.map(step => () => announce(narrator, actions, step))
  return actions.measure(faults, narrator.startedAt)
}

async function announce(narrator: Narrator, actions: DemoActions, step: TourStep): Promise<Fault> {
  await step.prepare?.(actions)
  const from = await actions.active()
  narrator.act(step.announcement(from))
  return {
    ...step,
    from,
    next: step.moves ? otherThan(from) : from,
    begin: async () => {
      const note = await step.fault(actions, from)
      if (note) narrator.result(note)
    },
    afterwards: async (to, writeOutageMs) => {
      const role = to === from ? 'stays active' : 'takes over'
      narrator.result(`${to} ${role}. A client's writes paused for ${time(writeOutageMs)}.`)
      const note = await step.repair?.(actions, from)
      if (note) narrator.result(note)
      await actions.untilSettled()
    },
  }
}

/**
 * Keeps the demo cluster running, and runs the drills that `baton drill` requests. Rejects when the
 * demo is interrupted.
 */
async function stayUp(stage: Stage, actions: DemoActions): Promise<never> {
  const { program, cluster, narrator } = stage
  let drillsCount = 0
  await openControlSocket(cluster.directory, async (kind, reply) => {
    drillsCount += 1
    await drillOnce(stage, actions.watch, { kind, reply, prefix: `drill${drillsCount}-` })
  })
  narrator.say(openPlayground(cluster, program))
  for (;;) await actions.quietFor(DAY_MS)
}

interface Asked {
  readonly kind: DrillKind
  readonly reply: SendReply
  /** The name prefix of the HDFS directories that the test client creates during the drill. */
  readonly prefix: string
}

/**
 * Runs one drill (a deliberate, measured fault) that `baton drill` has requested. If the drill
 * fails, the error is sent to `baton drill`, and the demo cluster keeps running.
 */
async function drillOnce(stage: Stage, watch: StateWatch<NameNodeId>, asked: Asked): Promise<void> {
  const { cluster, narrator, over } = stage
  const { kind, reply, prefix } = asked
  const step = Object.hasOwn(DEMO_DRILLS, kind) ? DEMO_DRILLS[kind] : undefined
  if (step === undefined) return reply({ refused: `this demo knows no drill "${kind}"` })
  narrator.restartClock()
  const cancel = narrator.listen({ write: text => reply({ text }), isVerbose: true })
  const writer = startWriter(stage, prefix)
  const actions = new DemoActions(cluster, { watch, writer, over })
  try {
    // Refuse the drill while automatic failover is paused. A drill restarts dead daemons, and
    // during a pause the user may have killed daemons on purpose.
    const [pause] = (await cluster.reports()).flatMap(({ pauses }) => pauses)
    if (pause !== undefined) {
      const remedy = `End the pause with baton --conf ${cluster.configuration} resume`
      const problem = `it is paused by ${pause.owner}: ${pause.reason}.`
      return reply({ refused: `${problem} ${remedy}`, pause: problem })
    }
    for (const text of await cluster.repair()) reply({ text: `${text}\n` })
    await actions.untilSettled()
    reply({ result: await takeTour(narrator, actions, [step]) })
  } catch (error) {
    if (!(error instanceof CommandFailure) && !over.aborted) throw error
    if (!over.aborted) cluster.reconnect()
    reply({ refused: messageOf(error) })
  } finally {
    writer.close()
    cancel()
  }
}
