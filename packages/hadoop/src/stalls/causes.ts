/** Decides from evidence whether a NameNode stalls, and why. Nothing that moves a role may use this. */
import { ageText, minOf } from '@baton/runtime'
import {
  isAdvancing,
  measureCollections,
  measureHeap,
  SEEN_STALL_MS,
  STALL_MS,
  type Evidence,
  type Wait,
} from './evidence.ts'
import type { Activity } from './threads.ts'

export interface Stall {
  readonly cause: StallCause
  readonly durationMs: number
  /** What the NameNode has done for `durationMs`, such as "served no client". */
  readonly symptom: string
  /** The cause with its evidence, such as "all 10 handlers wait for group lookups". */
  readonly why: string
  readonly advice: string
}

/** The evidence without the waits that are too short to explain a stall. */
interface Signs extends Evidence {
  /** Present if the JVM mostly collects garbage. */
  readonly collecting: string | undefined
}

interface Row {
  /** Returns the sentence, if the evidence shows this cause. */
  readonly find: (signs: Signs) => string | false | undefined
  readonly symptom?: string
  readonly advice: string
}

/** With this share of its time in collections, a JVM stalls even if single calls get through. */
const STALLING_SHARE = 0.8
/** This share explains why calls wait, and keeps a stall going. */
export const COLLECTING_SHARE = 0.5
const FULL_SHARE = 0.9
const SHORT_MS = 4_000
const OLD_DUMP_MS = 60_000

export const HEAP_ADVICE =
  'stop any job that creates many files, and raise -Xmx for all NameNodes in hadoop-env.sh, and in /etc/baton/namenode.env if it is set there. Restart the standby first. Once it can take over, restart the active NameNode, after baton switchover if it still answers'

/** The first row that applies is the cause. */
const CAUSES = {
  fullHeap: {
    find: ({ collecting, ...evidence }) => {
      const share = measureHeap(evidence)
      return collecting && share >= FULL_SHARE && `${collecting}, and ${describeHeap(share)}`
    },
    symptom: 'served hardly any client',
    advice: `${HEAP_ADVICE}. A switchover alone does not help, because the standby holds the same namespace`,
  },
  garbageCollection: {
    find: ({ collecting }) => collecting,
    symptom: 'served hardly any client',
    advice:
      'run jstat -gccause PID on its host, which shows what starts the collections, and check that the host does not swap. If the old generation (column O) stays full, raise -Xmx for all NameNodes',
  },
  groupLookups: {
    find: signs => findWait(signs, 'groups', 'group lookups'),
    advice:
      'repair the LDAP server or name service behind hadoop.security.group.mapping. A switchover does not repair it, and the standby has fewer groups in its cache',
  },
  logging: {
    find: signs =>
      findWait(signs, 'logging', 'logging') ??
      (signs.sync && signs.threads?.syncer === 'logging' && 'the edit log waits for logging'),
    advice:
      'repair the disk, pipe or server to which the NameNode writes its audit log and its own log. log4j.properties and dfs.namenode.audit.loggers name them',
  },
  editLogSync: {
    find: signs =>
      signs.sync
        ? 'a sync of the edit log is slow, and no majority of the JournalNodes has its last edits'
        : findWait(signs, 'editLog', 'a sync of the edit log'),
    symptom: 'kept writes waiting',
    advice:
      'check the disks and the network of the JournalNodes, and the disks of dfs.namenode.edits.dir. A switchover does not repair the JournalNodes',
  },
  namespaceLock: {
    find: signs => {
      const waiters = !isAdvancing(signs) && findLockWaiters(signs)
      const operation = signs.threads?.holder?.operation
      const holder = operation ? `the operation ${operation}` : 'an unknown operation'
      return waiters && `${waiters} for the namespace lock, which ${holder} holds`
    },
    advice:
      'wait for that operation, because a switchover needs the lock too. Afterwards, search the log of the NameNode for "lock held" to see the whole call',
  },
  callQueue: {
    find: signs =>
      signs.call &&
      isAdvancing(signs) &&
      `calls arrive faster than it completes them, and fill its call queue${describeUsers(signs)}${doMostWaitFor(signs, 'other') ? describePlace(signs) : ''}`,
    symptom: 'kept clients waiting',
    advice:
      'if most handlers wait in a plug-in or for another service, repair that. Otherwise stop or slow down the jobs of the heaviest user. A switchover does not help, because the calls follow the active role',
  },
  unknown: {
    find: signs => {
      const { call, metrics } = signs
      const busy = metrics?.busyCount ? `${metrics.busyCount} busy handlers and ` : ''
      const queue = call?.isRejected
        ? '; it rejects calls as too busy'
        : metrics?.queueLength && `; its last metrics show ${busy}a queue of ${metrics.queueLength}`
      return `the cause is unknown${describePlace(signs)}${queue ? queue + describeUsers(signs) : ''}`
    },
    advice: 'read the log of the NameNode, and check the processors, memory and disks of its host',
  },
} satisfies Record<string, Row>

export type StallCause = keyof typeof CAUSES
export const STALL_CAUSES = Object.keys(CAUSES) as readonly StallCause[]

/** Returns the stall of an active NameNode, if any. `begunMs` is the start of a stall in progress. */
export function findStall(evidence: Evidence, nowMs: number, begunMs?: number): Stall | undefined {
  const { call, lock, sync, dumpedAtMs = nowMs, aliveAtMs = -Infinity } = evidence
  const long = measureCollections(evidence, { nowMs, spanMs: STALL_MS })
  const short = measureCollections(evidence, { nowMs, spanMs: SHORT_MS })
  const starts = [
    call && nowMs - call.sinceMs >= STALL_MS && aliveAtMs > call.sinceMs + STALL_MS / 2 && call,
    ...findWaitsBesideFreeHandlers(evidence, nowMs),
    ifLasting(sync, SEEN_STALL_MS),
    long && long.share >= STALLING_SHARE && long,
    begunMs !== undefined && short && short.share >= COLLECTING_SHARE && short,
  ].flatMap(wait => (wait ? wait.sinceMs : []))
  if (starts.length === 0) return undefined
  const { share = 0 } = long ?? short ?? {}
  const signs = {
    ...evidence,
    lock: ifLasting(lock, SHORT_MS),
    sync: ifLasting(sync, SHORT_MS),
    collecting: share >= COLLECTING_SHARE ? describeCollecting(share) : undefined,
  }
  const durationMs = Math.round(nowMs - (begunMs ?? minOf(starts)))
  const usual = isAdvancing(signs) ? CAUSES.callQueue.symptom : 'served no client'
  return STALL_CAUSES.flatMap(cause => {
    const { find, symptom = usual, advice }: Row = CAUSES[cause]
    const found = find(signs)
    if (!found) return []
    // A stall gets only one dump, and may outlast what that has shown.
    const isOld =
      nowMs - dumpedAtMs > OLD_DUMP_MS && found !== find({ ...signs, threads: undefined })
    const why = isOld ? `${found} (in a thread dump ${ageText(nowMs - dumpedAtMs)} earlier)` : found
    return { cause, durationMs, symptom, why, advice }
  })[0]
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
 * of the service port. So these waits count only if NNTop shows that no client's call completes.
 */
function findWaitsBesideFreeHandlers(evidence: Evidence, nowMs: number): (Wait | undefined)[] {
  const { lock, handlers, threads, aliveAtMs = -Infinity, servedAtMs = -Infinity } = evidence
  const hasTop = evidence.namespace?.at(-1)?.callCount !== undefined
  if (!hasTop || nowMs - servedAtMs < SEEN_STALL_MS) return []
  const mayBeClients = threads === undefined || (threads.most?.count ?? 0) > 1
  const areStuck = handlers && mayBeClients && aliveAtMs > handlers.sinceMs + STALL_MS / 2
  return (areStuck ? [lock, handlers] : [lock]).map(wait => ifLasting(wait, SEEN_STALL_MS))
}

function ifLasting<T extends Wait | undefined>(wait: T, leastMs: number): T | undefined {
  return wait && wait.seenAtMs - wait.sinceMs >= leastMs ? wait : undefined
}

/** Follows a wait to its origin: if the handlers wait for the lock, its holder's activity counts. */
function findWait(signs: Signs, activity: Activity, what: string): string | undefined {
  const isMoving = isAdvancing(signs)
  if (doMostWaitFor(signs, activity)) {
    return `${countHandlers(signs)} for ${what}${isMoving ? describeUsers(signs) : ''}`
  }
  const [waiters, holder] = [findLockWaiters(signs), signs.threads?.holder]
  if (isMoving || waiters === undefined || holder?.activity !== activity) return undefined
  return `${waiters} for the namespace lock, and the operation ${holder.operation} holds it while it waits for ${what}`
}

function findLockWaiters(signs: Signs): string | undefined {
  if (doMostWaitFor(signs, 'lock')) return countHandlers(signs)
  const count = signs.lock?.waitingCount
  return count === undefined ? undefined : count === 1 ? 'a thread waits' : `${count} threads wait`
}

function doMostWaitFor(
  { threads, stuckAtDumpCount = Infinity }: Signs,
  activity: Activity,
): boolean {
  if (threads?.most?.activity !== activity) return false
  return threads.most.count > Math.min(threads.handlerCount, stuckAtDumpCount) / 2
}

function countHandlers({ threads }: Signs): string {
  const [count, all] = [threads?.most?.count, threads?.handlerCount]
  return `${count === all ? 'all' : `${count} of`} ${all} handlers ${count === 1 ? 'waits' : 'wait'}`
}

function describePlace(signs: Signs): string {
  return signs.threads?.most ? `; ${countHandlers(signs)} in ${signs.threads.most.place}` : ''
}

function describeUsers({ users = [] }: Signs): string {
  const names = users.map(({ user, share }) => `${JSON.stringify(user)} (${percent(share)})`)
  return names.length === 0 ? '' : `; most recent calls came from ${names.join(', ')}`
}

const percent = (share: number): string => `${Math.floor(100 * share)} %`
const describeHeap = (share: number): string => `its heap is ${percent(share)} full`
const describeCollecting = (share: number): string =>
  `its JVM spends ${percent(share)} of the time collecting garbage`
