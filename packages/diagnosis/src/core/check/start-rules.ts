/** The rules of `baton check` that report why a daemon would refuse to start. */
import { batonCmd, withSudo } from '@baton/hadoop/cluster-commands'
import type { Finding, Found, Rule } from './findings.ts'

/** A mistake that the validation of a daemon has found. */
export interface Refusal extends Pick<Found, 'key' | 'files' | 'why'> {
  /** The daemon, as in `the controller`. */
  readonly daemon: string
  /**
   * Why the daemon may start all the same:
   * - `otherUser`: the mistake concerns a file that this user may not open, and the daemon usually
   *   runs as another user.
   * - `hiddenVariables`: the daemon's unit has variables that only root may read.
   * - `unrunScript`: the daemon gets JVM flags from a script, which `baton check` does not run.
   * - `notSetUp`: the daemon is optional, and the files show that it is not in use.
   */
  readonly doubt?: 'otherUser' | 'hiddenVariables' | 'unrunScript' | 'notSetUp' | undefined
}

/** Scripts know these refusals by their own names. Every other one is called `refused`. */
const NAMES = [
  { name: 'no-coordination', key: /^ha\.zookeeper\.quorum$/ },
  { name: 'keytab-unfit', key: /\.keytab\.file$/ },
  { name: 'myid-unknown', key: /^server\.\d+$/ },
] as const

const nameOf = ({ key }: Refusal): Finding['rule'] =>
  NAMES.find(row => row.key.test(key))?.name ?? 'refused'

export const START_RULES: readonly Rule<readonly Refusal[]>[] = [
  ...[...NAMES, { name: 'refused' } as const].map(({ name }) => ({
    name,
    severity: 'error' as const,
    find: (all: readonly Refusal[]) =>
      describe(
        all.filter(one => one.doubt === undefined && nameOf(one) === name),
        daemons => `correct this, or ${daemons} will not start`,
      ),
  })),
  {
    name: 'perhaps-refused',
    severity: 'warning',
    find: all =>
      describe(
        all.filter(({ doubt }) => doubt === 'unrunScript'),
        daemons =>
          `correct this, or ${daemons} will probably not start. To be sure, leave only plain assignments in the scripts beside zoo.cfg`,
      ),
  },
  {
    name: 'not-readable',
    severity: 'notice',
    find: all => [
      ...describe(
        all.filter(({ doubt }) => doubt === 'otherUser'),
        daemons =>
          `run the check as the user of ${daemons}, to see whether it would start. If you are that user, it cannot start until it may read this`,
      ),
      ...all
        .filter(({ doubt }) => doubt === 'hiddenVariables')
        .map(({ daemon, files }) => ({
          key: '',
          files,
          why: `the start of ${daemon} was not checked, because this user cannot read the variables of its unit`,
          remedy: `run ${withSudo('root', batonCmd('check'))}`,
        })),
    ],
  },
  {
    name: 'not-set-up',
    severity: 'notice',
    find: all =>
      describe(
        all.filter(({ doubt }) => doubt === 'notSetUp'),
        daemons => `nothing, unless you want to run ${daemons} on this host`,
      ).map(found => ({ ...found, topic: 'daemons that are not set up here' })),
  },
]

/** Returns one finding for each mistake, however many daemons refuse it. */
function describe(
  refusals: readonly Refusal[],
  advise: (daemons: string) => string,
): readonly Found[] {
  return refusals.map(({ key, files, why }) => {
    const same = refusals.filter(other => other.key === key && other.why === why)
    const daemons = [...new Set(same.map(({ daemon }) => daemon))].join(' and ')
    return { key, files, why, remedy: advise(daemons) }
  })
}

/** Leaves out the refusals whose key another rule has already reported, with its own advice. */
export function withoutReported(
  refusals: readonly Refusal[],
  findings: readonly Finding[],
): readonly Refusal[] {
  return refusals.filter(({ key, files, doubt }) =>
    findings.every(other => {
      const isSameKey = key !== '' && `${other.key}.`.startsWith(`${key}.`)
      const isAsSevere =
        other.rule === 'not-readable' ? doubt === 'otherUser' : other.severity === 'error'
      const isSameFile = files.some(file => other.files.some(one => one.startsWith(file)))
      return !(isSameKey && isSameFile && isAsSevere && other.rule !== 'differs')
    }),
  )
}
