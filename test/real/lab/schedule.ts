/*
 * A schedule says which cluster to start, which failures to cause, and perhaps which limits the
 * outcome must keep. At the start, nn1 is active. This is the text of a schedule:
 *
 *   setup servers=shared fencing=true       choices from SETUPS; the others have their first value
 *   limits failover=required within=25      choices from LIMITS; this line may be missing
 *   at 0s for 25s: cut host1 all            a step from ACTIONS, which is repaired after 25 s
 *   on failover for 12s: stop jn2           begins when another NameNode begins to become active,
 *                                           or else when the steps with `at` end
 *   for 5s: stop zk1                        begins when the step before it has been repaired
 *   kill zkfc1                              lasts until `undo`, or until the limits are measured.
 *                                           The next step begins as soon as it has taken effect
 *
 * `host1` to `host3` are the hosts of the NameNodes (`nn1`), with their controllers (`zkfc1`) and ssh
 * servers (`sshd1`). `server1` to `server3` are the hosts of the JournalNodes (`jn1`) and coordination
 * servers (`zk1`). A `#` begins a comment. `traits.ts` has the words for sites and their surroundings.
 */
import { missingTrait, SERVICES, surroundingActions, TRAITS } from './traits.ts'

/** The choices of the setup line. The first value of each is the simplest. */
export const SETUPS = {
  namenodes: ['2', '3'],
  /** Whether JournalNodes and coordination servers have their own hosts, or run on host1 to host3. */
  servers: ['apart', 'shared'],
  /** `true` stands for `shell(/bin/true)`. */
  fencing: ['sshfence', 'sshfence,true', 'true'],
  /**
   * Behind a router, packets to a dead host vanish, and TCP backs off. On a switch, ARP fails after a
   * while, and the sender gets "No route to host".
   */
  network: ['router', 'switch'],
  /** The applications and their work, from `clients.ts`. */
  clients: ['write', 'read', 'changes', 'repeats', 'crowd', 'timed'],
  /** On a `busy` cluster, every failure meets an edit in flight: see `Clients.load`. */
  load: ['idle', 'busy'],
  /** How the standbys load edits: see `busy-site.ts`. */
  tailing: ['default', 'short', 'in-progress'],
  /** A special cluster from `variants.ts`. */
  variant: [
    'none',
    'sample-fencing',
    'dead-bmc',
    'own-jdk',
    'long-collections',
    'cautious',
    'cautious-without-lease',
    'rare-tailing',
    'slow-image',
    'metrics-disk',
    'nested-disk',
    'shared-container',
    'own-container',
    'other-user',
    'other-group',
    'short-write-timeout',
    'benchmark',
    'short-timeouts',
    'million-files',
    'large-heap',
    'huge-pages',
  ],
  ...TRAITS,
} as const

/** The choices of the limits line, with their defaults. The numbers are seconds. */
const LIMITS = {
  /**
   * Unless a failover is `allowed` or `required`, every NameNode must keep running. With `never`, the
   * roles and the lock must not change either.
   */
  failover: 'none',
  /** Whether a NameNode that is replaced `may-end`, or `survives`. */
  old: 'may-end',
  /** Whether it is known that Hadoop's side `fails-over`, or that it `waits` for the repair. */
  hadoop: 'unknown',
  /** The time from the last fault until the standby begins a required transition to active. */
  within: 25,
  /** How much longer than with Hadoop's controllers a completed failover may make the pause. */
  extra: 25,
  /** How long the application with the agent may still wait once the successor is active. */
  agent: Infinity,
  /**
   * How long two NameNodes may be active. Set it only for a limit in `deploy/manual/failover.md`.
   */
  both: 0,
  /** How long the cluster may take to serve clients again after the last step. */
  watch: 45,
  /** While a host stays silent, the run waits only for the `agent`, or 120 s for `all` applications. */
  awaits: 'agent',
}
const LIMIT_WORDS = {
  failover: ['none', 'never', 'allowed', 'required'],
  old: ['may-end', 'survives'],
  hadoop: ['unknown', 'fails-over', 'waits'],
  awaits: ['agent', 'all'],
}

const numbered = (...names: string[]): string[] =>
  names.flatMap(name => [1, 2, 3].map(number => name + number))

const HOSTS = numbered('host', 'server')
const PLACES = [...HOSTS, 'namenodes', 'servers', 'datanodes', 'clients', 'all']
/** One process, all processes of a kind, or all processes of a host. */
const PARTS = [...numbered('nn', 'zkfc', 'sshd', 'jn', 'zk'), 'jn', 'zk', 'datanodes', ...HOSTS]
const NAME_NODES = numbered('nn')
/** Stands for a number, or for numbers with commas between them. */
const SECONDS = ['SECONDS']

export const PORTS = {
  rpc: 8020,
  http: 9870,
  zkfc: 8019,
  ssh: 22,
  journal: 8485,
  zookeeper: 2181,
  quorum: 2888,
} as const

/** The actions, with the words that each of their arguments can be. */
const ACTIONS = {
  /** SIGKILL. */
  kill: [[...PARTS, ...SERVICES]],
  /** SIGSTOP. */
  stop: [[...PARTS, ...SERVICES]],
  /** SIGCONT, as somebody may send it to a NameNode that its controller has frozen. */
  continue: [PARTS],
  /** Leaves 2 % of a processor. */
  slow: [PARTS],
  /** SIGTERM. */
  restart: [PARTS],
  /** Kills a NameNode and starts it again. It stays in its startup safe mode until the repair. */
  'restart-unready': [NAME_NODES],
  /** The signal of `systemctl stop`, which is SIGUSR2 for Baton's controller. */
  'shut-down': [numbered('zkfc')],
  /** The host's packets vanish, and its processes die. */
  'power-off': [HOSTS],
  /** Drops the packets between two places. */
  cut: [PLACES, PLACES],
  /** Drops the packets from the first place to the second. */
  drop: [PLACES, PLACES],
  /** Drops the packets from the first place to one port of the second. */
  block: [PLACES, PLACES, Object.keys(PORTS)],
  /** Drops a share of the packets to and from a place. */
  lose: [PLACES, ['10%', '25%', '50%']],
  ...surroundingActions(HOSTS, PLACES),
  /** The controller of this host finds its state directory read-only when it next starts. */
  'read-only': [numbered('host')],

  /* The operator's actions. */
  /** The command may refuse. With a duration, the step lasts at least until the command ends. */
  switchover: [NAME_NODES],
  /** `haadmin -failover`, which must succeed. */
  'fail-over': [NAME_NODES],
  /** Does nothing under Hadoop's controllers, which have no pause. */
  pause: [],
  'roll-edits': [NAME_NODES],
  'delete-breadcrumb': [],
  /** Restarts the leader of the coordination service until this server leads. */
  elect: [['zk2', 'zk3']],

  /* These need a variant that NEEDS names. The repair of the first three restarts the NameNode. */
  deadlock: [NAME_NODES],
  /** Garbage collections of these lengths, 2 s apart. The step ends early after a failover. */
  collect: [NAME_NODES, SECONDS],
  /** The NameNode will need this long to replay the edits that it lacks. */
  lag: [NAME_NODES, SECONDS],
  /** Enters safe mode, and begins a saveNamespace of this length. The repair waits for its end. */
  save: [NAME_NODES, SECONDS],
  'delete-jdk': [],
  /** Deletes the attach socket of nn1, as a cleaner of /tmp may. */
  'delete-attach-socket': [],
  /** A long operation begins, and holds the NameNode's write lock for this time. */
  busy: [NAME_NODES, SECONDS],
  /** The write lock is held, or one garbage collection lasts, for the duration of the step. */
  lock: [NAME_NODES],
  'long-gc': [NAME_NODES],

  /* These only order the other steps. */
  /** Repairs an earlier step that has no duration, as in `undo kill jn3`. */
  undo: [],
  wait: [],
  /** The applications rest, and the writer only reads. */
  quiet: [],
  /** The writer only reads, and the applications go on. */
  'only-read': [],
  /** Pauses before this step do not count for the limits. */
  measure: [],
  /** Gives up after 40 s, because Hadoop's controllers may never fail over. */
  'until-active': [NAME_NODES],
  'until-exited': [numbered('zkfc')],
  'until-listening': [numbered('jn')],
  /** Waits until the daemons of a host listen, and its NameNode could take over. */
  'until-booted': [HOSTS],
  /** Waits for this many seconds' worth of the writer's changes. */
  'until-written': [SECONDS],
  /** Waits until nn1 has taken a change of each kind from each application since the quiet. */
  'until-changed': [],
  /** Waits until the hosts of the JournalNodes have acknowledged all bytes that host1 has sent. */
  'until-sent': [],
  /** Waits until `baton status` exits with 0. */
  'until-ready': [],
} satisfies Record<string, readonly (readonly string[])[]>

const NEEDS = {
  deadlock: ['own-jdk', 'benchmark'],
  busy: ['own-jdk'],
  'delete-jdk': ['own-jdk'],
  'delete-attach-socket': ['own-jdk'],
  collect: ['long-collections', 'benchmark', 'cautious', 'cautious-without-lease'],
  lock: ['long-collections', 'cautious', 'cautious-without-lease'],
  'long-gc': ['long-collections'],
  lag: ['rare-tailing'],
  save: ['slow-image'],
}

const NEED_DURATION = ['lock', 'long-gc']
/** Only a schedule with limits has the writer. */
const NEED_LIMITS = ['measure', 'only-read', 'until-written']

export type Action = keyof typeof ACTIONS
export type Setup = { readonly [Key in keyof typeof SETUPS]: (typeof SETUPS)[Key][number] } & {
  /** The edits a second that further clients write, which makes a busy site. */
  readonly edits: number
}
export type Limits = Readonly<typeof LIMITS>

export const PLAIN_SETUP = {
  ...Object.fromEntries(Object.entries(SETUPS).map(([key, [value]]) => [key, value])),
  edits: 0,
} as Setup

/** The other variants may have a flaw that `baton status` rightly reports. */
export const isFlawless = ({ variant }: Setup): boolean =>
  ['none', 'long-collections'].includes(variant)

export interface Step {
  /** Seconds since the start. A step without a time follows the step before it. */
  readonly at?: number | 'failover'
  readonly seconds?: number
  readonly action: Action
  readonly args: readonly string[]
}

export interface Schedule {
  readonly setup: Setup
  readonly limits?: Limits
  readonly steps: readonly Step[]
}

export const failureOf = ({ action, args }: Step): string => [action, ...args].join(' ')

export function formatSchedule({ setup, limits, steps }: Schedule): string {
  const choices = (word: string, chosen: object, defaults: object): string => {
    const keys = Object.keys(defaults).filter(key => chosen[key] !== defaults[key])
    return [word, ...keys.map(key => `${key}=${chosen[key]}`)].join(' ')
  }
  const lines = steps.map(step => {
    const { at, seconds } = step
    const when = [
      ...(at === undefined ? [] : [at === 'failover' ? 'on failover' : `at ${at}s`]),
      ...(seconds === undefined ? [] : [`for ${seconds}s`]),
    ]
    return when.length === 0 ? failureOf(step) : `${when.join(' ')}: ${failureOf(step)}`
  })
  const head = limits === undefined ? [] : [choices('limits', limits, LIMITS)]
  return [choices('setup', setup, PLAIN_SETUP), ...head, ...lines].join('\n')
}

/** Parses the text of a schedule. Throws if a line is wrong. */
export function parseSchedule(text: string): Schedule {
  const lines = text
    .split(/[\r\n]/)
    .map(line => line.replace(/#.*/, '').replaceAll(/\s+/g, ' ').trim())
  const [first = '', ...others] = lines.filter(line => line !== '')
  if (first === '') throw new Error('the schedule is empty')
  const capital = lines.find(line => /[A-Z]/.test(line))
  if (capital) throw new Error(`"${capital}": a schedule must be in lower case`)
  if (!/^setup( |$)/.test(first))
    throw new Error(`"${first}": a schedule must begin with a setup line`)
  const setup = parseChoices(first, PLAIN_SETUP, SETUPS)
  const hasLimits = /^limits( |$)/.test(others[0] ?? '')
  const limits = hasLimits && { limits: parseChoices(others[0], LIMITS, LIMIT_WORDS) }
  const third = setup.servers === 'apart' ? /(nn|zkfc|sshd|host)3/ : /(nn|zkfc|sshd)3/
  const lacking = setup.namenodes === '2' && others.find(line => third.test(line))
  if (lacking) throw new Error(`"${lacking}": this step needs namenodes=3`)
  const steps = others.flatMap((line, index) =>
    hasLimits && index === 0 ? [] : parseStep(line, setup, others.slice(0, index)),
  )
  return { setup, ...limits, steps }
}

/** Parses the `key=value` pairs of a line. A key without a list of `words` takes a number. */
function parseChoices<T extends object>(line: string, defaults: T, words: object): T {
  const [, ...pairs] = line.split(' ')
  const chosen = pairs.map(pair => {
    const [, key, value] = /^([^=]+)=([^=]+)$/.exec(pair) ?? []
    if (!key) throw new Error(`"${line}": a choice must read like key=value, without spaces`)
    expectOneOf(line, key, Object.keys(defaults))
    expectOneOf(line, value, words[key] ?? SECONDS)
    if (!(key in words) && Number.isNaN(Number(value)))
      throw new Error(`"${line}": ${value} is no number`)
    return [key, key in words ? value : Number(value)]
  })
  return { ...defaults, ...Object.fromEntries(chosen) }
}

function parseStep(line: string, setup: Setup, earlier: readonly string[]): Step {
  const match = /^(?:(?:at (\d+)s|on (failover))? ?(?:for (\d+)s)?: )?([^:]+)$/.exec(line)
  if (/^(setup|limits)( |$)/.test(line)) {
    throw new Error(`"${line}": one setup line and at most one limits line must precede the steps`)
  }
  if (match === null || /^(at|on|for) /.test(match[4]))
    throw new Error(`"${line}": a step must read like "at 0s for 9s: kill nn1"`)
  const [, time, event, seconds, failure = ''] = match
  const [action = '', ...args] = failure.split(/\s+/)
  expectOneOf(line, action, Object.keys(ACTIONS))
  const at = time === undefined ? (event as 'failover' | undefined) : Number(time)
  const step = { at, seconds: seconds && Number(seconds), action: action as Action, args }
  if (action === 'undo') {
    if (!earlier.includes(args.join(' ')))
      throw new Error(`"${line}": no such step comes before, without "at", "on" or "for"`)
    return step
  }
  const expected: readonly (readonly string[])[] = ACTIONS[action]
  if (args.length !== expected.length) {
    const example = [action, ...expected.map((words, index) => words[index] ?? words[0])].join(' ')
    const count = expected.length === 1 ? '1 argument' : `${expected.length} arguments`
    throw new Error(
      `"${line}": ${action} takes ${count}, as in ${action === 'wait' ? 'for 5s: wait' : example}`,
    )
  }
  for (const [index, words] of expected.entries()) expectOneOf(line, args[index] ?? '', words)
  if (action in NEEDS && !NEEDS[action].includes(setup.variant)) {
    throw new Error(`"${line}": this step needs variant=${NEEDS[action][0]}`)
  }
  if (NEED_LIMITS.includes(action) && !earlier.some(each => /^limits\b/.test(each))) {
    throw new Error(`"${line}": this step needs a limits line`)
  }
  if (NEED_DURATION.includes(action) && seconds === undefined) {
    throw new Error(`"${line}": this step needs a duration, as in "for 30s: ${failure}"`)
  }
  const trait = missingTrait(setup, step)
  if (trait) throw new Error(`"${line}": this step needs ${trait}=${TRAITS[trait][1]}`)
  return step
}

function expectOneOf(line: string, word: string, words: readonly string[]): void {
  if (words === SECONDS ? /^\d+([.,]\d+)*$/.test(word) : words.includes(word)) return
  const expected = words === SECONDS ? 'no number' : `none of ${words.join(', ')}`
  throw new Error(`"${line}": ${word} is ${expected}`)
}

/** Removes steps and halves their durations, for as long as the schedule `stillFails`. */
export async function shorten(
  schedule: Schedule,
  stillFails: (schedule: Schedule) => Promise<boolean>,
): Promise<Schedule> {
  const { steps } = schedule
  const fewer = steps.length > 1 ? steps.map((_, index) => steps.toSpliced(index, 1)) : []
  const briefer = steps.flatMap((step, index) =>
    step.seconds > 5 ? [steps.with(index, { ...step, seconds: Math.ceil(step.seconds / 2) })] : [],
  )
  for (const candidate of [...fewer, ...briefer].map(each => ({ ...schedule, steps: each }))) {
    if (await stillFails(candidate)) return shorten(candidate, stillFails)
  }
  return schedule
}
