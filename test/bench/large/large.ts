/** Measures both kinds of controller, one after the other, beside the same two large NameNodes. */
import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import { Teardown } from '../../support/child.ts'
import type { ControllerKind } from '../../support/hadoop-cluster.ts'
import { formatMeasured } from '../statistics.ts'
import { FIGURES } from './large-figures.ts'
import { LargeRig } from './large-rig.ts'
import type { Sizes } from './large-rig.ts'

export const LARGE_FIGURES: readonly string[] = Object.keys(FIGURES)

interface Options extends Sizes {
  readonly runs: number
  readonly only: readonly string[]
  readonly controllers: readonly ControllerKind[]
  readonly restSeconds: number
  readonly results: string
}

interface Task {
  readonly controllers: ControllerKind
  readonly figure: string
  readonly run: number
}

interface Result {
  readonly sizes: Sizes
  readonly task: Task
  readonly values: Readonly<Record<string, number>>
}

/** The figure, the name of its value, the title, the unit and the goal. */
const ROWS = [
  ['rest', 'cpuPercent', 'active controller at rest: share of a core', '%', 'at most 1.5 %'],
  ['rest', 'megabytes', 'at rest: memory', 'MB', 'at most 100 MB'],
  ['rest', 'blockMs', 'at rest: longest block of the event loop', 'ms', 'at most 20 ms'],
  ['freeze', 'blockMs', 'freeze: longest block of the event loop', 'ms', 'at most 20 ms'],
  ['freeze', 'megabytes', 'freeze: memory afterwards', 'MB', 'at most 100 MB'],
  ...['switchover', 'kill', 'power'].flatMap(figure => [
    [figure, 'gapMs', `${figure}: time without a write`, 'ms', ''],
    [figure, 'activationMs', `${figure}: the NameNode's activation`, 'ms', ''],
  ]),
]

function tell(text: string): void {
  process.stderr.write(`${Math.round(process.uptime())} s: ${text}\n`)
}

export async function benchLarge(options: Options): Promise<string> {
  const { files, datanodes, clients, results: file } = options
  const sizes = { files, datanodes, clients }
  const known = readResults(file, sizes)
  const tasks = tasksOf(options).filter(
    task => !known.some(one => isDeepStrictEqual(one.task, task)),
  )
  if (tasks.length > 0) await measure(tasks, sizes, options)
  return formatResults(readResults(file, sizes))
}

function tasksOf({ runs, only, controllers: kinds }: Options): Task[] {
  const figures = LARGE_FIGURES.filter(figure => only.length === 0 || only.includes(figure))
  const tasksOfRun = (run: number): Task[] =>
    kinds.flatMap(controllers => figures.map(figure => ({ controllers, figure, run })))
  return Array.from({ length: runs }, (_, at) => tasksOfRun(at + 1))
    .flat()
    .filter(({ controllers, figure }) => controllers === 'baton' || figure !== 'freeze')
}

async function measure(tasks: readonly Task[], sizes: Sizes, options: Options): Promise<void> {
  const teardown = new Teardown()
  try {
    tell(`starting the cluster. After an interruption, continue with --results ${options.results}`)
    const rig = await LargeRig.start(teardown, sizes)
    for (const task of tasks) {
      const values = await runTask(rig, task, 1000 * options.restSeconds)
      appendFileSync(options.results, `${JSON.stringify({ sizes, task, values })}\n`)
    }
  } finally {
    await teardown.run()
  }
}

/** Rejects if an acknowledged write is lost. */
async function runTask(rig: LargeRig, { controllers, figure, run }: Task, restMs: number) {
  const title = `${controllers}, ${figure}, run ${run}`
  const earlierDumps = rig.threadDumpCount()
  tell(`${title}: waiting until the cluster is whole`)
  tell(`${title}: ${await rig.prepare(controllers)}`)
  const active = await rig.active()
  const [{ child: controller }] = rig.cluster.partsOf(`zkfc${active.host}`)
  const measured = await FIGURES[figure]({ rig, active, controller, restMs })
  const values = {
    ...measured,
    threadDumps: rig.threadDumpCount() - earlierDumps,
    stallAlarms: rig.stallAlarmCount(),
  }
  const words = Object.entries(values).map(([name, value]) => `${name}=${Number(value.toFixed(2))}`)
  tell(`${title}: ${words.join(' ')}`)

  const { name } = await rig.active()
  const { length } = rig.writer.acknowledged
  const lost = await rig.writer.missingOn(name)
  if (lost.length > 0) throw new Error(`${title}: ${name} has lost the writes ${lost.join(' ')}`)
  tell(`${title}: ${name} has all ${length} acknowledged writes`)
  return values
}

function readResults(file: string, sizes: Sizes): Result[] {
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : []
  const results = lines.flatMap(line => (line.trim() === '' ? [] : JSON.parse(line.trim())))
  return results.filter(result => isDeepStrictEqual(result.sizes, sizes))
}

function formatResults(results: readonly Result[]): string {
  const bothSides = (valuesOf: (results: readonly Result[]) => number[]) => ({
    java: valuesOf(results.filter(({ task }) => task.controllers === 'java')),
    baton: valuesOf(results.filter(({ task }) => task.controllers === 'baton')),
  })
  const rows = ROWS.map(([figure, key, name, unit, goal]) => {
    const valueOf = ({ task, values }: Result) =>
      task.figure === figure ? (values[key] ?? []) : []
    return { name, unit, goal, ...bothSides(side => side.flatMap(valueOf)) }
  })
  const dumps = bothSides(side => side.map(({ values }) => values.threadDumps))
  rows.push({ name: 'thread dumps in each measurement', unit: '', goal: 'none', ...dumps })
  return formatMeasured(rows.filter(({ java, baton }) => java.length + baton.length > 0))
}
