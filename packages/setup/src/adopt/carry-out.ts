/**
 * Carries out a plan. Between the stop of one daemon and the start of the other, nothing interrupts
 * a step. If the new daemon fails, the step starts the previous one again. The record is written first
 * and removed last, so the same command can continue after a kill or a power loss.
 */
import { messageOf } from '@baton/runtime'
import { findDaemons, openFilesOf, processesOf, type Daemon } from '../host/daemons.ts'
import type { Host, HostProcess } from '../host/host.ts'
import { startAsRecorded } from '../host/start-record.ts'
import { stopDaemon } from '../host/stop.ts'
import { systemctl, unitOf } from '../host/systemd.ts'
import { SetupError } from '../host/setup-error.ts'
import type { Cluster, View } from './cluster.ts'
import { NOUNS, type Refusal, type Risk } from './parts.ts'
import { heldBy, type Plan, type Step } from './plan.ts'
import { hasAnswered, mayBeNeeded, reasonsToKeep, whyNotCounting } from './quorum.ts'
import {
  keepsUnit,
  readRecords,
  RECORD_DIRECTORY,
  recordPath,
  writeRecord,
  type Adoption,
} from './records.ts'
import { askerOf, isAdopted } from './survey.ts'

export interface Run {
  readonly host: Host
  readonly cluster: Cluster
  readonly accepted: readonly Risk[]
  /** How long each daemon may take until it counts again. */
  readonly waitMs: number
  readonly say: (text: string) => void
  readonly isInterrupted: () => boolean
}

const POLL_MS = 1_000
const REPEAT_MS = 15_000
/** A JournalNode may miss the first roll after its start. Each further pause is twice as long. */
const ROLL_AGAIN_MS = 2_000
/** Hadoop's scripts kill a daemon too if it ignores SIGTERM. */
const KILL_AFTER_MS = 30_000
/** How long a cluster may need to recover from the previous step, such as an election. */
const SETTLE_MS = 30_000
/** A unit's script needs some time until it runs Java. */
const APPEAR_MS = 60_000
const CONTINUE = 'Run the same command again to continue.'

/**
 * If this program is killed after it has asked a daemon to stop, this script starts the adoption's
 * unit. On the way back, it first gives the Java daemon time to appear.
 */
const RESCUE = `for _ in $(seq 600); do kill -0 "$0" || break; sleep 0.1; done
kill -0 "$0" && exit; sleep "$1"
pgrep -f "$2" || systemctl enable --now "$3"`
const JAVA_PATTERNS = {
  journalnode: 'server[.]JournalNode',
  server: 'zookeeper[.]server[.].*Main',
  namenode: 'namenode[.]NameNode',
  zkfc: 'tools[.]DFSZKFailoverController',
}

/** The operator has interrupted the command at a moment when a daemon runs. */
class Interruption extends SetupError {
  constructor() {
    super('failure', `Interrupted. ${CONTINUE}`)
  }
}

export async function carryOut(run: Run, plan: Plan): Promise<void> {
  for (const step of plan.steps) {
    if (run.isInterrupted()) throw new Interruption()
    await (plan.isUndo ? undo : adopt)(run, plan, step)
  }
}

/** The plan may be minutes old, so the cluster and the lock are checked again before each stop. */
async function awaitConsent(run: Run, plan: Plan, { part, identity }: Adoption): Promise<void> {
  const { host, cluster } = run
  const untilMs = host.now() + SETTLE_MS
  const asker = await askerOf(host, identity)
  // Without /jmx, an idle JournalNode does not show that a restart has left it out of the segment.
  let needsRoll = part === 'journalnode'
  for (;;) {
    const lock =
      plan.lockServers.length === 0 ? undefined : await cluster.lock(plan.lockServers, 'take')
    const reasons: readonly Refusal[] = [
      ...(lock && 'failure' in lock
        ? [{ text: `The lock is lost: ${lock.failure}`, remedy: CONTINUE }]
        : []),
      ...(lock && 'holder' in lock && lock.holder ? [heldBy(lock.holder)] : []),
      ...reasonsToKeep(part, await cluster.view(asker), plan.isUndo),
    ]
    const reason = reasons.find(({ risk }) => risk === undefined || !run.accepted.includes(risk))
    if (run.isInterrupted()) throw new Interruption()
    if (reason === undefined) {
      if (!needsRoll) return
      await cluster.rollEdits(asker)
      needsRoll = false
      continue
    }
    if (host.now() >= untilMs) {
      throw new SetupError(
        'failure',
        `The ${NOUNS[part]} was not stopped. ${reason.text} ${reason.remedy}`,
      )
    }
    await host.sleep(POLL_MS)
  }
}

async function adopt(run: Run, plan: Plan, { adoption, stops: old }: Step): Promise<void> {
  const { host, say } = run
  const { part, unit } = adoption
  if (old !== undefined) {
    await awaitConsent(run, plan, adoption)
    if (!(await processesOf(host, part)).some(({ process }) => process.pid === old.process.pid)) {
      const text = `The ${NOUNS[part]} has exited since the plan was made.`
      throw new SetupError('failure', `${text} ${CONTINUE}`)
    }
  }
  await writeRecord(host, adoption)
  let why: string | undefined
  try {
    await install(host, adoption)
    await exchange(run, { adoption, old, delaySeconds: 0 }, () => startUnit(run, adoption))
    why = await awaitCounting(run, adoption, unit)
  } catch (error) {
    if (error instanceof Interruption) throw error
    return fallBack(run, adoption, `${messageOf(error)} See journalctl -u ${unit}.`)
  }
  if (why !== undefined) {
    const text = `${unit} runs, but the ${NOUNS[part]} is not ready after ${run.waitMs / 1000} s: ${why}.`
    // A NameNode may need an hour for its start, and another restart would not be quicker.
    const view = await run.cluster.view(await askerOf(host, adoption.identity))
    const canStop = part !== 'namenode' && reasonsToKeep(part, view, true).length === 0
    if (canStop) return fallBack(run, adoption, text)
    throw new SetupError('failure', `${text} Stop no other daemon now. ${CONTINUE}`)
  }
  await writeRecord(host, { ...adoption, isFinished: true })
  say(`The ${NOUNS[part]} is adopted.`)
}

/** Starts the previous daemon again after a failed adoption, and then throws. */
async function fallBack(run: Run, adoption: Adoption, failure: string): Promise<never> {
  const noun = NOUNS[adoption.part]
  const [daemon] = await findDaemons(run.host, adoption.part)
  if (daemon && isAdopted(daemon, adoption)) await requireDispensable(run, adoption, failure)
  run.say(failure)
  const outcome = await restore(run, adoption).then(
    why => (why === undefined ? 'runs as before.' : `runs, but is not ready yet: ${why}.`),
    (error: unknown) =>
      error instanceof Interruption
        ? 'was started again.'
        : `has not come back either: ${messageOf(error)} Stop no other daemon until it runs.`,
  )
  throw new SetupError('failure', `${failure} The previous ${noun} ${outcome}`)
}

async function restore(run: Run, adoption: Adoption): Promise<string | undefined> {
  const { host } = run
  const [daemon] = await findDaemons(host, adoption.part)
  if (daemon === undefined || isAdopted(daemon, adoption)) {
    if (keepsUnit(adoption)) await removeFiles(host, adoption)
    await exchange(run, { adoption, old: daemon, delaySeconds: 10 }, () => startOld(run, adoption))
  }
  await forget(host, adoption)
  return awaitCounting(run, adoption)
}

/** systemd restarts a failing daemon again and again, so the process in the plan proves nothing. */
async function undo(run: Run, plan: Plan, { adoption }: Step): Promise<void> {
  const { host, say } = run
  const noun = NOUNS[adoption.part]
  if (keepsUnit(adoption)) {
    await forget(host, adoption)
    return say(`The files for the ${noun} are removed.`)
  }
  const [daemon] = await findDaemons(host, adoption.part)
  const isBack = daemon !== undefined && !isAdopted(daemon, adoption)
  if (isBack) await disable(host, adoption)
  else if (daemon !== undefined) await awaitConsent(run, plan, adoption)
  await writeRecord(host, { ...adoption, isFinished: false, pid: 0 })
  // If the daemon was stopped, all of HDFS may be, and then no daemon can count.
  const waitMs = daemon === undefined ? Math.min(run.waitMs, SETTLE_MS) : run.waitMs
  let why: string | undefined
  try {
    if (!isBack)
      await exchange(run, { adoption, old: daemon, delaySeconds: 10 }, () =>
        startOld(run, adoption),
      )
    why = await awaitCounting({ ...run, waitMs }, adoption)
  } catch (error) {
    if (error instanceof Interruption) throw error
    return returnToUnit(run, adoption, `${messageOf(error)} See its log.`)
  }
  const late = `The Java ${noun} runs, but is not ready after ${waitMs / 1000} s: ${why}.`
  if (why !== undefined && daemon !== undefined) {
    throw new SetupError('failure', `${late} Stop no other daemon now. ${CONTINUE}`)
  }
  await forget(host, adoption)
  say(why === undefined ? `The Java ${noun} runs as before.` : late)
}

/** Starts the adoption's unit again after a failed undo, and then throws. */
async function returnToUnit(run: Run, adoption: Adoption, failure: string): Promise<never> {
  const { host } = run
  const { part, unit, start } = adoption
  const [running] = await findDaemons(host, part)
  const old = running && isAdopted(running, { ...adoption, pid: 0 }) ? undefined : running
  if (old !== undefined) await requireDispensable(run, adoption, failure)
  await exchange(run, { adoption, old, delaySeconds: 0 }, async () => {
    if (start.by === 'unit') await host.run(['systemctl', 'stop', start.unit])
    await systemctl(host, 'enable', unit)
    await startUnit(run, adoption)
  })
  await writeRecord(host, adoption)
  throw new SetupError('failure', `${failure} ${unit} runs again.`)
}

/** Since the plan, a failover or another failure may have made the running daemon indispensable. */
async function requireDispensable(
  { host, cluster }: Run,
  { part, identity }: Adoption,
  failure: string,
): Promise<void> {
  if (!mayBeNeeded(part, await cluster.view(await askerOf(host, identity)))) return
  const text = `That ${NOUNS[part]} runs now, and stays because the cluster may need it: see baton status.`
  throw new SetupError('failure', `${failure} ${text} ${CONTINUE}`)
}

interface Exchange {
  readonly adoption: Adoption
  readonly old: Daemon | undefined
  readonly delaySeconds: number
}

async function exchange(
  { host, say }: Run,
  { adoption: { part, unit }, old, delaySeconds }: Exchange,
  start: () => Promise<void>,
): Promise<void> {
  if (old === undefined) return start()
  const { pid } = old.process
  const finish = host.ifKilled([
    'sh',
    '-c',
    RESCUE,
    `${pid}`,
    `${delaySeconds}`,
    JAVA_PATTERNS[part],
    unit,
  ])
  try {
    say(`Stopping the ${NOUNS[part]} (process ${pid})`)
    await stopDaemon(host, old, KILL_AFTER_MS)
    await start()
  } finally {
    finish()
  }
}

async function install(host: Host, { files, unit }: Adoption): Promise<void> {
  for (const file of files) await host.write(file)
  await systemctl(host, 'enable', unit, '--no-reload')
  await systemctl(host, 'daemon-reload')
}

async function startUnit({ host, say }: Run, { unit }: Adoption): Promise<void> {
  say(`Starting ${unit}`)
  await host.run(['systemctl', 'reset-failed', unit])
  await systemctl(host, 'start', unit)
}

/** Disabling the new unit also releases the old one, and Hadoop's scripts. */
async function startOld({ host, say }: Run, adoption: Adoption): Promise<void> {
  await disable(host, adoption)
  // The unit may be waiting to restart a daemon that has failed.
  await host.run(['systemctl', 'stop', adoption.unit])
  say(`Starting the Java ${NOUNS[adoption.part]}`)
  await startAsRecorded(host, adoption.start)
}

/**
 * `systemctl disable` would also remove a unit that is a link, and disable those in its `Also=`.
 * The old unit and Hadoop's scripts look at the link itself, so systemd need not reload yet.
 */
async function disable(host: Host, adoption: Adoption): Promise<void> {
  if (keepsUnit(adoption) && adoption.wasEnabled) return
  await host.remove(`/etc/systemd/system/multi-user.target.wants/${adoption.unit}`)
}

/** Removes the files that no other part needs. */
async function removeFiles(host: Host, { part, files, directories }: Adoption): Promise<void> {
  const others = Object.values(await readRecords(host)).filter(record => record.part !== part)
  const needed = others.flatMap(record => record.files.map(({ path }) => path))
  for (const { path } of files) if (!needed.includes(path)) await host.remove(path)
  for (const directory of directories) await host.remove(directory)
  await systemctl(host, 'daemon-reload')
}

async function forget(host: Host, adoption: Adoption): Promise<void> {
  await disable(host, adoption)
  if (!keepsUnit(adoption)) {
    await host.run(['systemctl', 'stop', adoption.unit])
    await host.run(['systemctl', 'reset-failed', adoption.unit])
  }
  await removeFiles(host, adoption)
  await host.remove(recordPath(adoption.part))
  await host.remove(RECORD_DIRECTORY)
}

/**
 * Waits until the daemon counts, and returns undefined. At the limit, it returns what is missing.
 * It throws if the daemon exits, which systemd may hide by restarting `unit`.
 */
async function awaitCounting(
  run: Run,
  { part, identity }: Adoption,
  unit?: string,
): Promise<string | undefined> {
  const { host, cluster, say } = run
  const asker = await askerOf(host, identity)
  const beganMs = host.now()
  const restarts = unit === undefined ? 0 : (await unitOf(host, unit)).restarts
  let [saidMs, rollAtMs, rollCount] = [-Infinity, 0, 0]
  let pid: number | undefined
  let first: View | undefined
  for (;;) {
    const view = await cluster.view(asker)
    const [running] = await processesOf(host, part)
    const segmentCount = running && first ? await countSegments(host, running.process, beganMs) : 0
    const why = whyNotCounting(part, view, { first, segmentCount })
    const now = unit === undefined ? undefined : await unitOf(host, unit)
    pid ??= running?.process.pid
    const isLate = pid === undefined && host.now() - beganMs > APPEAR_MS
    if (
      pid !== running?.process.pid ||
      isLate ||
      (now && (!now.isActive || now.restarts > restarts))
    ) {
      throw new SetupError('failure', `The ${NOUNS[part]} has exited after its start.`)
    }
    if (why === undefined && pid !== undefined) return undefined
    if (run.isInterrupted()) throw new Interruption()
    if (host.now() - beganMs >= run.waitMs) return why ?? 'it has no process'
    if (why !== undefined && host.now() - saidMs >= REPEAT_MS) {
      say(`Waiting until the ${NOUNS[part]} is ready: ${why}`)
      saidMs = host.now()
    }
    if (part === 'journalnode' && hasAnswered(view)) first ??= view
    // A restarted JournalNode takes no edit until the next segment begins.
    if (first !== undefined && host.now() >= rollAtMs) {
      await cluster.rollEdits(asker)
      rollAtMs = host.now() + ROLL_AGAIN_MS * 2 ** rollCount++
    } else await host.sleep(POLL_MS)
  }
}

/** Counts the segments of edit logs that a process has open, and has written to after `sinceMs`. */
async function countSegments(host: Host, process: HostProcess, sinceMs: number): Promise<number> {
  const open = new Set(await openFilesOf(host, process))
  const segments = [...open].filter(path => /\/edits_inprogress_\d+$/.test(path))
  const files = await Promise.all(segments.map(path => host.stat(path)))
  return files.filter(file => file !== undefined && file.modifiedAtMs > sinceMs).length
}
