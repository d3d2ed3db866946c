/** Finds the periods in which a pause was in effect, according to each controller's events. */
import type { ControllerEvent } from '../core/events.ts'

/** The times are in ms since 1970. */
export interface PausePeriod {
  readonly fromAt: number
  readonly untilAt: number
}

export interface KnownPause extends PausePeriod {
  /** The NameNode whose controller has obeyed the pause. */
  readonly knownTo: string
  /** The paused NameNode, or undefined if the whole nameservice was paused. */
  readonly of: string | undefined
}

/** Lists the pauses that have ended, in the order of their ends. `events` are of one nameservice. */
export function listEndedPauses(events: readonly ControllerEvent[]): readonly KnownPause[] {
  const ended: KnownPause[] = []
  const open = new Set<KnownPause>()
  const informed = new Set<string>()
  const close = (at: number, isEnding: (pause: KnownPause) => boolean): void => {
    for (const pause of [...open].filter(isEnding)) {
      open.delete(pause)
      ended.push({ ...pause, untilAt: Math.min(at, pause.untilAt) })
    }
  }
  for (const event of events) {
    const { at, namenodeId: knownTo } = event
    if (event.kind === 'paused') {
      const { namenodeId: of, sinceMs, untilMs } = event.pause
      // A controller reports a pause again if it is extended, and after a restart.
      close(at, pause => pause.knownTo === knownTo && pause.of === of)
      open.add({ knownTo, of, fromAt: Math.min(at, sinceMs), untilAt: untilMs })
      informed.add(knownTo)
    } else if (event.kind === 'resumed') {
      // The event that began the pause may be older than the history.
      if (!informed.has(knownTo)) open.add({ knownTo, of: event.of, fromAt: 0, untilAt: at })
      close(at, ({ of }) => of === event.of)
      informed.add(knownTo)
    } else if (event.kind === 'controllerStarted') {
      close(at, pause => pause.knownTo === knownTo)
    }
  }
  return ended
}

/** Joins the periods that overlap, and sorts them. */
export function joinPeriods(periods: readonly PausePeriod[]): readonly PausePeriod[] {
  const joined: PausePeriod[] = []
  for (const { fromAt, untilAt } of periods.toSorted((a, b) => a.fromAt - b.fromAt)) {
    const last = joined.at(-1)
    if (last === undefined || last.untilAt < fromAt) joined.push({ fromAt, untilAt })
    else joined[joined.length - 1] = { ...last, untilAt: Math.max(last.untilAt, untilAt) }
  }
  return joined
}

/** Returns how much of the time from `fromAt` to `untilAt` the joined `periods` cover. */
export function overlapMs(
  periods: readonly PausePeriod[],
  fromAt: number,
  untilAt: number,
): number {
  const within = (period: PausePeriod): number =>
    Math.max(0, Math.min(period.untilAt, untilAt) - Math.max(period.fromAt, fromAt))
  return periods.reduce((sum, period) => sum + within(period), 0)
}
