/** Finds out from a thread dump what the handlers of a NameNode's client port wait for. */

export type Activity = 'lock' | 'logging' | 'groups' | 'editLog' | 'idle' | 'other'

export interface Threads {
  readonly handlerCount: number
  /** The largest group of busy handlers that wait for the same thing. `place` is a Java method. */
  readonly most: (Doing & { readonly count: number }) | undefined
  /** The operation that holds the namespace lock, if only one can. */
  readonly holder: (Doing & { readonly operation: string }) | undefined
  /** What the thread does that syncs the edit log. */
  readonly syncer: Activity | undefined
}

interface Doing {
  readonly activity: Activity
  readonly place: string
}

interface JavaThread {
  readonly text: string
  /** The methods on the stack, the innermost first. `/stacks` shows only 20. */
  readonly frames: readonly string[]
}

/** The innermost frame that matches a row decides. */
const ACTIVITIES: readonly (readonly [Activity, RegExp])[] = [
  ['lock', /\.FSNamesystem(Lock)?\.(read|write)Lock(Interruptibly)?$/],
  ['logging', /^org\.apache\.(logging\.)?log4j\.|^ch\.qos\.logback\.|\.logAuditEvent$/],
  ['groups', /\.security\.(Groups|\w+GroupsMapping\w*)[.$]|^com\.sun\.jndi\.ldap\./],
  ['editLog', /\.FSEditLog\w*\.(logSync\w*|enqueueEdit|waitIfAutoSyncScheduled)$|\.logSyncWait$/],
  ['idle', /\.CallQueueManager\.take$/],
]
/** Code that runs under the lock. The monitors that sleep without it are inner classes, or in `run`. */
const UNDER_LOCK =
  /\.hdfs\.server\.[a-z.]+\.(FSNamesystem|FSDir\w+|FSImage|FSPermissionChecker|INode\w*|(Block|Lease|Heartbeat|Snapshot)Manager|DatanodeAdmin[\w$]+|CacheReplicationMonitor)\.(?!run$)/
/** A handler calls these methods before it takes the lock, or after it has released it. */
const OUTSIDE_LOCK =
  /\.FSNamesystem\.(logAuditEvent|checkSuperuserPrivilege|getPermissionChecker|(read|write)Unlock)$|\.BlockManager\.(run|enqueue)BlockOp$/
const PLATFORM = /^(java|javax|jdk|sun|com\.sun)\.|\.google\./
const FRAME = /^\s+(?:at )?(?:[^\s(]*\/)?([\w$.<>]+)\(/gm

/** Reads a dump in the format of `jstack` or of `/stacks`. Returns undefined if it has no handlers. */
export function readThreads(dump: string, port: number): Threads | undefined {
  const threads = dump.split(/\n(?="|Thread \d+ \()/).map(text => ({
    text,
    frames: Array.from(text.matchAll(FRAME), ([, frame = '']) => frame),
  }))
  const name = new RegExp(`^.*IPC Server handler \\d+ on (default port )?${port}(" |\\):)`)
  const handlers = threads.filter(({ text }) => name.test(text))
  if (handlers.length === 0) return undefined
  const owners = indexOwners(threads)
  const doing = (thread: JavaThread): Doing => describe(findBlocker(thread, owners) ?? thread)
  const groups = new Map<string, NonNullable<Threads['most']>>()
  for (const one of handlers.map(doing).filter(({ activity }) => activity !== 'idle')) {
    const key = one.activity === 'other' ? one.place : one.activity
    groups.set(key, { ...one, count: (groups.get(key)?.count ?? 0) + 1 })
  }
  // No dump names the holder of this lock, unless it halts the JVM to search the whole heap.
  const holders = threads
    .filter(({ frames }) => !frames.some(frame => OUTSIDE_LOCK.test(frame)))
    .flatMap(thread => {
      const operation = operationOf(thread)
      return operation === undefined ? [] : { ...doing(thread), operation }
    })
    .filter(({ activity }) => activity !== 'lock')
  const kinds = new Set(holders.map(({ operation, activity }) => `${operation} ${activity}`))
  const syncer = threads.find(({ text }) => /^.*FSEditLogAsync/.test(text))
  return {
    handlerCount: handlers.length,
    most: [...groups.values()].sort((a, b) => b.count - a.count)[0],
    holder: kinds.size === 1 ? holders[0] : undefined,
    syncer: syncer && doing(syncer).activity,
  }
}

function describe({ frames }: JavaThread): Doing {
  const [found] = frames.flatMap(frame => ACTIVITIES.filter(([, sign]) => sign.test(frame)))
  const place = frames.find(frame => !PLATFORM.test(frame)) ?? frames[0] ?? ''
  return { activity: found?.[0] ?? 'other', place: withoutPackage(place) }
}

/** Returns the owner of the monitor that a thread waits for, unless its own stack says enough. */
function findBlocker(
  thread: JavaThread,
  owners: ReadonlyMap<string, JavaThread>,
): JavaThread | undefined {
  const [, key] = /(?:Blocked by|waiting to lock) (\d+|<\w+>)/.exec(thread.text) ?? []
  return key === undefined || describe(thread).activity !== 'other' ? undefined : owners.get(key)
}

/** Lists the threads by id and by monitor. A search for each waiter would hold up the controller. */
function indexOwners(threads: readonly JavaThread[]): ReadonlyMap<string, JavaThread> {
  const owners = new Map<string, JavaThread>()
  for (const thread of threads) {
    for (const [, key = ''] of thread.text.matchAll(/(?:^Thread|- locked) (\d+|<\w+>)/g)) {
      if (!thread.text.includes(`- waiting on ${key}`)) owners.set(key, thread)
    }
  }
  return owners
}

function operationOf({ frames }: JavaThread): string | undefined {
  const outermost = frames.findLast(frame => UNDER_LOCK.test(frame))
  return outermost && withoutPackage(outermost).replace('FSNamesystem.', '')
}

/** The copy keeps the result from holding the whole dump in memory, as a slice of it would. */
function withoutPackage(frame: string): string {
  return Array.from(frame.split('.').slice(-2).join('.')).join('')
}
