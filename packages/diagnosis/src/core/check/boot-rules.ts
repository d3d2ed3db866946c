/** Reports what would keep a daemon of this host from starting at the next boot. */
import { cmd, shellWord } from '@baton/runtime'
import type { JournalNodeStart, ServerStart } from './facts.ts'
import type { Found, Rule } from './findings.ts'

const DAEMON_NAMES = {
  server: 'coordination server',
  journalnode: 'JournalNode',
  namenode: 'NameNode',
  zkfc: 'failover controller',
} as const

export type BootDaemon = keyof typeof DAEMON_NAMES
export const BOOT_DAEMONS = Object.keys(DAEMON_NAMES) as readonly BootDaemon[]

export type BootObstacle = Omit<Found, 'key'>

export interface BootFacts {
  readonly daemon: BootDaemon
  readonly unit?: string
  /** Present if systemd would not try to start the unit. */
  readonly notStarted?: BootObstacle | undefined
  /** The reasons for which a start would fail. */
  readonly failures: readonly BootObstacle[]
  /** Says what could not be checked. */
  readonly unknowns: readonly string[]
  /** Present if the unit runs Baton's server with a `zoo.cfg` that this user can read. */
  readonly serverStart?: ServerStart | undefined
  /** Present if the unit was followed as far as the command line of a JournalNode. */
  readonly journalNodeStart?: JournalNodeStart | undefined
  /** Present if Hadoop's scripts no longer find the file that makes them act on the unit. */
  readonly lostProfile?: { readonly path: string; readonly original: string } | undefined
}

export interface BootForecast {
  readonly daemon: BootDaemon
  readonly unit: string | null
  readonly starts: 'yes' | 'no' | 'unknown'
  /** The reason for `no` or `unknown`. */
  readonly why: string
}

export function forecastBoot(facts: BootFacts): BootForecast {
  const { daemon, unit = null, notStarted, failures, unknowns } = facts
  const obstacle = notStarted ?? failures[0]
  if (obstacle !== undefined) return { daemon, unit, starts: 'no', why: obstacle.why }
  return { daemon, unit, starts: unknowns.length > 0 ? 'unknown' : 'yes', why: unknowns[0] ?? '' }
}

export function describeForecast({ daemon, unit, starts, why }: BootForecast): string {
  const name = `${DAEMON_NAMES[daemon]}${unit === null ? '' : ` (${unit})`}`
  const verdicts = { yes: 'would start', no: 'would not start', unknown: `unknown: ${why}` }
  return `${name}: ${verdicts[starts]}`
}

function toFound({ daemon }: BootFacts, obstacle: BootObstacle): Found {
  const why = `the ${DAEMON_NAMES[daemon]} of this host would not start at the next boot: ${obstacle.why}`
  return { ...obstacle, key: '', why }
}

export const BOOT_RULES: readonly Rule<BootFacts>[] = [
  {
    name: 'not-started-at-boot',
    severity: 'warning',
    find: facts => (facts.notStarted === undefined ? [] : [toFound(facts, facts.notStarted)]),
  },
  {
    name: 'fails-at-boot',
    severity: 'error',
    find: facts => facts.failures.map(failure => toFound(facts, failure)),
  },
  {
    name: 'shell-profile-lost',
    severity: 'warning',
    find: ({ lostProfile }) =>
      (lostProfile === undefined ? [] : [lostProfile]).map(({ path, original }) => ({
        key: '',
        files: [path],
        why: `the shell profile that ${cmd`baton adopt`} has installed is missing, so ${cmd`hdfs --daemon`}, start-dfs.sh and stop-dfs.sh bypass the units of the adopted daemons`,
        remedy: `${cmd`sudo install -D -m 644 ${shellWord(original)} ${shellWord(path)}`}. If a tool generates that directory, add the file there too`,
      })),
  },
]
