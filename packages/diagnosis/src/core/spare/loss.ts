/** The question: which daemons of one host are lost, and how careful the answer must be. */
import type { Part } from '../standing/standing.ts'

/**
 * - `stop`: an operator stops the parts for an unknown time.
 * - `fence`: a fencing method is tested, and may switch the host off.
 * - `restart`: `baton adopt` replaces a daemon. It rolls the edit log first, and then asks again.
 * - `rescue`: like `restart`, but HDFS need not serve, because the restart may be the remedy.
 * - `takeover`: the active NameNode fails, and `successor` is to replace it.
 * - `hostLoss`: like `takeover`, but its whole host is lost.
 */
export type Purpose = 'stop' | 'fence' | 'restart' | 'rescue' | 'takeover' | 'hostLoss'

export interface Loss {
  readonly purpose: Purpose
  readonly successor?: string
  /** The addresses of the members that the controller of `successor` does not reach. */
  readonly unreached?: readonly string[]
  /** The host is a node of Kubernetes, which may also run one member of each quorum. */
  readonly isNodeUnknown?: boolean | undefined
  readonly parts: readonly Part[]
  /** Everything on the host stops, also its DataNodes. */
  readonly isWholeHost?: boolean
  /** The kinds of the daemons in the host's process table, one for each process. */
  readonly running?: readonly string[]
}

interface Traits {
  /** The parts stay away for an unknown time, so what remains must be proven to work. */
  readonly isLasting?: true
  /** The parts are back within seconds. */
  readonly isBrief?: true
  /** The command runs on another host, so it cannot read the process table. */
  readonly isRemote?: true
  /** Nothing is stopped. The members only have to accept a successor, and a denial does not count against them. */
  readonly isForecast?: true
  /** When a NameNode or a controller that fails to tell its list withdraws a promise. */
  readonly needsEachList?: 'inChange' | 'always'
}

/** How the purposes differ. Which checks each one needs is in the table of `needs.ts`. */
const TRAITS: Readonly<Record<Purpose, Traits>> = {
  stop: { isLasting: true },
  fence: { isLasting: true, isRemote: true },
  restart: { isBrief: true },
  rescue: { isBrief: true },
  // A standby that is too busy to answer can still take over while no member is lost.
  takeover: { isForecast: true, needsEachList: 'inChange' },
  hostLoss: { isForecast: true, needsEachList: 'always' },
}

export function traitsOf({ purpose }: Loss): Traits {
  return TRAITS[purpose]
}
