/**
 * Finds the last active NameNode and the start of the outage, from the controllers' reports and
 * events and from this host's state files.
 */
import { ignoring, DiskError, maxOf, type Runtime } from '@baton/runtime'
import {
  findOutageStart,
  holderOf,
  mergeEvents,
  readRoleEvents,
  readHeartbeats,
  roleChanges,
} from '@baton/zkfc'
import type {
  ControllerEvent,
  ControllerReport,
  EventFileEnd,
  HeartbeatRecord,
  NameNodeIds,
} from '@baton/zkfc'
import { AnswerCache } from '../answer-cache.ts'
import type { LastActive } from '../../core/facts/facts.ts'

/** How much of the end of each event file is read, before all of it is. */
const END_BYTES = [128 * 1024, 512 * 1024, 2048 * 1024]
/** A standby that has found the lock taken this often in a row is not in the midst of a failover. */
const QUIET_JOINS_MIN = 10

export interface LastActiveOptions {
  readonly runtime: Pick<Runtime, 'clock' | 'disk'>
  readonly nameservice: string
  readonly nodes: readonly string[]
  /** The state directories of the controllers on this host. */
  readonly directories: readonly string[]
  readonly sessionTimeoutMs: number
  readonly askEvents: (namenodeId: string) => Promise<readonly ControllerEvent[]>
}

export function lastActiveReader(
  options: LastActiveOptions,
): (reports: readonly ControllerReport[]) => Promise<LastActive | undefined> {
  const cache = new AnswerCache(options.runtime.clock)
  return reports => {
    // The cached result belongs to an earlier outage if a NameNode has been active since.
    const key = reports.map(({ activeAtMs }) => activeAtMs).join()
    cache.forget('lastActive', other => other !== key)
    return cache.reuse('lastActive', key, () => read(options, reports))
  }
}

async function read(
  options: LastActiveOptions,
  reports: readonly ControllerReport[],
): Promise<LastActive | undefined> {
  const { runtime, nameservice, nodes, directories, sessionTimeoutMs, askEvents } = options
  const { disk } = runtime
  const [fetched, stored] = await Promise.all([
    // A controller without a report has no events to give, and a silent one would delay the status.
    Promise.all(reports.map(({ namenodeId }) => askEvents(namenodeId))),
    Promise.all(directories.map(path => readHeartbeats(disk, path))),
  ])
  const reported = reports.map(({ nameserviceId, namenodeId, atMs, activeAtMs }) => {
    return {
      nameserviceId,
      namenodeId,
      aliveAtMs: atMs,
      ...(activeAtMs !== null && { activeAtMs }),
    }
  })
  const heartbeats = [...reported, ...stored.flat()].filter(
    ({ nameserviceId }) => nameserviceId === nameservice,
  )
  const events = await readNewestEvents(options, fetched.flat())
  return findLastActive(events, heartbeats, { [nameservice]: nodes }, sessionTimeoutMs)
}

/** Adds to `fetched` as many of this host's stored events as the last change of roles depends on. */
async function readNewestEvents(
  { runtime: { disk }, nameservice, nodes, directories }: LastActiveOptions,
  fetched: readonly ControllerEvent[],
): Promise<readonly ControllerEvent[]> {
  const isOurs = ({ nameserviceId }: ControllerEvent): boolean => nameserviceId === nameservice
  const readEnds = async (bytesMax: number) => {
    const found = await Promise.all(
      directories.map(path => readRoleEvents(disk, path, bytesMax).catch(ignoring(DiskError))),
    )
    const files = found
      .flatMap(one => one ?? [])
      .filter(({ events }) => events.length === 0 || events.some(isOurs))
    const all = mergeEvents([...files.map(({ events }) => events), fetched])
    return { events: all.filter(isOurs), unreadUntil: findUnreadUntil(files) }
  }
  for (const bytesMax of END_BYTES) {
    const { events, unreadUntil } = await readEnds(bytesMax)
    if (isEnough(events, unreadUntil, { [nameservice]: nodes })) return events
  }
  return (await readEnds(Infinity)).events
}

/**
 * True if the events that may be missing until the time `unreadUntil` cannot affect the last change
 * of roles, because later events show which NameNode was active before that change.
 */
function isEnough(
  events: readonly ControllerEvent[],
  unreadUntil: number,
  nodes: NameNodeIds,
): boolean {
  if (unreadUntil === -Infinity) return true
  const locks = events.filter(({ at, kind }) => at > unreadUntil && LOCK_EVENTS.has(kind))
  if (locks.length === 0) return false
  const changes = roleChanges(events, nodes).filter(({ at }) => at > unreadUntil)
  if (changes.slice(0, -1).some(({ to }) => to !== undefined)) return true
  const quiet = locks.filter(({ at }) => at < (changes[0]?.at ?? Infinity))
  return (
    quiet.length >= QUIET_JOINS_MIN &&
    quiet.every(event => event.kind === 'lockHeldByOther' && holderOf(event, nodes) !== undefined)
  )
}

/** Returns the time after which no event of the files is missing. */
function findUnreadUntil(files: readonly EventFileEnd[]): number {
  return files
    .filter(({ isWhole }) => !isWhole)
    .reduce((until, { events }) => Math.max(until, events[0]?.at ?? Infinity), -Infinity)
}

/**
 * Finds the NameNode that was active last. `events` may be in any order and may have duplicates.
 * What a NameNode's own controller saw comes before what another controller inferred from the lock.
 */
export function findLastActive(
  events: readonly ControllerEvent[],
  heartbeats: readonly HeartbeatRecord[],
  nodes: NameNodeIds,
  sessionTimeoutMs: number,
): LastActive | undefined {
  const all = mergeEvents([events])
  const heard = heartbeats.flatMap(({ namenodeId, activeAtMs }) =>
    activeAtMs === undefined ? [] : activeAt(namenodeId, activeAtMs),
  )
  const {
    from,
    to,
    at = 0,
    endedAt = at,
    events: steps = [],
  } = roleChanges(all, nodes).at(-1) ?? {}
  const start = to === undefined ? findOutageStart(steps, from) : undefined
  if (from !== undefined && start !== undefined) {
    const ended = { namenodeId: from, untilMs: start.at, precision: start.precision }
    const own = heard.filter(({ namenodeId }) => namenodeId === from)
    if (isStaleStart(all, heartbeats, { namenodeId: from, changeAt: at, startAt: start.at }))
      return newestOf(heard)
    if (start.earliestAt !== undefined && start.earliestAt < start.at) {
      // A NameNode that is cut off still answers its own controller, so `own` says nothing.
      const later = heard.filter(({ untilMs }) => untilMs > start.at)
      return newestOf([activeAt(from, start.earliestAt), ...later])
    }
    return newestOf(start.precision === 'least' && own.length > 0 ? heard : [...heard, ended])
  }
  const watched = findWatchedHolder(all, heartbeats, nodes, sessionTimeoutMs).filter(
    ({ namenodeId }) => !heard.some(one => one.namenodeId === namenodeId),
  )
  // The holder of the lock may still be taking over. Its own controller knows whether it has.
  const isRefuted = ({ namenodeId, untilMs }: LastActive): boolean =>
    heartbeats.some(one => one.namenodeId === namenodeId && one.aliveAtMs >= untilMs) &&
    !steps.some(
      one =>
        one.namenodeId === namenodeId && one.kind === 'activationEnded' && one.outcome === 'active',
    )
  const known = [...(to === undefined ? [] : [activeAt(to, endedAt)]), ...watched].filter(
    one => !isRefuted(one),
  )
  const unsure: readonly LastActive[] =
    from === undefined || heard.length + known.length > 0
      ? []
      : [{ namenodeId: from, untilMs: at, precision: 'least' }]
  return newestOf([...heard, ...known, ...unsure])
}

/**
 * True if the NameNode was a standby already when the last change began. A standby obeys a request to
 * step down too, as after a start of the cluster, and that request does not date the outage.
 */
function isStaleStart(
  events: readonly ControllerEvent[],
  heartbeats: readonly HeartbeatRecord[],
  { namenodeId, changeAt, startAt }: { namenodeId: string; changeAt: number; startAt: number },
): boolean {
  const own = heartbeats.filter(one => one.namenodeId === namenodeId && one.aliveAtMs >= startAt)
  if (own.length === 0) return false
  const activeAtMs = maxOf(own.map(one => one.activeAtMs ?? 0))
  return events
    .filter(event => event.namenodeId === namenodeId && event.at > activeAtMs)
    .some(event =>
      event.kind === 'healthChanged'
        ? event.to === 'healthy' && event.at <= startAt
        : event.kind === 'lockHeldByOther' && event.at < changeAt,
    )
}

/** Describes a NameNode that was active at `atMs`, and may have been active for longer. */
function activeAt(namenodeId: string, atMs: number): LastActive {
  return { namenodeId, untilMs: atMs, precision: 'most' }
}

function newestOf(found: readonly LastActive[]): LastActive | undefined {
  return found.toSorted((one, other) => one.untilMs - other.untilMs).at(-1)
}

const LOCK_EVENTS: ReadonlySet<string> = new Set(['lockHeldByOther', 'lockAcquired', 'lockLost'])

/**
 * Infers the last active NameNode from what a standby's controller saw. If that controller last saw
 * another controller hold the election lock, the holder's NameNode was active for about as long as
 * the standby's controller watched the lock. A lock outlives its holder by up to two session
 * timeouts, because the timeout begins anew if the ensemble elects another leader.
 */
function findWatchedHolder(
  events: readonly ControllerEvent[],
  heartbeats: readonly HeartbeatRecord[],
  nodes: NameNodeIds,
  sessionTimeoutMs: number,
): readonly LastActive[] {
  const last = events.findLast(({ kind }) => LOCK_EVENTS.has(kind))
  const record = heartbeats.find(({ namenodeId }) => namenodeId === last?.namenodeId)
  if (last?.kind !== 'lockHeldByOther' || record === undefined) return []
  const namenodeId = holderOf(last, nodes)
  if (namenodeId === undefined) return []
  const later = events.filter(event => event.at > last.at && event.namenodeId === last.namenodeId)
  const outlivesMs = 2 * sessionTimeoutMs
  return [activeAt(namenodeId, findEndOfWatch(later, record.aliveAtMs, outlivesMs) - outlivesMs)]
}

/**
 * Returns the time until which a controller has watched the lock. After a lost connection the watch
 * continues, but it counts again only once it has lasted longer than a lock outlives its holder.
 */
function findEndOfWatch(
  events: readonly ControllerEvent[],
  aliveAtMs: number,
  outlivesMs: number,
): number {
  const stop = events.find(({ kind }) => kind === 'paused' || kind === 'electionLeft')
  const lastMs = Math.min(aliveAtMs, stop?.at ?? Infinity)
  let sinceMs = -Infinity
  let untilMs = -Infinity
  for (const event of events) {
    if (event.kind !== 'sessionChanged' || event.at > lastMs) continue
    if (event.at - sinceMs > outlivesMs) untilMs = event.at
    sinceMs = event.state === 'connected' ? event.at : Infinity
  }
  return lastMs - sinceMs > outlivesMs ? lastMs : untilMs
}
