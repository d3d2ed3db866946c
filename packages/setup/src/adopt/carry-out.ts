/**
 * Carries out a plan. Between the stop of one daemon and the start of the other, nothing interrupts
 * a step. If the new daemon fails, the step starts the previous one again. The record is written first
 * and removed last, so the same command can continue after a kill or a power loss.
 */
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { cmd, messageOf } from '@baton/runtime'
import { findDaemons, processesOf, type Daemon, type Recognized } from '@baton/host/daemons/daemons'
import { allFlags, ATTACH_FLAG } from '@baton/host/daemons/flags'
import { CommandFailure } from '@baton/runtime/command-errors'
import { systemctl } from '../operations/systemctl.ts'
import { compareProcesses, type ProcessSettings } from '../operations/attributes.ts'
import type { Host } from '../operations/host.ts'
import { startAsRecorded, type StartRecord } from '../operations/start-record.ts'
import { stopDaemon } from '../operations/stop.ts'
import { WITHOUT_DEPENDENTS } from '../operations/unit-writing.ts'
import { moveOldLogs } from './old-logs.ts'
import { coupledUnitOf, oldUnitsOf } from './old-names.ts'
import { NOUNS } from './parts.ts'
import {
  adviseStartByHand,
  planAdoption,
  restartsByItself,
  type AdoptionPlan,
  type Step,
} from './plan.ts'
import { mayBeNeeded, reasonsNotToStop } from './quorum.ts'
import { keepsUnit, serverPidFileOf, writeRecord, type Adoption } from './records.ts'
import { isRetired, readDisabled } from './retirement.ts'
import { identityForQueries, isAdopted, surveyHost, type Request } from './survey.ts'
import {
  enable,
  removeAdoption,
  blockStart,
  JAVA_PATTERNS,
  unblockStart,
  removeFiles,
} from './switch.ts'
import { switchToOldUnits, forwardOldUnits, writeFiles } from './switch.ts'
import {
  awaitSafeToStop,
  awaitReady,
  ADVICE_TO_CONTINUE,
  Interruption,
  SETTLE_MS,
} from './waiting.ts'
import type { Run } from './waiting.ts'

/** Hadoop's scripts kill a daemon too if it ignores SIGTERM. */
const KILL_AFTER_MS = 30_000

/**
 * If this program is killed after it has asked a daemon to stop, this script starts the adoption's
 * unit. On the way back, it first gives the Java daemon time to appear, and then prefers the old
 * unit, which starts Java or still forwards.
 */
const RESCUE_SCRIPT = `for _ in $(seq 600); do kill -0 "$0" || break; sleep 0.1; done
kill -0 "$0" && exit; sleep "$1"
pgrep -f "$2" && exit; systemctl daemon-reload
[ -n "$4" ] && systemctl stop ${WITHOUT_DEPENDENTS} "$4" && systemctl start "$4" || systemctl start "$3"`

const ACTIONS = { adopt, undo, update, renew }

export async function carryOut(run: Run, plan: AdoptionPlan): Promise<void> {
  for (const step of plan.steps) {
    if (run.isInterrupted()) throw new Interruption()
    await ACTIONS[step.action](run, plan, step)
  }
}

async function adopt(run: Run, plan: AdoptionPlan, step: Step): Promise<void> {
  const { host, say } = run
  const { adoption, stops: old } = step
  const { part, unit } = adoption
  if (old !== undefined) {
    await awaitSafeToStop(run, plan, adoption)
    if (!(await processesOf(host, part)).some(({ process }) => process.pid === old.process.pid)) {
      const text = `The ${NOUNS[part]} has exited since the plan was made.`
      throw new CommandFailure(`${text} ${ADVICE_TO_CONTINUE}`)
    }
  }
  const attributes = old && (await host.attributes(old.process.pid))
  await writeRecord(host, adoption)
  let why: string | undefined
  try {
    await blockStart(host, adoption, old)
    await writeFiles(host, adoption)
    await enable(host, adoption)
    await swapDaemons(run, { adoption, old, isWayBack: false }, () => startUnit(run, adoption))
    why = await awaitReady(run, adoption, unit)
  } catch (error) {
    if (error instanceof Interruption) throw error
    return fallBack(run, step, `${messageOf(error)} See ${cmd`journalctl -u ${unit}`}.`)
  }
  if (why !== undefined) {
    const text = `${unit} runs, but the ${NOUNS[part]} is not ready after ${run.waitMs / 1000} s: ${why}.`
    // A NameNode may need an hour for its start, and another restart would not be quicker.
    const view = await run.cluster.view(await identityForQueries(host, adoption.identity))
    const canStop = part !== 'namenode' && reasonsNotToStop(part, view, true).length === 0
    if (canStop) return fallBack(run, step, text)
    throw new CommandFailure(`${text} Stop no other daemon now. ${ADVICE_TO_CONTINUE}`)
  }
  await writeRecord(host, { ...adoption, isFinished: true })
  say(`The ${NOUNS[part]} is adopted.`)
  await moveOldLogs(run, adoption, old)
  const [now] = part === 'namenode' ? await findDaemons(host, part) : []
  if (old === undefined || attributes === undefined || now === undefined) return
  await reportLosses(run, { attributes, env: old.process.env }, now)
  if (!allFlags({ flags: now.flags, env: now.process.env }).includes(ATTACH_FLAG))
    say(
      `WARNING ${unit} does not pass ${ATTACH_FLAG} on. Add it to HDFS_NAMENODE_OPTS in hadoop-env.sh, or with Hadoop 2 to HADOOP_NAMENODE_OPTS.`,
    )
  if (!restartsByItself(now))
    say(`WARNING ${unit} would not restart the NameNode: see ${cmd`systemctl cat ${unit}`}.`)
}

async function reportLosses(
  { host, say }: Run,
  old: ProcessSettings,
  { kind, process }: Recognized,
): Promise<void> {
  const now = { attributes: await host.attributes(process.pid), env: process.env }
  const lost = compareProcesses(old, now)
  if (lost.length > 0) say(`WARNING The ${kind} has not kept ${lost.join(', or ')}.`)
}

/** Writes the current files of an adoption. No daemon stops, so the cluster is not asked. */
async function update(run: Run, _: AdoptionPlan, { adoption }: Step): Promise<void> {
  const { host, say } = run
  const { part } = adoption
  await writeRecord(host, { ...adoption, isUpdating: true })
  await writeFiles(host, adoption)
  await systemctl(host, 'daemon-reload')
  const [daemon] = await findDaemons(host, part)
  if (daemon !== undefined && isAdopted(daemon, adoption)) {
    // The old name then shows the daemon's state. If that unit is masked or removed, nothing is lost.
    const old = coupledUnitOf(adoption)
    if (old !== undefined) await host.run(['systemctl', 'start', old])
  }
  await writeRecord(host, { ...adoption, isUpdating: false })
  say(`The adoption of the ${NOUNS[part]} is up to date.`)
  await moveOldLogs(run, adoption, undefined)
}

/** Only a NameNode that runs in the site's unit shows whether that unit can restart it. */
async function renew(run: Run, plan: AdoptionPlan, step: Step): Promise<void> {
  await undo(run, plan, step)
  const { accepted } = run
  const request: Request = {
    parts: ['namenode'],
    isAll: false,
    isUndo: false,
    isDryRun: false,
    accepted,
  }
  const next = planAdoption(await surveyHost(run, request), request)
  const [refusal] = next.refusals
  if (refusal !== undefined) {
    const text = "The NameNode is back in the site's unit, but nothing restarts it yet."
    throw new CommandFailure(`${text} ${refusal.text} ${refusal.remedy} ${ADVICE_TO_CONTINUE}`)
  }
  for (const warning of next.warnings) run.say(`WARNING ${warning}`)
  await carryOut(run, next)
}

/** Starts the previous daemon again after a failed adoption, and then throws. */
async function fallBack(run: Run, { adoption, outside }: Step, failure: string): Promise<never> {
  const noun = NOUNS[adoption.part]
  const [daemon] = await findDaemons(run.host, adoption.part)
  if (daemon && isAdopted(daemon, adoption)) await requireSafeToStop(run, adoption, failure)
  run.say(failure)
  const outcome = await (
    outside ? startOutsideUnit(run, adoption, outside) : restorePreviousDaemon(run, adoption)
  ).then(
    why => (why === undefined ? 'runs as before.' : `runs, but is not ready yet: ${why}.`),
    (error: unknown) =>
      error instanceof Interruption
        ? 'was started again.'
        : `has not come back either: ${messageOf(error)} Stop no other daemon until it runs.`,
  )
  throw new CommandFailure(`${failure} The previous ${noun} ${outcome}`)
}

async function restorePreviousDaemon(run: Run, adoption: Adoption): Promise<string | undefined> {
  const { host } = run
  const [daemon] = await findDaemons(host, adoption.part)
  if (daemon === undefined || isAdopted(daemon, adoption)) {
    if (keepsUnit(adoption)) await removeFiles(host, adoption)
    await swapDaemons(run, { adoption, old: daemon, isWayBack: true }, () =>
      startOld(run, adoption),
    )
  }
  await removeAdoption(host, adoption)
  return awaitReady(run, adoption)
}

/** Starts a NameNode outside its unit again. The adoption stays, as it was before the step. */
async function startOutsideUnit(
  run: Run,
  adoption: Adoption,
  outside: StartRecord,
): Promise<string | undefined> {
  const { host } = run
  const [daemon] = await findDaemons(host, 'namenode')
  if (daemon === undefined || isAdopted(daemon, adoption)) {
    await swapDaemons(run, { adoption, old: daemon, isWayBack: false }, async () => {
      await stopWithoutDependents(host, adoption.unit)
      const bypass = outside.by === 'script' && { env: { ...outside.env, BATON_UNITS: 'off' } }
      await startAsRecorded(host, { ...outside, ...bypass })
    })
  }
  await unblockStart(host, adoption.unit)
  await systemctl(host, 'daemon-reload')
  await writeRecord(host, { ...adoption, isFinished: true })
  return awaitReady(run, adoption)
}

/** systemd restarts a failing daemon again and again, so the process in the plan proves nothing. */
async function undo(run: Run, plan: AdoptionPlan, { adoption, staysOff }: Step): Promise<void> {
  const { host, say } = run
  const noun = NOUNS[adoption.part]
  if (staysOff && !keepsUnit(adoption)) await releaseRetired(host, adoption)
  if (staysOff || keepsUnit(adoption)) {
    await removeAdoption(host, adoption)
    return say(`The files for the ${noun} are removed.`)
  }
  const [daemon] = await findDaemons(host, adoption.part)
  const isBack = daemon !== undefined && !isAdopted(daemon, adoption)
  if (isBack) await switchToOldUnits(host, adoption)
  else if (daemon !== undefined) await awaitSafeToStop(run, plan, adoption)
  await writeRecord(host, { ...adoption, isFinished: false, pid: 0 })
  // If the daemon was stopped, all of HDFS may be, and then no daemon can become ready.
  const waitMs = daemon === undefined ? Math.min(run.waitMs, SETTLE_MS) : run.waitMs
  let why: string | undefined
  try {
    if (!isBack)
      await swapDaemons(run, { adoption, old: daemon, isWayBack: true }, () =>
        startOld(run, adoption),
      )
    why = await awaitReady({ ...run, waitMs }, adoption)
  } catch (error) {
    if (error instanceof Interruption) throw error
    return returnToUnit(run, adoption, `${messageOf(error)} ${await describeLog(host, adoption)}`)
  }
  const late = `The Java ${noun} runs, but is not ready after ${waitMs / 1000} s: ${why}.`
  if (why !== undefined && daemon !== undefined) {
    throw new CommandFailure(`${late} Stop no other daemon now. ${ADVICE_TO_CONTINUE}`)
  }
  await removeAdoption(host, adoption)
  say(why === undefined ? `The Java ${noun} runs as before.` : late)
  const { start } = adoption
  const [now] = await processesOf(host, adoption.part)
  if (now !== undefined && start.by !== 'unit' && start.attributes !== undefined)
    await reportLosses(run, { attributes: start.attributes }, now)
}

/** Stops the old names, which may count as active without a daemon. The cluster was not asked. */
async function releaseRetired(host: Host, adoption: Adoption): Promise<void> {
  if (!isRetired(await readDisabled(host, adoption))) {
    const text = `The ${NOUNS[adoption.part]} was started or enabled since the plan was made.`
    throw new CommandFailure(`${text} ${ADVICE_TO_CONTINUE}`)
  }
  for (const unit of oldUnitsOf(adoption)) await stopWithoutDependents(host, unit)
}

async function describeLog(host: Host, { start }: Adoption): Promise<string> {
  return start.by === 'command' && !(await host.stat(start.output))
    ? `Its output is lost, because ${start.output} could not be created.`
    : 'See its log.'
}

/** Starts the adoption's unit again after a failed undo, and then throws. */
async function returnToUnit(run: Run, adoption: Adoption, failure: string): Promise<never> {
  const { host } = run
  const { part, unit, start } = adoption
  const [running] = await findDaemons(host, part)
  const old = running && isAdopted(running, { ...adoption, pid: 0 }) ? undefined : running
  if (old !== undefined) await requireSafeToStop(run, adoption, failure)
  try {
    await blockStart(host, adoption, old)
    await forwardOldUnits(host, adoption)
  } finally {
    // Even if the disk is full, one daemon must run.
    await swapDaemons(run, { adoption, old, isWayBack: false, isAlone: true }, async () => {
      if (start.by === 'unit') await stopWithoutDependents(host, start.unit)
      await startUnit(run, adoption)
    })
  }
  await writeRecord(host, adoption)
  const advice = adviseStartByHand(adoption) ?? ''
  throw new CommandFailure(`${failure} ${unit} runs again. ${advice}`.trimEnd())
}

/** Since the plan, a failover or another failure may have made the running daemon indispensable. */
async function requireSafeToStop(
  { host, cluster }: Run,
  { part, identity }: Adoption,
  failure: string,
): Promise<void> {
  if (!mayBeNeeded(part, await cluster.view(await identityForQueries(host, identity)))) return
  const text = `That ${NOUNS[part]} runs now, and stays because the cluster may need it: see ${batonCmd('status')}.`
  throw new CommandFailure(`${failure} ${text} ${ADVICE_TO_CONTINUE}`)
}

interface DaemonSwap {
  readonly adoption: Adoption
  readonly old: Daemon | undefined
  readonly isWayBack: boolean
  /** True if running services may require the unit of `old`, as after a failed undo. */
  readonly isAlone?: boolean
}

async function swapDaemons(
  { host, say }: Run,
  { adoption, old, isWayBack, isAlone = false }: DaemonSwap,
  start: () => Promise<void>,
): Promise<void> {
  if (old === undefined) return start()
  const { part, unit } = adoption
  const { pid } = old.process
  const delaySeconds = isWayBack ? 10 : 0
  const oldUnit = isWayBack && adoption.start.by === 'unit' ? adoption.start.unit : ''
  const words = [`${pid}`, `${delaySeconds}`, JAVA_PATTERNS[part], unit, oldUnit]
  const finish = host.ifKilled(['sh', '-c', RESCUE_SCRIPT, ...words])
  try {
    say(`Stopping the ${NOUNS[part]} (process ${pid})`)
    await stopDaemon(host, old, KILL_AFTER_MS, { isAlone })
    await start()
  } finally {
    finish()
  }
}

/** Stops a unit whose daemon is gone. A service that has started to depend on it keeps running. */
async function stopWithoutDependents(host: Host, unit: string): Promise<void> {
  await host.run(['systemctl', 'stop', unit, WITHOUT_DEPENDENTS])
}

async function startUnit({ host, say }: Run, adoption: Adoption): Promise<void> {
  const { unit, identity } = adoption
  await unblockStart(host, unit)
  await systemctl(host, 'daemon-reload')
  say(`Starting ${unit}`)
  await host.run(['systemctl', 'reset-failed', unit])
  await systemctl(host, 'start', unit)
  const pidFile = serverPidFileOf(adoption)
  if (pidFile === undefined) return
  // `zkServer.sh stop` signals the number in this file, which another process may have by then.
  const { code, stderr } = await host.run(['rm', '-f', '--', pidFile], { as: identity.account })
  if (code !== 0) say(`WARNING Remove the stale file ${pidFile} yourself: ${stderr.trim()}`)
}

async function startOld({ host, say }: Run, adoption: Adoption): Promise<void> {
  // The unit may be waiting to restart a daemon that has failed, and the old ones count as active.
  for (const unit of [adoption.unit, ...oldUnitsOf(adoption)])
    await stopWithoutDependents(host, unit)
  await switchToOldUnits(host, adoption)
  say(`Starting the Java ${NOUNS[adoption.part]}`)
  await startAsRecorded(host, adoption.start)
}
