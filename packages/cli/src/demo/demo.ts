import { IpcClient } from '@baton/hadoop'
import { messageOf, type Address, type Runtime } from '@baton/runtime'
import { describeEvent } from '@baton/zkfc'
import type { ControllerEvent } from '@baton/zkfc'
import { INTERRUPTS, type CliIo } from '../cli-io.ts'
import { EXIT } from '../exit-codes.ts'
import { ownCommand } from '../own-command.ts'
import {
  DemoCluster,
  GRACEFUL_FENCE_MS,
  HEALTH_TIMEOUT_MS,
  JOURNALNODES,
  NAMENODES,
  NAMESERVICE,
  otherThan,
  PROOF_MS,
  SERVERS,
  SESSION_TIMEOUT_MS,
} from './demo-cluster.ts'
import type { NameNodeId } from './demo-cluster.ts'
import { openDoor, type Tell } from './demo-door.ts'
import { DEMO_DRILLS, type DrillKind } from './demo-drills.ts'
import { DemoHands } from './demo-hands.ts'
import { stamped, tellResult, type TourResult } from './demo-report.ts'
import { TOUR, type TourStep } from './demo-tour.ts'
import type { Fault } from '../drill/gauge.ts'
import { standInNamespace } from '../drill/stand-in-namespace.ts'
import { StateWatch } from '../drill/state-watch.ts'
import { Writer } from '../drill/writer.ts'
import { RunFailure, until, type Look } from '../until.ts'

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
  /** Keep the cluster running after the tour, until Ctrl-C. */
  readonly keep?: boolean
  /** Print the result as JSON on standard output, and the narration on standard error. */
  readonly json?: boolean
  readonly tour: readonly TourStep[]
  /** Formats the result as text. The default is a table of all steps. */
  readonly summary?: (result: TourResult) => string
}

const OPENING = `Starting three coordination servers, three JournalNodes, two NameNodes and two
failover controllers. So that the tour is short, health calls may take ${HEALTH_TIMEOUT_MS} ms
(Hadoop: 45,000), the polite step of a fence ${GRACEFUL_FENCE_MS} ms (5,000), and a session lives
${SESSION_TIMEOUT_MS} ms (10,000). So that it is the same on a busy machine, the proof that a killed
NameNode is gone, which saves the fence, may take ${PROOF_MS} ms (100).
The breadcrumb is a note at the coordination service of which NameNode was active last.
`
const DAY_MS = 86_400_000

export const runDemoCommand = ownCommand<Pick<DemoOptions, 'keep' | 'json'>>({
  name: 'demo',
  exitWrong: EXIT.problem,
  usage: '[--keep] [--json]',
  run: ({ io, options }) => runDemo(io, { ...options, tour: TOUR }),
})

/** Runs the tour. The exit code is 0 if all guarantees held, 1 if not, and 130 if interrupted. */
export async function runDemo(io: CliIo, options: DemoOptions): Promise<number> {
  const over = new AbortController()
  const { signal } = over
  // The handler is never removed: npm forwards Ctrl-C a second time, and that signal may come late.
  io.onSignal(INTERRUPTS, () => over.abort())
  const story = new Story(options.json ? io.stderr : io.stdout)
  const onEvent = (event: ControllerEvent): void => story.event(event)
  const runtime = await io.runtime()
  const { program } = io
  const cluster = await DemoCluster.create({ program, over: signal, onEvent, runtime })
  const lastResort = (): void => {
    over.abort()
    cluster.removeFiles()
  }
  process.once('exit', lastResort)
  try {
    return await play({ io, cluster, runtime, story, options, over: signal })
  } catch (error) {
    if (signal.aborted) {
      story.say('Interrupted: ending every process and removing all files.')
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
  readonly story: Story
  readonly options: DemoOptions
  readonly over: AbortSignal
}

/** Starts the cluster, runs the tour and prints the result. Rejects if interrupted. */
async function play(stage: Stage): Promise<number> {
  const { io, cluster, runtime, story, options, over } = stage
  story.say(OPENING)
  await startCluster(stage)
  const watch = new StateWatch({
    clock: runtime.clock,
    client: new IpcClient(runtime, { user: 'demo' }),
    nameNodes: addressesOf(cluster),
    onActive: id => story.active(id),
  })
  const writer = startWriter(stage)
  try {
    const hands = new DemoHands(cluster, { watch, writer, over })
    await hands.untilSettled()
    const result = await takeTour(story, hands, options.tour)
    const exitCode = tellResult(io, result, options.json === true, options.summary)
    if (options.keep) await stayUp(stage, hands)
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
  const started = <T>(what: string, look: Look<T>): Promise<T> => {
    const lookOrFail: Look<T> = () => {
      cluster.throwIfEnded()
      return look()
    }
    return until(what, lookOrFail, over)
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

function takeTour(story: Story, hands: DemoHands, tour: readonly TourStep[]): Promise<TourResult> {
  const faults = tour.map(step => () => announce(story, hands, step))
  return hands.measure(faults, story.startedAt)
}

async function announce(story: Story, hands: DemoHands, step: TourStep): Promise<Fault> {
  await step.prepare?.(hands)
  const from = await hands.active()
  story.act(step.says(from))
  const notes: string[] = []
  return {
    ...step,
    from,
    next: step.moves ? otherThan(from) : from,
    begin: async () => {
      const note = await step.fault(hands, from)
      if (note) notes.push(note)
    },
    afterwards: async (to, writeOutageMs) => {
      const outage = `no write was acknowledged for at most ${writeOutageMs} ms`
      story.result([...notes, `${to} is active`, outage].join('; '))
      if (step.isLeft) return
      await step.repair?.(hands, from)
      await hands.untilSettled()
    },
  }
}

/** Keeps the cluster running and serves drills. Rejects when the demo is interrupted. */
async function stayUp(stage: Stage, hands: DemoHands): Promise<never> {
  const { cluster, story, over } = stage
  let drillsCount = 0
  await openDoor(cluster.directory, async (kind, tell) => {
    drillsCount += 1
    await drillOnce(stage, hands.watch, { kind, tell, prefix: `drill${drillsCount}-` })
    // The drill may have changed the active NameNode and the process ids in the suggestions.
    const { active } = hands.watch
    if (!over.aborted && active !== undefined) story.say(thingsToTry(stage, active))
  })
  story.say(thingsToTry(stage, await hands.active()))
  for (;;) await hands.quietFor(DAY_MS)
}

function thingsToTry({ io, cluster }: Stage, active: NameNodeId): string {
  const conf = `--conf ${cluster.configuration}`
  const server = `-server ${cluster.connectString}`
  return [
    '',
    'The cluster stays up until Ctrl-C. In another terminal, try:',
    `  alias baton='${io.program.at(-1)}'`,
    `  baton ${conf} console   # a page for the browser, until Ctrl-C`,
    `  baton ${conf} status --watch   # until Ctrl-C; the next ones in yet another terminal`,
    `  kill -9 ${cluster.pidOf(active)}   # the process of ${active}, which is active`,
    `  baton ${conf} reference-namenode --id ${active}   # it is back, as standby, until Ctrl-C`,
    `  baton ${conf} explain   # what happened, and why`,
    `  baton drill hang   # measured, on this cluster; baton drill --help has more`,
    `  baton ${conf} haadmin -failover ${otherThan(active)} ${active}`,
    `  baton ${conf} journal ls`,
    `  baton zkcli ${server} ls /hadoop-ha/${NAMESERVICE}`,
    `  baton zkcli ${server} get -d /hadoop-ha/${NAMESERVICE}/ActiveStandbyElectorLock`,
  ].join('\n')
}

interface Asked {
  readonly kind: DrillKind
  readonly tell: Tell
  /** The prefix of the directory names that the drill's writer creates. */
  readonly prefix: string
}

/** Runs one drill. A failure is reported to the client, and the cluster keeps running. */
async function drillOnce(stage: Stage, watch: StateWatch<NameNodeId>, asked: Asked): Promise<void> {
  const { cluster, story, over } = stage
  const { kind, tell, prefix } = asked
  const step = Object.hasOwn(DEMO_DRILLS, kind) ? DEMO_DRILLS[kind] : undefined
  if (step === undefined) return tell({ refused: `this demo knows no drill "${kind}"` })
  const cancel = story.listen(text => tell({ text }))
  const writer = startWriter(stage, prefix)
  const hands = new DemoHands(cluster, { watch, writer, over })
  try {
    // During a pause, the user may have killed daemons on purpose, so they must not be restarted.
    const [pause] = (await cluster.reports()).flatMap(({ pauses }) => pauses)
    if (pause !== undefined) {
      const remedy = `End that with baton --conf ${cluster.configuration} resume`
      return tell({ refused: `it is paused by ${pause.owner}: ${pause.reason}. ${remedy}` })
    }
    for (const text of await cluster.mend()) tell({ text: `${text}\n` })
    await hands.untilSettled()
    tell({ result: await takeTour(story, hands, [step]) })
  } catch (error) {
    if (!(error instanceof RunFailure) && !over.aborted) throw error
    tell({ refused: messageOf(error) })
  } finally {
    writer.close()
    cancel()
  }
}

/** Prints the narration of the demo, with the seconds since the start on each line. */
class Story {
  readonly #readers: Set<(text: string) => void>
  readonly startedAt = performance.now()

  constructor(write: (text: string) => void) {
    this.#readers = new Set([write])
  }

  /** Also sends the narration to `write`, until the returned function is called. */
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

  /** Announces the next action on the cluster. */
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
