/** The two waits of a step: until the cluster can do without a daemon, and until a daemon is ready. */
import type { Observation } from '@baton/diagnosis/spare'
import { openFilesOf, processesOf } from '@baton/host/daemons/daemons'
import type { HostProcess } from '@baton/host/access/host-reader'
import { unitOf } from '@baton/host/units/systemd'
import { poll } from '@baton/runtime'
import { CommandFailure } from '@baton/runtime/command-errors'
import type { Host } from '../operations/host.ts'
import type { Surroundings } from './cluster.ts'
import { NOUNS, type Refusal, type Risk } from './parts.ts'
import { refusalForHeldLock, type AdoptionPlan } from './plan.ts'
import { hasAnswered, reasonsNotToStop, whyNotReady } from './quorum.ts'
import type { Adoption } from './records.ts'
import { identityForQueries } from './survey.ts'

export interface Run extends Surroundings {
  readonly accepted: readonly Risk[]
  /** How long each daemon may take until it is ready again. */
  readonly waitMs: number
  readonly say: (text: string) => void
  readonly isInterrupted: () => boolean
}

const POLL_MS = 1_000
const PROGRESS_INTERVAL_MS = 15_000
/** A JournalNode may miss the first roll after its start. Each further pause is twice as long. */
const ROLL_AGAIN_MS = 2_000
/** How long a cluster may need to recover from the previous step, such as an election. */
export const SETTLE_MS = 30_000
/** A unit's script needs some time until it runs Java. */
const PROCESS_START_MS_MAX = 60_000
export const ADVICE_TO_CONTINUE = 'Run the same command again to continue.'

/** The operator has interrupted the command at a moment when a daemon runs. */
export class Interruption extends CommandFailure {
  constructor() {
    super('Interrupted.', ADVICE_TO_CONTINUE)
  }
}

/** The plan may be minutes old, so the cluster and the lock are checked again before each stop. */
export async function awaitSafeToStop(
  run: Run,
  plan: AdoptionPlan,
  { part, identity }: Adoption,
): Promise<void> {
  const { host, cluster } = run
  const untilMs = host.now() + SETTLE_MS
  const asker = await identityForQueries(host, identity)
  // Without /jmx, an idle JournalNode does not show that a restart has left it out of the segment.
  let needsRoll = part === 'journalnode'
  const findReason = async (): Promise<Refusal | undefined> => {
    const lock =
      plan.lockServers.length === 0 ? undefined : await cluster.lock(plan.lockServers, 'take')
    const reasons: readonly Refusal[] = [
      ...(lock && 'failure' in lock
        ? [{ text: `The lock is lost: ${lock.failure}`, remedy: ADVICE_TO_CONTINUE }]
        : []),
      ...(lock && 'holder' in lock && lock.holder ? [refusalForHeldLock(lock.holder)] : []),
      ...reasonsNotToStop(part, await cluster.view(asker), plan.isUndo),
    ]
    const reason = reasons.find(({ risk }) => risk === undefined || !run.accepted.includes(risk))
    if (run.isInterrupted()) throw new Interruption()
    if (reason !== undefined || !needsRoll) return reason
    await cluster.rollEdits(asker)
    needsRoll = false
    return findReason()
  }
  const reason = await poll(findReason, {
    now: () => host.now(),
    pause: () => host.sleep(POLL_MS),
    limitMs: untilMs - host.now(),
    isDone: found => found === undefined,
  })
  if (reason === undefined) return
  throw new CommandFailure(`The ${NOUNS[part]} was not stopped. ${reason.text} ${reason.remedy}`)
}

/**
 * Waits until the daemon is ready, and returns undefined. At the limit, it returns what is missing.
 * It throws if the daemon exits, which systemd may hide by restarting `unit`.
 */
export async function awaitReady(
  run: Run,
  { part, identity }: Adoption,
  unit?: string,
): Promise<string | undefined> {
  const { host, cluster, say } = run
  const asker = await identityForQueries(host, identity)
  const beganMs = host.now()
  const restarts = unit === undefined ? 0 : (await unitOf(host, unit)).restarts
  let [saidMs, rollAtMs, rollCount] = [-Infinity, 0, 0]
  let pid: number | undefined
  let first: Observation | undefined
  for (;;) {
    const view = await cluster.view(asker)
    const [running] = await processesOf(host, part)
    const segmentCount = running && first ? await countSegments(host, running.process, beganMs) : 0
    const why = whyNotReady(part, view, { first, segmentCount })
    const now = unit === undefined ? undefined : await unitOf(host, unit)
    pid ??= running?.process.pid
    const isLate = pid === undefined && host.now() - beganMs > PROCESS_START_MS_MAX
    if (
      pid !== running?.process.pid ||
      isLate ||
      (now && (!now.isActive || now.restarts > restarts))
    ) {
      throw new CommandFailure(`The ${NOUNS[part]} has exited after its start.`)
    }
    if (why === undefined && pid !== undefined) return undefined
    if (run.isInterrupted()) throw new Interruption()
    if (host.now() - beganMs >= run.waitMs) return why ?? 'it has no process'
    if (why !== undefined && host.now() - saidMs >= PROGRESS_INTERVAL_MS) {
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
