/** Stops Hadoop's daemons and starts them as before, after verifying that this will work. */
import {
  findDaemons,
  lockedBy,
  processesOf,
  type Daemon,
  type DaemonKind,
} from '@baton/host/daemons/daemons'
import type { Attributes } from '@baton/host/access/host-reader'
import { sideEffectsOf } from '@baton/host/daemons/side-effects'
import { unitOf } from '@baton/host/units/systemd'
import { cmd } from '@baton/runtime'
import { CommandFailure } from '@baton/runtime/command-errors'
import { systemctl } from '../../operations/systemctl.ts'
import { compareProcesses, lostAtRestart } from '../../operations/attributes.ts'
import { scriptFor, scriptProblems, type Script } from '../../operations/hadoop-script.ts'
import { realPath } from '../../operations/replaced-files.ts'
import {
  recordStart,
  startAsRecorded,
  startProblems,
  startUnit,
  type StartRecord,
} from '../../operations/start-record.ts'
import { stopDaemon } from '../../operations/stop.ts'
import { UNIT_DIRECTORY } from '../../operations/unit-writing.ts'
import { STATE_DIRECTORY, type Step } from './step.ts'

/** This is stored as JSON, and later releases must read it. */
interface DaemonRecord {
  readonly start: StartRecord
  /** Hadoop's command, unless a unit starts the daemon. */
  readonly hdfs: string | undefined
  readonly isEnabled: boolean
  /** The storage directories that the daemon has used. */
  readonly locked: readonly string[]
  /** A stored record of release 0.7.0 has neither these, nor the result of `linksOf`. */
  readonly attributes?: Attributes
  readonly links?: readonly string[]
}

/** Prints the names of hadoop-env.sh, hdfs-env.sh, and the scripts that they read. */
const LIST_SCRIPTS = /* bash */ `exec 4>&1 >&2; trap 'echo "$BASH_SOURCE" >&4' DEBUG
for file in "$HADOOP_CONF_DIR"/{hadoop,hdfs}-env.sh; do [[ ! -e $file ]] || . "$file"; done`
const START_TIME_ERROR_MS = 1000

const recordPath = (kind: DaemonKind): string => `${STATE_DIRECTORY}/${kind}.json`

export async function findRunningDaemon(
  { host }: Step,
  kind: DaemonKind,
): Promise<Daemon | undefined> {
  return (await findDaemons(host, kind))[0]
}

/** Lists the directories that a kind of daemon has locked. With jsvc, a child process holds them. */
export async function lockedDirectories(
  { host }: Step,
  kind: DaemonKind,
): Promise<readonly string[]> {
  const pids = (await processesOf(host, kind)).map(({ process }) => process.pid)
  const family = (await host.processes()).filter(
    one => pids.includes(one.pid) || pids.includes(one.parentPid),
  )
  return [...new Set((await Promise.all(family.map(one => lockedBy(host, one)))).flat())].sort()
}

export async function locksDirectories(
  step: Step,
  kind: DaemonKind,
  directories: readonly string[],
): Promise<boolean> {
  return (await lockedDirectories(step, kind)).join('\n') === directories.join('\n')
}

export function scriptOf(
  { host, given: { hdfs } }: Step,
  daemon: Daemon,
): Promise<Script | undefined> {
  return scriptFor(host, daemon, hdfs ? { hdfs } : {})
}

async function describe(
  step: Step,
  daemon: Daemon,
  script: Script | undefined,
): Promise<DaemonRecord> {
  const { starter } = daemon
  return {
    start: await recordStart(step.host, daemon, script),
    hdfs: script?.hdfs,
    isEnabled: starter.by === 'unit' && starter.unit.isEnabled,
    locked: await lockedDirectories(step, daemon.kind),
    ...(starter.by === 'unit' && { links: await linksOf(step, starter.unit.name) }),
    attributes: await step.host.attributes(daemon.process.pid),
  }
}

export async function recordDaemon(step: Step, kind: DaemonKind): Promise<void> {
  const daemon = await findRunningDaemon(step, kind)
  if (daemon === undefined) return
  const script = daemon.starter.by === 'unit' ? undefined : await scriptOf(step, daemon)
  if (script && !script.jvm)
    throw new CommandFailure(
      `The ${kind} could not be started again: ${script.differences.join(', ')}.`,
    )
  const text = `${JSON.stringify(await describe(step, daemon, script), undefined, 2)}\n`
  await step.host.write({ path: recordPath(kind), text, mode: 0o600 })
}

export async function readDaemonRecord(
  { host }: Step,
  kind: DaemonKind,
): Promise<DaemonRecord | undefined> {
  const text = await host.read(recordPath(kind))
  return text === undefined ? undefined : (JSON.parse(text) as DaemonRecord)
}

/** Refuses unless a daemon that runs now could be started again, and would get the same flags. */
export async function checkRestart(step: Step, kind: DaemonKind): Promise<void> {
  const { host, plan } = step
  const [daemon, second] = await findDaemons(host, kind)
  if (daemon === undefined) return
  if (second !== undefined) {
    return step.refuse(
      `Processes ${daemon.process.pid} and ${second.process.pid} are both a ${kind}, but the steps can restart only one. Stop the other one, and start it again after this step.`,
    )
  }
  if (daemon.starter.by === 'manager') {
    return step.refuse(
      `The ${kind} belongs to ${daemon.starter.name}, which may start it while this step needs it stopped. Run the ${kind} by hand or in a unit of its own first.`,
    )
  }
  if (daemon.conf && (await realPath(host, daemon.conf)) !== (await realPath(host, plan.conf))) {
    step.refuse(
      `The ${kind} reads ${daemon.conf}, not ${plan.conf}. Correct CONF in ${plan.directory}/plan.sh.`,
    )
  }
  step.refuseAll(await sideEffectsOf(host, daemon))
  if (daemon.starter.by === 'hand') {
    for (const lost of await lostAtRestart(host, daemon, 'command'))
      await step.say(`After a restart, the ${kind} will not keep ${lost}`)
  }
  const script = await scriptOf(step, daemon)
  await checkRecord(step, await describe(step, daemon, script))
  if (script?.jvm && script.differences.length === 0) return
  // Until they are restored, the new files may rightly give a daemon other flags.
  if (!script?.jvm || (await step.hasReplacedFiles())) return checkUneditedScripts(step, daemon)
  step.refuse(
    `Hadoop's scripts would not start the ${kind} as it runs now: ${script.differences.join(', ')}. If ${plan.conf}/hadoop-env.sh or a file that it reads has changed, restart the ${kind} yourself. After a restart of the NameNode, run ${cmd`baton init`} again.`,
  )
}

/** If the flags cannot be compared, only unchanged scripts show that the daemon would start again. */
async function checkUneditedScripts(step: Step, daemon: Daemon): Promise<void> {
  const { host, plan } = step
  const { kind, process, hadoopHome } = daemon
  const env = { ...process.env, HADOOP_HOME: hadoopHome, HADOOP_CONF_DIR: plan.conf }
  const { stdout } = await host.run(['bash', '-Tc', LIST_SCRIPTS], { as: process, env })
  const replaced = await step.files.list()
  for (const path of new Set(stdout.match(/^\/.*/gm))) {
    const modifiedAtMs = (await host.stat(path))?.modifiedAtMs ?? 0
    if (modifiedAtMs <= process.startedAtMs + START_TIME_ERROR_MS) continue
    if (replaced.includes(await realPath(host, path))) continue
    step.refuse(
      `${path} has changed since the ${kind} started, so nothing shows that it would start again. Restart the ${kind} yourself. After a restart of the NameNode, run ${cmd`baton init`} again.`,
    )
  }
}

/** Refuses unless a unit whose daemon does not run would start that daemon, and nothing else. */
export async function checkUnit(step: Step, kind: DaemonKind, unit: string): Promise<void> {
  const obstacles = await sideEffectsOf(step.host, { kind, unit })
  if (obstacles.length > 0) return step.refuseAll(obstacles)
  const start = { kind, user: step.plan.account, by: 'unit', unit } as const
  for (const problem of await startProblems(step.host, start))
    step.refuse(`systemd could not start the ${kind}. ${problem} Correct that unit.`)
}

/** Refuses unless `startAsBefore` would work. */
export async function checkStart(step: Step, kind: DaemonKind): Promise<void> {
  const record = await readDaemonRecord(step, kind)
  if (record) await checkRecord(step, record, `, or the variables in ${recordPath(kind)}`)
}

async function checkRecord(step: Step, { start, hdfs }: DaemonRecord, more = ''): Promise<void> {
  const problems = [
    ...(await startProblems(step.host, start)),
    ...(start.by === 'script' && hdfs ? await scriptProblems(step.host, start, hdfs) : []),
  ]
  const remedy =
    start.by === 'unit'
      ? 'Correct that unit'
      : `Correct the installation, or HDFS in ${step.plan.directory}/plan.sh${more}`
  if (problems.length > 0)
    step.refuse(
      `After a stop, the ${start.kind} could not be started again. ${problems.join(' ')} ${remedy}.`,
    )
}

export async function stop(step: Step, kind: DaemonKind): Promise<void> {
  const daemon = await findRunningDaemon(step, kind)
  if (daemon === undefined) return
  await step.say(`Stopping the ${kind}`)
  step.stopping = daemon
  await finishStop(step)
}

/** A clean-up calls this too, because it must not take a daemon that is exiting for one that runs. */
export async function finishStop(step: Step): Promise<void> {
  if (step.stopping) await stopDaemon(step.host, step.stopping)
  step.stopping = undefined
}

/** Nothing here heeds an interrupt, which must not come between a daemon's stop and its start. */
export async function startAsBefore(step: Step, kind: DaemonKind): Promise<void> {
  const record = await readDaemonRecord(step, kind)
  if (record === undefined) return
  const { start, isEnabled, links } = record
  if (!(await step.runs(kind))) {
    await step.tell(`Starting the ${kind}`)
    await startAsRecorded(step.host, start)
    await compareWithRecord(step, kind)
  }
  if (start.by === 'unit' && (isEnabled || links?.length)) await enableUnit(step, start.unit, links)
}

/** Tells the operator what a restarted daemon has not kept. */
export async function compareWithRecord(step: Step, kind: DaemonKind): Promise<void> {
  const { attributes, start } = (await readDaemonRecord(step, kind)) ?? {}
  const [running] = await processesOf(step.host, kind)
  if (attributes === undefined || running === undefined) return
  const { pid, env } = running.process
  const old = { attributes, ...(start?.by === 'command' && { env: start.env }) }
  for (const lost of compareProcesses(old, { attributes: await step.host.attributes(pid), env }))
    await step.tell(`The ${kind} has not kept ${lost}`)
}

/** A DataNode reads the list of NameNodes when it starts. */
export async function restartDataNode(step: Step): Promise<void> {
  const kind = 'datanode'
  if (!(await readDaemonRecord(step, kind))) await recordDaemon(step, kind)
  const { onFailure } = step
  step.onFailure = async () => {
    try {
      await onFailure?.(step)
    } finally {
      await finishStop(step)
      await startAsBefore(step, kind)
    }
  }
  await stop(step, kind)
  await startAsBefore(step, kind)
  const locked = (await readDaemonRecord(step, kind))?.locked ?? []
  // A DataNode opens its directories when it has reached a NameNode.
  const message = `The DataNode has not opened ${locked.join(' ')} again. See its log.`
  await step.until(300, message, async () => {
    if (locked.length === 0) return true
    if (!(await step.runs(kind))) throw new CommandFailure('The DataNode has exited. See its log.')
    return locksDirectories(step, kind, locked)
  })
  await step.host.remove(recordPath(kind))
  step.onFailure = onFailure
}

/** This must come before the new files, with which a SecondaryNameNode does not survive a reboot. */
export async function recordSecondary(step: Step): Promise<void> {
  const kind = 'secondarynamenode'
  // A repeated step must not record the unit as disabled.
  if (!(await step.hasReplacedFiles()) || !(await readDaemonRecord(step, kind)))
    await recordDaemon(step, kind)
}

/** The standby writes the checkpoints, and Hadoop refuses to start a SecondaryNameNode beside it. */
export async function retireSecondary(step: Step): Promise<void> {
  await recordSecondary(step)
  const { start } = (await readDaemonRecord(step, 'secondarynamenode')) ?? {}
  if (start?.by === 'unit') await disableUnit(step, start.unit)
  await stop(step, 'secondarynamenode')
}

/** Lists the directories that enable a unit, such as `multi-user.target.wants`. */
async function linksOf({ host }: Step, unit: string): Promise<readonly string[]> {
  const links: string[] = []
  for (const name of await host.list(UNIT_DIRECTORY)) {
    if (!/\.(?:wants|requires)$/.test(name)) continue
    if ((await host.list(`${UNIT_DIRECTORY}/${name}`)).includes(unit)) links.push(name)
  }
  return links
}

/** `systemctl enable` would also enable the units in its Also=. */
async function enableUnit(
  step: Step,
  unit: string,
  earlier: readonly string[] = [],
): Promise<void> {
  const { host } = step
  if ((await unitOf(host, unit)).isInitScript) return void (await systemctl(host, 'enable', unit))
  const present = await linksOf(step, unit)
  const usual = present.length > 0 ? [] : ['multi-user.target.wants']
  for (const link of earlier.length > 0 ? earlier : usual) {
    const [, target = '', how] = /^(.*)\.(\w+)$/.exec(link) ?? []
    if (!present.includes(link)) await systemctl(host, `add-${how}`, target, unit)
  }
}

/** `systemctl disable` would also remove a linked unit itself, and disable the units in its Also=. */
export async function disableUnit(step: Step, unit: string): Promise<void> {
  const { host } = step
  if ((await unitOf(host, unit)).isInitScript) return step.systemctl('disable', unit)
  for (const name of await linksOf(step, unit))
    await host.remove(`${UNIT_DIRECTORY}/${name}/${unit}`)
  await step.systemctl('daemon-reload')
}

/** `enable --now` does not start an init script, whose unit may count as active without a process. */
export async function startWithUnit(step: Step, kind: DaemonKind, unit: string): Promise<void> {
  await enableUnit(step, unit)
  if (await step.runs(kind)) await step.systemctl('start', unit)
  else await startUnit(step.host, { kind, unit })
}
