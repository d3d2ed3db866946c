/*
 * Measures what each daemon costs in a quiet cluster. Each side has a whole cluster of its own, and all
 * clusters run at the same time, so that a change in the machine's speed affects every side alike.
 */
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { cpuMsOf, mustRun, Teardown } from '../support/child.ts'
import type { Child } from '../support/child.ts'
import { EditWriter } from '../support/edit-writer.ts'
import { Ensemble, loopbackFabric, serversOf } from '../support/ensemble.ts'
import type { Fabric } from '../support/ensemble.ts'
import { HadoopCluster } from '../support/hadoop-cluster.ts'
import { QUICK_JAVA } from '../support/java.ts'
import { BATON, temporaryDirectory, withBuild } from '../support/paths.ts'
import { unitEnvironment } from '../support/systemd-unit.ts'
import { baselineOf, JAVA, OURS } from './side.ts'
import type { Side } from './side.ts'
import { median } from './statistics.ts'

export const REST_FIGURES = ['rest', 'edits']

interface Options {
  readonly runs: number
  readonly only: readonly string[]
  readonly seconds: number
  readonly warmUpSeconds: number
  readonly baseline?: string
}

interface Daemon {
  readonly child: Child
  readonly watchdogPid?: number
}

interface Site {
  readonly cluster: HadoopCluster
  readonly daemons: Readonly<Record<string, Daemon>>
}

/** The shares of a core in each run, in percent, and the memory after the last run. */
interface Cost {
  readonly percents: number[]
  megabytes: number
}

/** With the time of an edit, this makes about 20 edits a second. */
const EDIT_PAUSE_MS = 45
const UNITS = { journalnode: 'baton-journalnode.service', zkfc: 'baton-zkfc.service' }
/** The sample site lets the standby ask the JournalNodes for edits ten times a second. */
const DEFAULT_TAILING = {
  'dfs.ha.tail-edits.in-progress': undefined,
  'dfs.ha.tail-edits.period': undefined,
}

export async function benchRest(options: Options): Promise<string> {
  const { baseline, only } = options
  const sides = [JAVA, ...(baseline === undefined ? [] : [baselineOf(baseline)]), OURS]
  const teardown = new Teardown()
  try {
    const template = await HadoopCluster.createTemplate(teardown)
    const sites: Site[] = []
    for (const side of sides) sites.push(await startSite(side, template, teardown))
    await sleep(1000 * options.warmUpSeconds)
    const rows: string[][] = []
    if (only.length === 0 || only.includes('rest')) rows.push(...(await measure(sites, options)))
    if (only.length === 0 || only.includes('edits'))
      rows.push(...(await underEdits(sites, options)))
    const names = sides.map(({ name }) => name)
    const ratios = names.slice(0, -1).map(name => `ratio to ${name}`)
    const head = ['daemon', ...names, ...ratios]
    return [head, head.map(() => '---'), ...rows].map(row => `| ${row.join(' | ')} |`).join('\n')
  } finally {
    await teardown.run()
  }
}

async function startSite(side: Side, template: string, teardown: Teardown): Promise<Site> {
  const { kind } = side
  const { path: directory, remove } = temporaryDirectory('rest')
  teardown.add(remove)
  const fabric: Fabric = {
    ...(await loopbackFabric(3)),
    command: (_host, command) => asInProduction(command, side),
  }
  const servers = serversOf(kind === 'java' ? 'jjj' : 'bbb')
  const ensemble = await Ensemble.start({ directory, servers, teardown, fabric })
  const cluster = await HadoopCluster.start({
    teardown,
    template,
    fabric,
    connectString: ensemble.connectString,
    journalNodes: [kind, kind, kind],
    hdfs: DEFAULT_TAILING,
  })
  await cluster.startControllers({ nn1: kind, nn2: kind })
  const leader = await ensemble.leader()
  const controller = async (id): Promise<Daemon> => {
    const child = cluster.controllers.get(id)
    if (kind === 'java') return { child }
    const found = await mustRun(['pgrep', '-P', String(child.pid), '-f', 'watchdog.js'])
    return { child, watchdogPid: Number(found) }
  }
  const daemons = {
    "active NameNode's controller": await controller('nn1'),
    "standby's controller": await controller('nn2'),
    JournalNode: cluster.journalNodes.get(0),
    'coordination server, leader': leader,
    'coordination server, follower': ensemble.others(leader.sid)[0],
  }
  process.stderr.write(`${Math.round(process.uptime())} s: the cluster of ${side.name} runs\n`)
  return { cluster, daemons }
}

/** Gives a JVM its default heap, compilers and counters, and Baton the variables of its units. */
function asInProduction(command: readonly string[], { build }: Side): readonly string[] {
  if (command[1] !== BATON[1]) {
    const isForTests = (word: string): boolean =>
      QUICK_JAVA.includes(word) || /^-Xmx|^-XX:(-UsePerfData|SharedArchiveFile=)/.test(word)
    return command.filter(word => !isForTests(word))
  }
  const unit = UNITS[command[2]]
  const settings = Object.entries(unit ? unitEnvironment(unit) : {})
    .filter(([name]) => name !== 'HADOOP_CONF_DIR')
    .map(([name, value]) => `${name}=${value}`)
  return ['env', ...settings, ...withBuild(command, build)]
}

async function underEdits(sites: readonly Site[], options: Options): Promise<string[][]> {
  const writers = sites.map(
    ({ cluster }) => new EditWriter(cluster.probe, ['nn1'], 'rest', { pauseMs: EDIT_PAUSE_MS }),
  )
  const rows = await measure(sites, options).finally(() =>
    Promise.all(writers.map(writer => writer.stop())),
  )
  const rates = writers.map(one => Math.round((1000 * one.acknowledged.length) / one.elapsedMs))
  process.stderr.write(`edits a second: ${rates.join(', ')}\n`)
  return rows.slice(0, 1).map(([name, ...cells]) => [`${name}, under edits`, ...cells])
}

async function measure(sites: readonly Site[], { runs, seconds }: Options): Promise<string[][]> {
  const daemons = sites.flatMap(site => Object.values(site.daemons))
  const costs = new Map<Daemon, Cost>(daemons.map(one => [one, { percents: [], megabytes: 0 }]))
  for (let run = 0; run < runs; run++) {
    const beforeMs = daemons.map(usedMs)
    await sleep(1000 * seconds)
    for (const [at, daemon] of daemons.entries()) {
      const cost = costs.get(daemon)
      cost.percents.push((usedMs(daemon) - beforeMs[at]) / (10 * seconds))
      cost.megabytes = usedBytes(daemon) / 1e6
    }
  }
  for (const { cluster } of sites) {
    if ((await cluster.active()) !== 'nn1') throw new Error('the roles changed during the runs')
  }
  return Object.keys(sites[0].daemons).map(name => {
    const row = sites.map(site => costs.get(site.daemons[name]))
    const medians = row.map(({ percents }) => median(percents))
    const ratios = medians.slice(0, -1).map(other => (medians.at(-1) / other).toFixed(2))
    return [name, ...row.map(formatCost), ...ratios]
  })
}

function usedMs({ child, watchdogPid }: Daemon): number {
  return child.cpuMs() + (watchdogPid === undefined ? 0 : cpuMsOf(watchdogPid))
}

/** The watchdog shares Node's program with its controller, so only its own memory is added. */
function usedBytes({ child, watchdogPid }: Daemon): number {
  if (watchdogPid === undefined) return child.residentBytes()
  const status = readFileSync(`/proc/${watchdogPid}/status`, 'utf8')
  return child.residentBytes() + 1024 * Number(/^RssAnon:\s+(\d+) kB/m.exec(status)[1])
}

function formatCost({ percents, megabytes }: Cost): string {
  const range = [Math.min(...percents), Math.max(...percents)].map(one => one.toFixed(2)).join('-')
  return `${median(percents).toFixed(2)} % (${range}), ${Math.round(megabytes)} MB`
}
