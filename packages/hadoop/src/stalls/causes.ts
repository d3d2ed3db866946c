/** Decides from evidence whether a NameNode stalls, and why. Nothing that moves a role may use this. */
import { ageText, minOf } from '@baton/runtime'
import { isAdvancing, measureCollections, measureHeap, measureRate, onlySince } from './evidence.ts'
import { SEEN_STALL_MS, STALL_MS, type Evidence, type Wait } from './evidence.ts'
import type { Activity, Doing, Threads } from './threads.ts'
import { sentAdvice } from '../conf/index.ts'

export interface Stall {
  readonly cause: StallCause
  readonly durationMs: number
  /** What the NameNode has done for `durationMs`, such as "served no client". */
  readonly symptom: string
  /** The cause with its evidence, such as "all 10 handlers wait for group lookups". */
  readonly why: string
  readonly advice: string
}

interface Whereabouts {
  /** What most handlers do, or the thread for which they wait. */
  readonly origin?: Doing | undefined
  readonly isLocked?: boolean
  readonly place: string | undefined
}

/** What the evidence from the time of the stall shows. Each text is present only if it is true. */
interface Signs extends Evidence, Whereabouts {
  readonly collecting: string | undefined
  readonly starving: string | undefined
  /** True if some calls have completed during the stall. */
  readonly isServing: boolean
}

interface Row {
  /** Returns the evidence for this cause, or true if the place of the wait says it all. */
  readonly find: (signs: Signs) => string | boolean | undefined
  readonly symptom?: string
  readonly advice: string | ((signs: Signs) => string)
}

/** With this share of its time in collections, a JVM stalls even if single calls get through. */
const STALLING_SHARE = 0.8
/** This share explains why calls wait, and keeps a stall going. */
export const COLLECTING_SHARE = 0.5
const FULL_SHARE = 0.9
/** With less than this share of one processor, a starving JVM stalls whatever its threads do. */
const STARVED_SHARE = 0.1
/** A JVM needs this share of one processor before its load can be blamed. */
const WORKING_SHARE = 0.35
/** On a crowded host, the background work of a JVM keeps fewer threads than this in the run queue. */
const CROWD_MIN = 4
const SWAP_BYTES_MIN = 16 * 1024 * 1024
/** Even a slow disk reads back this many pages a second for a thread that waits all the time. */
const FAULTS_PER_SECOND_MIN = 30
const USERS_MAX = 3
const NAME_LENGTH_MAX = 100
const SHORT_MS = 4_000
const OLD_DUMP_MS = 60_000

export const HEAP_ADVICE = `stop any job that creates many files, and raise -Xmx for all NameNodes in hadoop-env.sh, and in /etc/baton/namenode.env if it is set there. Restart the standby first. Once it can take over, ${sentAdvice('fullHeap')}`

const PROCESSOR_ADVICE =
  'check the CPU limit of its unit or container, and run top on its host to see what else uses the processors'
const OTHER_HOST = "A switchover helps only if the standby's host does not share that fault"

/** Without a dump, any list of suspects would be a guess. */
const FETCH_DUMP = 'run jstack PID on its host, which shows the place where the calls wait'

const SYNC_PLACES = {
  local: {
    text: ' on a disk or mount of its own host',
    advice: `check the disks of dfs.namenode.edits.dir, and any mount with shared edits. ${OTHER_HOST}`,
  },
  journalNodes: {
    text: ' at the JournalNodes',
    advice: `check the disks and the network of the JournalNodes. ${OTHER_HOST}`,
  },
  unknown: {
    text: ', and it is unknown at which disk',
    advice:
      'run jstack PID on its host. The thread in FSEditLog.logSync shows where the calls wait',
  },
} as const

/** The first row that applies is the cause. Every cause fills the queue, so no row relies on that. */
const CAUSES = {
  swapping: {
    find: signs => {
      const rate = Math.round(1000 * (measureRate(signs, 'faultCount') ?? 0))
      const { resources = [], origin } = signs
      const { swapBytes = 0 } = resources.at(-1) ?? {}
      // A fast disk reads back thousands of pages without a delay, so threads must be seen to wait.
      const isPaging = resources.filter(one => one.blocked?.length).length > resources.length / 2
      if (!isPaging || rate < FAULTS_PER_SECOND_MIN || swapBytes < SWAP_BYTES_MIN) return false
      if (isOutsideHadoop(origin) && !origin?.isRunning) return false
      return `its host has swapped out ${Math.round(swapBytes / 2 ** 20)} MiB of it, and reads back ${rate} pages a second`
    },
    advice: `free memory on its host, or raise the memory limit of its unit or container. ${OTHER_HOST}`,
  },
  fullHeap: {
    find: ({ collecting, ...evidence }) => {
      const share = measureHeap(evidence)
      return collecting && share >= FULL_SHARE && `${collecting}, and ${describeHeap(share)}`
    },
    symptom: 'served hardly any client',
    advice: `${HEAP_ADVICE}. A switchover alone helps only if the standby has more free heap`,
  },
  processor: {
    find: signs => {
      const share = measureRate(signs, 'cpuMs') ?? 1
      // Without a dump, a JVM that gets this much may as well work on a flood of calls.
      if (!signs.threads && share >= WORKING_SHARE) return false
      // A thread that waits for a processor while it logs seems to sleep, so that place explains nothing.
      const isExplained =
        isOutsideHadoop(signs.origin) || isSyncSlow(signs) || signs.collecting || findFlood(signs)
      return (!isExplained || share < STARVED_SHARE) && signs.starving
    },
    advice: signs =>
      isWorking(signs)
        ? `find in the audit log who calls ${signs.origin?.operation}, and slow those jobs down if their load is new. Also ${PROCESSOR_ADVICE}`
        : `${PROCESSOR_ADVICE}. ${OTHER_HOST}`,
  },
  garbageCollection: {
    find: ({ collecting }) => collecting,
    symptom: 'served hardly any client',
    advice:
      'run jstat -gccause PID on its host, which shows what starts the collections, and check that the host does not swap. If the old generation (column O) stays full, raise -Xmx for all NameNodes',
  },
  groupLookups: {
    find: ({ origin }) => origin?.activity === 'groups',
    advice: `repair the LDAP server or name service behind hadoop.security.group.mapping. ${OTHER_HOST}, and the standby has fewer groups in its cache`,
  },
  logging: {
    find: signs =>
      signs.origin?.activity === 'logging' ||
      (isSyncSlow(signs) &&
        signs.threads?.syncer?.activity === 'logging' &&
        `a sync of the edit log is slow${describeSyncer(signs)}`),
    advice:
      'repair the disk, pipe or server to which the NameNode writes its audit log and its own log. log4j.properties and dfs.namenode.audit.loggers name them',
  },
  editLogSync: {
    find: signs =>
      (isSyncSlow(signs) || signs.origin?.activity === 'editLog') && describeSync(signs),
    symptom: 'kept writes waiting',
    advice: signs => SYNC_PLACES[locateSync(signs)].advice,
  },
  plugIn: {
    // One look at a lock that keeps changing hands may find its holder in a plug-in by chance.
    find: ({ origin, ...signs }) =>
      origin?.isPlugIn && !(signs.isLocked && origin.isRunning && isAdvancing(signs)),
    advice: `repair the plug-in or library to which that method belongs, or the service that it calls. ${OTHER_HOST}`,
  },
  callQueue: {
    find: findFlood,
    symptom: 'kept clients waiting',
    advice: ({ starving }) =>
      `stop or slow down the jobs of that user. ${starving ? `Also ${PROCESSOR_ADVICE}` : 'A switchover does not help, because their calls follow the active role'}`,
  },
  namespaceLock: {
    find: ({ isLocked }) => isLocked,
    advice: ({ threads }) =>
      threads
        ? 'repair any script, disk or service for which the holder of the lock waits. If the holder runs, the audit log shows who calls its operation. Once the lock is free, search the log of the NameNode for "lock held" to see the whole call. A switchover needs the lock too'
        : FETCH_DUMP,
  },
  unknown: {
    find: ({ call }) =>
      `the cause is unknown${call?.isRejected ? '; it rejects calls as too busy' : ''}`,
    advice: ({ threads }) =>
      threads
        ? 'repair any script, disk or service for which the handlers wait. If they run an operation, the audit log shows who calls it. Otherwise read the log of the NameNode, and check the processors, memory and disks of its host'
        : FETCH_DUMP,
  },
} satisfies Record<string, Row>

export type StallCause = keyof typeof CAUSES
export const STALL_CAUSES = Object.keys(CAUSES) as readonly StallCause[]

/** Returns the stall of an active NameNode, if any. `begunMs` is the start of a stall in progress. */
export function findStall(evidence: Evidence, nowMs: number, begunMs?: number): Stall | undefined {
  const { call, lock, sync, fairQueue, dumpedAtMs = nowMs, aliveAtMs = -Infinity } = evidence
  const long = measureCollections(evidence, { nowMs, spanMs: STALL_MS })
  const short = measureCollections(evidence, { nowMs, spanMs: SHORT_MS })
  const isCallLate =
    call && nowMs - call.sinceMs >= STALL_MS && aliveAtMs > call.sinceMs + STALL_MS / 2
  // In a paused container, all threads seem to wait for a disk.
  const disk =
    evidence.disk && aliveAtMs > evidence.disk.sinceMs + STALL_MS / 2 ? evidence.disk : undefined
  const starts = [
    isCallLate && call,
    fairQueue?.isStall && aliveAtMs > nowMs - 2 * STALL_MS && fairQueue,
    ...findWaitsBesideFreeHandlers(evidence, nowMs, begunMs),
    ifLasting(sync, SEEN_STALL_MS),
    ifLasting(disk, SEEN_STALL_MS),
    long && long.share >= STALLING_SHARE && long,
    begunMs !== undefined && short && short.share >= COLLECTING_SHARE && short,
  ].flatMap(wait => (wait ? wait.sinceMs : []))
  if (starts.length === 0) return undefined
  const sinceMs = begunMs ?? minOf(starts)
  const { share = 0 } = long ?? short ?? {}
  const fresh = {
    ...onlySince(evidence, sinceMs, nowMs),
    lock: ifLasting(lock, SHORT_MS),
    sync: ifLasting(sync, SHORT_MS),
    disk: ifLasting(disk, SHORT_MS),
  }
  const where = followWait(fresh)
  const collecting = share >= COLLECTING_SHARE ? describeCollecting(share) : undefined
  const hasServed = (evidence.servedAtMs ?? -Infinity) > sinceMs + SHORT_MS
  const isServing = hasServed || isAdvancing(fresh) || Boolean(fairQueue?.isStall && !isCallLate)
  const starving = findStarving(fresh, where.origin)
  const signs = { ...fresh, ...where, collecting, starving, isServing }
  const isNoneServed = !isServing && (isCallLate || hasTop(fresh))
  const usual = isNoneServed ? 'served no client' : CAUSES.callQueue.symptom
  // Only one thread dump is taken per stall. The threads may have moved on since, so the text
  // gives the age of an old dump.
  const isOld = fresh.threads && nowMs - dumpedAtMs > OLD_DUMP_MS
  const age = isOld ? ` (in a thread dump ${ageText(nowMs - dumpedAtMs)} earlier)` : ''
  const more = [
    starving,
    collecting,
    where.place && where.place + age,
    describeBlocked(signs),
    describeFairQueue(signs),
  ]
  return STALL_CAUSES.flatMap(cause => {
    const { find, symptom = usual, advice }: Row = CAUSES[cause]
    const found = find(signs)
    if (!found) return []
    const own = found === true ? '' : found
    const why = [own, ...more.filter(text => text && !own.includes(text))]
      .filter(Boolean)
      .join('; ')
    const stall = { cause, durationMs: Math.round(nowMs - sinceMs), symptom, why }
    return { ...stall, advice: typeof advice === 'string' ? advice : advice(signs) }
  })[0]
}

/** Returns for how long two handlers have been stuck, if a dump has to show whether clients wait in them. */
export function measureStuckMs({ handlers }: Evidence, nowMs: number): number | undefined {
  return ifLasting(handlers, SEEN_STALL_MS) && nowMs - (handlers?.sinceMs ?? nowMs)
}

/** Says that the heap of any NameNode stays nearly full, or that its JVM mostly collects garbage. */
export function findHeapWarning(evidence: Evidence, nowMs: number): string | undefined {
  const { heapShares = [] } = evidence
  const { share = 0 } = measureCollections(evidence, { nowMs, spanMs: STALL_MS }) ?? {}
  const least = heapShares.length > 0 ? minOf(heapShares) : 0
  const warnings = [
    least >= FULL_SHARE && `${describeHeap(least)} after garbage collection`,
    share >= STALLING_SHARE && describeCollecting(share),
  ]
  return warnings.filter(Boolean).join(', and ') || undefined
}

/** Returns words such as "served no client for 24 s: all 10 handlers wait for group lookups". */
export function describeStall({ symptom, durationMs, why }: Stall): string {
  return `${symptom} for ${ageText(durationMs)}: ${why}`
}

/**
 * Reads can keep the length of a moving queue at the lock constant, and stuck handlers may be those
 * of the service port. So these waits count only if NNTop shows that no client's call completes, or if
 * a dump shows clients' handlers in a place where healthy ones do not sleep.
 */
function findWaitsBesideFreeHandlers(
  evidence: Evidence,
  nowMs: number,
  begunMs: number | undefined,
): (Wait | undefined)[] {
  const { lock, handlers, aliveAtMs = -Infinity, servedAtMs = -Infinity } = evidence
  const isNoneServed = hasTop(evidence) && nowMs - servedAtMs >= SEEN_STALL_MS
  const { threads } = onlySince(evidence, begunMs ?? handlers?.sinceMs ?? nowMs, nowMs)
  const { most, waiterCount = Infinity } = threads ?? {}
  const isOdd =
    most &&
    most.count > 1 &&
    !most.isRunning &&
    ['other', 'groups'].includes(most.activity) &&
    !most.place.startsWith('BlockManager.')
  const areClients = isNoneServed ? waiterCount + (most?.count ?? 0) > 1 : isOdd
  const areStuck = handlers && areClients && aliveAtMs > handlers.sinceMs + STALL_MS / 2
  return [
    isNoneServed ? ifLasting(lock, SEEN_STALL_MS) : undefined,
    areStuck
      ? ifLasting(handlers, begunMs === undefined ? SEEN_STALL_MS : STALL_MS / 2)
      : undefined,
  ]
}

function ifLasting<T extends Wait | undefined>(wait: T, leastMs: number): T | undefined {
  return wait && wait.seenAtMs - wait.sinceMs >= leastMs ? wait : undefined
}

/** Says where the handlers are in a thread dump, such as "9 of 10 handlers wait for group lookups". */
export function describeHandlers(threads: Threads): string | undefined {
  return followWait({ threads }).place
}

/** Follows a wait to its origin: if the handlers wait for the lock, its holder's activity counts. */
function followWait({ threads, lock, stuckAtDumpCount = Infinity }: Evidence): Whereabouts {
  const { handlerCount = 0, waiterCount = 0, most, holder, reader } = threads ?? {}
  const areMost = (count = 0): boolean => count > Math.min(handlerCount, stuckAtDumpCount) / 2
  const handlers = (count: number): string =>
    `${count === handlerCount ? 'all' : `${count} of`} ${handlerCount} handlers`
  const busy = most && `${handlers(most.count)} ${describeDoing(most, most.count)}`
  if (areMost(most?.count)) return { origin: most, place: busy }
  const origin = holder?.isCertain ? holder : undefined
  const name = holder?.operation ? `the operation ${holder.operation}` : 'an unknown operation'
  const holds = holder
    ? `${origin ? 'holds' : 'may hold'} while it ${describeDoing(holder, 1)}`
    : 'holds'
  const waitFor = (count: number): string =>
    `${count === 1 ? 'waits' : 'wait'} for the namespace lock, which ${name} ${holds}`
  const waiting = `${handlers(waiterCount)} ${waitFor(waiterCount)}`
  if (waiterCount > 0 && areMost(waiterCount + (origin?.count ?? 0))) {
    return { origin, isLocked: true, place: waiting }
  }
  if (lock) {
    const who = lock.waitingCount === 1 ? 'a thread' : `${lock.waitingCount} threads`
    return { origin, isLocked: true, place: `${who} ${waitFor(lock.waitingCount)}` }
  }
  if (most || waiterCount > 0) return { place: waiterCount > (most?.count ?? 0) ? waiting : busy }
  const reading = reader ? `, and the thread that reads calls ${describeDoing(reader, 1)}` : ''
  return { origin: reader, place: threads && `${handlers(handlerCount)} are idle${reading}` }
}

const AWAITED: Readonly<Partial<Record<Activity, string>>> = {
  groups: ' for group lookups',
  logging: ' for logging',
  editLog: ' for a sync of the edit log',
}

function describeDoing({ activity, place, isRunning, isPlugIn, operation }: Doing, count: number) {
  const verb = `${isRunning && activity === 'other' ? 'run' : 'wait'}${count === 1 ? 's' : ''}`
  // Threads that run the same operation are each at another place.
  if (count > 1 && verb === 'run' && !isPlugIn && operation) return `run the operation ${operation}`
  return `${verb}${AWAITED[activity] ?? ''} in ${place}`
}

function isOutsideHadoop(origin: Doing | undefined): boolean {
  return origin?.isPlugIn === true || origin?.activity === 'groups'
}

/** Says that threads of the JVM are ready to run all the time, and get a small part of a processor. */
function findStarving(evidence: Evidence, origin: Doing | undefined): string | undefined {
  const [share = 1, queued] = [measureRate(evidence, 'cpuMs'), measureRate(evidence, 'queuedMs')]
  // Another host cannot see the run queue, but a dump shows whether a thread wants to run.
  const isStarving =
    queued === undefined
      ? origin?.isRunning && share < STARVED_SHARE
      : share < 0.9 && queued >= Math.max(CROWD_MIN, 8 * share)
  const amount = share < 0.01 ? 'under 1 %' : `only ${percent(share)}`
  return isStarving
    ? `its JVM gets ${amount} of a processor, although its threads are ready to run`
    : undefined
}

/** NNTop's names for the methods whose own names do not contain them. */
const METHODS: Readonly<Record<string, string>> = {
  listStatus: 'listing',
  open: 'blocklocations',
  create: 'startfile',
}

/** True if the handlers compute in one of Hadoop's operations, and get a fair part of a processor. */
function isWorking(signs: Signs): boolean {
  const { isRunning, isPlugIn, operation } = signs.origin ?? {}
  const share = measureRate(signs, 'cpuMs') ?? 0
  return Boolean(isRunning && !isPlugIn && operation) && share >= WORKING_SHARE
}

/** Blames a user only if the NameNode works, calls complete, and the work is that user's new load. */
function findFlood(signs: Signs): string | undefined {
  const { origin, isServing, rises = [] } = signs
  if (!isWorking(signs) || !isServing) return undefined
  const rise = rises.find(({ operation }) =>
    origin?.operation?.toLowerCase().includes(METHODS[operation] ?? operation.toLowerCase()),
  )
  return (
    rise &&
    `calls arrive faster than it completes them, and ${quote(rise.user)} calls ${rise.operation} far more often than before`
  )
}

const isSyncSlow = ({ sync, disk }: Signs): boolean => Boolean(sync ?? disk)

/**
 * The JournalNodes lack the last edits in either case, because one thread writes to all journals in
 * turn. Only the kernel or a dump shows where that thread waits.
 */
function locateSync({ threads, origin, disk }: Signs): keyof typeof SYNC_PLACES {
  const places = [threads?.syncer, origin].map(one => one?.place ?? '')
  if (disk || places.some(place => place.startsWith('EditLogFileOutputStream.'))) return 'local'
  const isRemote = places.some(place =>
    /^(Quorum\w+|AsyncLoggerSet|IPCLoggerChannel)[.$]/.test(place),
  )
  return isRemote ? 'journalNodes' : 'unknown'
}

function describeSync(signs: Signs): string {
  return `a sync of the edit log is slow${SYNC_PLACES[locateSync(signs)].text}${describeSyncer(signs)}`
}

function describeSyncer({ threads }: Signs): string {
  const { syncer } = threads ?? {}
  if (syncer === undefined || syncer.activity === 'idle') return ''
  return `; the thread that syncs ${describeDoing(syncer, 1)}`
}

/** The kernel shows this place even if the JVM gives no dump. */
function describeBlocked({ resources = [] }: Signs): string | undefined {
  // The newest reading is left out, so that the end of a stall does not erase its place.
  const earlier = resources.slice(0, -1)
  const [, second] = earlier
  const name = second?.blocked?.find(one => earlier.every(use => use.blocked?.includes(one)))
  if (name === undefined) return undefined
  return second?.isPaused
    ? 'all its threads are blocked in the kernel, as in a paused container'
    : `its thread ${quote(name)} is blocked in the kernel, as by a disk or mount`
}

function describeFairQueue({ fairQueue }: Signs): string | undefined {
  if (!fairQueue?.isStall) return undefined
  const users = fairQueue.users.slice(0, USERS_MAX).map(quote).join(', ')
  return `the calls of ${users} wait in FairCallQueue`
}

const hasTop = ({ namespace }: Evidence): boolean => namespace?.at(-1)?.callCount !== undefined
const quote = (user: string): string => JSON.stringify(user.slice(0, NAME_LENGTH_MAX))
const percent = (share: number): string => `${Math.floor(100 * share)} %`
const describeHeap = (share: number): string => `its heap is ${percent(share)} full`
const describeCollecting = (share: number): string =>
  `its JVM spends ${percent(share)} of the time collecting garbage`
