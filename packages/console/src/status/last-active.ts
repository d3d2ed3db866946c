/** Finds the last active NameNode from the controllers' events and this host's state files. */
import { DiskError, type Runtime } from '@baton/runtime'
import { holderOf, mergeEvents, readEventFiles, readHeartbeats, roleChanges } from '@baton/zkfc'
import type { ControllerEvent, HeartbeatRecord } from '@baton/zkfc'
import { toActivePeriods } from '../web/active-periods.ts'
import { atMostEvery } from './at-most-every.ts'
import type { LastActive } from '../core/status/facts.ts'

/**
 * How long the last active NameNode is cached. The event files are large, and change little during
 * an outage.
 */
const ASKED_EVERY_MS = 5_000

export interface LastActiveOptions {
  readonly runtime: Pick<Runtime, 'clock' | 'disk'>
  readonly nameservice: string
  readonly nodes: readonly string[]
  /** The state directories of the controllers on this host. */
  readonly directories: readonly string[]
  readonly askEvents: (namenodeId: string) => Promise<readonly ControllerEvent[]>
}

export function lastActiveReader(
  options: LastActiveOptions,
): () => Promise<LastActive | undefined> {
  const { runtime, nameservice, nodes, directories, askEvents } = options
  return atMostEvery(runtime.clock, ASKED_EVERY_MS, async () => {
    const { disk } = runtime
    const [kept, fetched, heartbeats] = await Promise.all([
      Promise.all(directories.map(path => readEventFiles(disk, path).catch(notReadable))),
      Promise.all(nodes.map(askEvents)),
      Promise.all(directories.map(path => readHeartbeats(disk, path))),
    ])
    const events = [...kept.flat(), ...fetched.flat()].filter(
      ({ nameserviceId }) => nameserviceId === nameservice,
    )
    const own = heartbeats.flat().filter(({ nameserviceId }) => nameserviceId === nameservice)
    return findLastActive(events, own, { [nameservice]: nodes })
  })
}

/**
 * Finds the NameNode that was active last. `events` may be in any order and may have duplicates.
 */
export function findLastActive(
  events: readonly ControllerEvent[],
  heartbeats: readonly HeartbeatRecord[],
  nodes: Readonly<Record<string, readonly string[]>>,
): LastActive | undefined {
  const all = mergeEvents([events])
  const seen = heartbeats.flatMap(({ namenodeId, activeAtMs }) =>
    activeAtMs === undefined ? [] : [{ namenodeId, untilMs: activeAtMs }],
  )
  const last = toActivePeriods(roleChanges(all, nodes)).at(-1)
  if (last !== undefined) {
    const { namenode: namenodeId, fromMs, untilMs } = last
    // If the controller died together with its NameNode, no event says when the NameNode stopped
    // being active. The time of that controller's last event is used instead.
    const lastEvent = all.findLast(event => event.namenodeId === namenodeId)
    seen.push({ namenodeId, untilMs: untilMs ?? lastEvent?.at ?? fromMs ?? 0 })
  }
  return [...seen, ...findWatchedHolder(all, heartbeats, nodes)]
    .sort((one, other) => one.untilMs - other.untilMs)
    .at(-1)
}

const LOCK_EVENTS: ReadonlySet<string> = new Set(['lockHeldByOther', 'lockAcquired', 'lockLost'])

/**
 * Infers the last active NameNode from what a standby's controller on this host saw. If that
 * controller last saw another controller hold the election lock, the lock holder's NameNode was
 * active. It counts as active until the last time that the standby's controller recorded on disk
 * (its heartbeat).
 */
function findWatchedHolder(
  events: readonly ControllerEvent[],
  heartbeats: readonly HeartbeatRecord[],
  nodes: Readonly<Record<string, readonly string[]>>,
): readonly LastActive[] {
  const last = events.findLast(({ kind }) => LOCK_EVENTS.has(kind))
  const record = heartbeats.find(({ namenodeId }) => namenodeId === last?.namenodeId)
  if (last?.kind !== 'lockHeldByOther' || record === undefined) return []
  const namenodeId = holderOf(last, nodes)
  return namenodeId === undefined ? [] : [{ namenodeId, untilMs: record.aliveAtMs }]
}

function notReadable(error: unknown): readonly ControllerEvent[] {
  if (error instanceof DiskError) return []
  throw error
}
