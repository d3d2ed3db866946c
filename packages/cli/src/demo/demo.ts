import { IpcClient } from '@baton/hadoop'
import { messageOf, type Address, type Runtime } from '@baton/runtime'
import { describeEvent } from '@baton/zkfc'
import type { ControllerEvent } from '@baton/zkfc'
import { INTERRUPTS, type CliIo } from '../shared/io/cli-io.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import type { Invocation } from '../shared/command-line/invocation.ts'
import {
  DemoCluster,
  GRACEFUL_FENCE_MS,
  HEALTH_TIMEOUT_MS,
  JOURNALNODES,
  NAMENODES,
  NAMESERVICE,
  otherThan,
  SERVERS,
  SESSION_TIMEOUT_MS,
} from './demo-cluster.ts'
import type { NameNodeId } from './demo-cluster.ts'
import { openControlSocket, type SendReply } from './control-socket.ts'
import { DEMO_DRILLS, type DrillKind } from './demo-drills.ts'
import { DemoActions } from './demo-actions.ts'
import { stamped, printResult, type TourResult } from './demo-report.ts'
import { TOUR, type TourStep } from './demo-tour.ts'
import type { Fault } from './measure/gauge.ts'
import { standInNamespace } from './measure/stand-in-namespace.ts'
import { StateWatch } from './measure/state-watch.ts'
import { Writer } from './measure/writer.ts'
import { RunFailure, until, type Condition } from '../shared/processes/until.ts'

/*
 * `baton demo` runs three coordination servers, three JournalNodes, two reference NameNodes and two
 * controllers as real processes, and causes faults while a client keeps writing. The exit code says
 * whether these guarantees held:
 * - the expected NameNode became active;
 * - no acknowledged write was lost;
 * - two NameNodes were never active at once;
 * - no session was lost when the ensemble's leader died.
 *
 * One `AbortController` ends the demo, after a signal or at the end of the tour. Every wait and
 * every process start observes it, so the tour always stops before its files are removed.
 */

export interface DemoOptions {
  /**
   * If true, the cluster keeps running after the demo's last step, until the user presses Ctrl-C.
   */
  readonly keep?: boolean
  /**
   * If true, the result is printed as JSON on standard output, and the demo's progress messages go
   * to standard error.
   */
  readonly json?: boolean
  readonly tour: readonly TourStep[]
  /** Formats the result as text. The default is a table of all steps. */
  readonly summary?: (result: TourResult) => string
}

const OPENING = `Starting three coordination servers, three JournalNodes, two NameNodes and two
failover controllers. To keep the tour short, health checks time out after ${HEALTH_TIMEOUT_MS} ms
(default: 45,000), graceful fencing after ${GRACEFUL_FENCE_MS} ms (5,000), and sessions after
${SESSION_TIMEOUT_MS} ms (10,000).
The breadcrumb is the znode that records which NameNode was active last.
`
const DAY_MS = 86_400_000

export function runDemoCommand({
  io,
  options,
}: Invocation<Pick<DemoOptions, 'keep' | 'json'>>): Promise<number> {
  return runDemo(io, { ...options, tour: TOUR })
}

/**
 * Runs the demo's steps. The exit code is 0 if all guarantees held, 1 if one was violated, and 130
 * if the demo was interrupted.
 */
export async function runDemo(io: CliIo, options: DemoOptions): Promise<number> {
  const over = new AbortController()
  const { signal } = over
  // This signal handler is never removed. Under npm, Ctrl-C arrives twice because npm forwards it,
  // and without a handler a late second signal would kill the process.
  io.onSignal(INTERRUPTS, () => over.abort())
  const narrator = new Narrator(options.json ? io.stderr : io.stdout)
  const onEvent = (event: ControllerEvent): void => narrator.event(event)
  const runtime = await io.runtime()
  const { program } = io
  const cluster = await DemoCluster.create({ program, over: signal, onEvent, runtime })
  const lastResort = (): void => {
    over.abort()
    cluster.removeFiles()
  }
  process.once('exit', lastResort)
  try {
    return await play({ io, cluster, runtime, narrator, options, over: signal })
  } catch (error) {
    if (signal.aborted) {
      narrator.say('Interrupted: stopping all processes and removing all files.')
      return EXIT.interrupted
    }
    if (!(error instanceof RunFailure)) throw error
    io.stderr(`${error.message}\n`)
    return EXIT.problem
  } finally {
    over.abort()
    await cluster.whenEnded()
    cluster.removeFiles()
    process.off('exit', lastResort)
  }
}

interface Stage {
  readonly io: CliIo
  readonly cluster: DemoCluster
  readonly runtime: Runtime
  readonly narrator: Narrator
  readonly options: DemoOptions
  readonly over: AbortSignal
}

/** Starts the cluster, runs the demo's steps and prints the result. Rejects if interrupted. */
async function play(stage: Stage): Promise<number> {
  const { io, cluster, runtime, narrator, options, over } = stage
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
    const result = await takeTour(narrator, actions, options.tour)
    const exitCode = printResult(io, result, options.json === true, options.summary)
    if (options.keep) await stayUp(stage, actions)
    return exitCode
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
    return until(what, checkOrFail, over)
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
  const notes: string[] = []
  return {
    ...step,
    from,
    next: step.moves ? otherThan(from) : from,
    begin: async () => {
      const note = await step.fault(actions, from)
      if (note) notes.push(note)
    },
    afterwards: async (to, writeOutageMs) => {
      const outage = `writes paused for at most ${writeOutageMs} ms`
      narrator.result([...notes, `${to} is active`, outage].join('; '))
      if (step.skipsRepair) return
      await step.repair?.(actions, from)
      await actions.untilSettled()
    },
  }
}

/**
 * Keeps the demo cluster running, and runs the drills that `baton drill` requests. Rejects when the
 * demo is interrupted.
 */
async function stayUp(stage: Stage, actions: DemoActions): Promise<never> {
  const { cluster, narrator, over } = stage
  let drillsCount = 0
  await openControlSocket(cluster.directory, async (kind, reply) => {
    drillsCount += 1
    await drillOnce(stage, actions.watch, { kind, reply, prefix: `drill${drillsCount}-` })
    // After a drill, print the list of commands that the user can try again. Those commands contain
    // the name of the active NameNode and process ids, and the drill may have changed both.
    const { active } = actions.watch
    if (!over.aborted && active !== undefined) narrator.say(thingsToTry(stage, active))
  })
  narrator.say(thingsToTry(stage, await actions.active()))
  for (;;) await actions.quietFor(DAY_MS)
}

function thingsToTry({ io, cluster }: Stage, active: NameNodeId): string {
  const conf = `--conf ${cluster.configuration}`
  const server = `-server ${cluster.connectString}`
  return [
    '',
    'The cluster stays up until Ctrl-C. In another terminal, try:',
    `  alias baton='${io.program.at(-1)}'`,
    `  baton ${conf} console   # a page for the browser, until Ctrl-C`,
    `  baton ${conf} status --watch   # until Ctrl-C; run the next commands in a third terminal`,
    `  kill -9 ${cluster.pidOf(active)}   # the process of ${active}, which is active`,
    `  baton ${conf} reference-namenode --id ${active}   # restarts it as standby, until Ctrl-C`,
    `  baton ${conf} explain   # what happened, and why`,
    `  baton drill hang   # a measured failure on this cluster; see baton drill --help`,
    `  baton ${conf} haadmin -failover ${otherThan(active)} ${active}`,
    `  baton ${conf} journal ls`,
    `  baton zkcli ${server} ls /hadoop-ha/${NAMESERVICE}`,
    `  baton zkcli ${server} get -d /hadoop-ha/${NAMESERVICE}/ActiveStandbyElectorLock`,
  ].join('\n')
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
  const cancel = narrator.listen(text => reply({ text }))
  const writer = startWriter(stage, prefix)
  const actions = new DemoActions(cluster, { watch, writer, over })
  try {
    // Refuse the drill while automatic failover is paused. A drill restarts dead daemons, and
    // during a pause the user may have killed daemons on purpose.
    const [pause] = (await cluster.reports()).flatMap(({ pauses }) => pauses)
    if (pause !== undefined) {
      const remedy = `End the pause with baton --conf ${cluster.configuration} resume`
      return reply({ refused: `it is paused by ${pause.owner}: ${pause.reason}. ${remedy}` })
    }
    for (const text of await cluster.repair()) reply({ text: `${text}\n` })
    await actions.untilSettled()
    reply({ result: await takeTour(narrator, actions, [step]) })
  } catch (error) {
    if (!(error instanceof RunFailure) && !over.aborted) throw error
    reply({ refused: messageOf(error) })
  } finally {
    writer.close()
    cancel()
  }
}

/** Prints the narration of the demo, with the seconds since the start on each line. */
class Narrator {
  readonly #readers: Set<(text: string) => void>
  readonly startedAt = performance.now()

  constructor(write: (text: string) => void) {
    this.#readers = new Set([write])
  }

  /** Sends a copy of the demo's progress text to `write`, until the returned function is called. */
  listen(write: (text: string) => void): () => void {
    this.#readers.add(write)
    return () => void this.#readers.delete(write)
  }

  #write(text: string): void {
    for (const write of this.#readers) write(text)
  }

  say(text: string): void {
    this.#write(`${text}\n`)
  }

  /** Prints a line that announces what the demo does to the cluster next. */
  act(text: string): void {
    this.#write('\n')
    this.#line(`>> ${text}`)
  }

  result(text: string): void {
    this.#line(`== ${text}`)
  }

  event(event: ControllerEvent): void {
    if (!QUIET.has(event.kind)) this.#line(describeEvent(event))
  }

  active(id: NameNodeId | undefined): void {
    this.#line(id === undefined ? '** no NameNode is active **' : `** ${id} is active **`)
  }

  #line(text: string): void {
    this.say(stamped(this.startedAt, text))
  }
}

/** Event kinds that are not printed, because other lines give the same information. */
const QUIET: ReadonlySet<string> = new Set([
  'sessionChanged',
  'threadDump',
  'standbyStarted',
  'electionJoined',
])
