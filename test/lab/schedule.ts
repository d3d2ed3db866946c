/*
 * A schedule says which cluster to start and which failures to cause. This is its text:
 *
 *   setup namenodes=2 servers=apart fencing=sshfence clients=write
 *   at 0s for 25s: cut host1 all
 *   on failover for 12s: stop jn2
 *
 * "Random failures" in `test/bench/README.md` explains its words.
 */

/** The choices of the setup line. The first value of each is the simplest. */
export const SETUPS = {
  namenodes: ['2', '3'],
  /** Whether JournalNodes and coordination servers have their own hosts, or run on host1 to host3. */
  servers: ['apart', 'shared'],
  /** `true` stands for `shell(/bin/true)`. */
  fencing: ['sshfence', 'sshfence,true', 'true'],
  /** A write ends a NameNode that has lost its JournalNodes, which can hide what controllers do. */
  clients: ['write', 'read'],
} as const

const numbered = (...names: string[]): string[] =>
  names.flatMap(name => [1, 2, 3].map(number => name + number))

const HOSTS = numbered('host', 'server')
const PLACES = [...HOSTS, 'namenodes', 'servers', 'datanodes', 'clients', 'all']
/** One process, all processes of a kind, or all processes of a host. */
const PARTS = [...numbered('nn', 'zkfc', 'sshd', 'jn', 'zk'), 'jn', 'zk', 'datanodes', ...HOSTS]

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
  kill: [PARTS],
  /** SIGSTOP. */
  stop: [PARTS],
  /** Leaves 2 % of a processor. */
  slow: [PARTS],
  /** SIGTERM. */
  restart: [PARTS],
  'power-off': [HOSTS],
  /** Drops the packets between two places. */
  cut: [PLACES, PLACES],
  /** Drops the packets from the first place to the second. */
  drop: [PLACES, PLACES],
  /** Drops the packets from the first place to one port of the second. */
  block: [PLACES, PLACES, Object.keys(PORTS)],
  /** Drops a share of the packets to and from a place. */
  lose: [PLACES, ['10%', '25%', '50%']],
  /** These two strike the disk that holds the data of all daemons of a host. */
  fill: [HOSTS],
  freeze: [HOSTS],
  switchover: [numbered('nn')],
  /** Does nothing under Hadoop's controllers, which have no pause. */
  pause: [],
} satisfies Record<string, readonly (readonly string[])[]>

export type Action = keyof typeof ACTIONS
export type Setup = { readonly [Key in keyof typeof SETUPS]: (typeof SETUPS)[Key][number] }

export interface Step {
  /** Seconds since the start. */
  readonly at: number | 'failover'
  readonly seconds: number
  readonly action: Action
  readonly args: readonly string[]
}

export interface Schedule {
  readonly setup: Setup
  readonly steps: readonly Step[]
}

export const failureOf = ({ action, args }: Step): string => [action, ...args].join(' ')

export function formatSchedule({ setup, steps }: Schedule): string {
  const choices = Object.keys(SETUPS).map(key => `${key}=${setup[key]}`)
  const lines = steps.map(step => {
    const when = step.at === 'failover' ? 'on failover' : `at ${step.at}s`
    return `${when} for ${step.seconds}s: ${failureOf(step)}`
  })
  return [`setup ${choices.join(' ')}`, ...lines].join('\n')
}

/** Parses the text of a schedule. A `#` begins a comment. Throws if a line is wrong. */
export function parseSchedule(text: string): Schedule {
  const lines = text.split('\n').map(line => line.replace(/#.*/, '').trim())
  const [first = '', ...others] = lines.filter(line => line !== '')
  const [word, ...pairs] = first.split(/\s+/)
  if (word !== 'setup') throw new Error(`"${first}": a schedule must begin with a setup line`)
  const setup = Object.fromEntries(Object.entries(SETUPS).map(([key, [value]]) => [key, value]))
  for (const [key = '', value = ''] of pairs.map(pair => pair.split('='))) {
    expectOneOf(first, key, Object.keys(SETUPS))
    expectOneOf(first, value, SETUPS[key])
    setup[key] = value
  }
  const third = setup['servers'] === 'apart' ? /(nn|zkfc|sshd|host)3/ : /(nn|zkfc|sshd)3/
  const lacking = setup['namenodes'] === '2' && others.find(line => third.test(line))
  if (lacking) throw new Error(`"${lacking}": this step needs namenodes=3`)
  return { setup: setup as Setup, steps: others.map(parseStep) }
}

function parseStep(line: string): Step {
  const match = /^(?:at (\d+)s|on failover) for (\d+)s: (.+)$/.exec(line)
  if (match === null) throw new Error(`"${line}": a step must read like "at 0s for 9s: kill nn1"`)
  const [, at, seconds, failure = ''] = match
  const [action = '', ...args] = failure.split(/\s+/)
  expectOneOf(line, action, Object.keys(ACTIONS))
  const expected: readonly (readonly string[])[] = ACTIONS[action]
  if (args.length !== expected.length) {
    const example = [action, ...expected.map((words, index) => words[index])].join(' ')
    throw new Error(`"${line}": ${action} takes ${expected.length} arguments, as in ${example}`)
  }
  for (const [index, words] of expected.entries()) expectOneOf(line, args[index] ?? '', words)
  const when = at === undefined ? 'failover' : Number(at)
  return { at: when, seconds: Number(seconds), action: action as Action, args }
}

function expectOneOf(line: string, word: string, words: readonly string[]): void {
  if (!words.includes(word)) throw new Error(`"${line}": ${word} is none of ${words.join(', ')}`)
}

/** Removes steps and halves their durations, for as long as the schedule `stillFails`. */
export async function shorten(
  schedule: Schedule,
  stillFails: (schedule: Schedule) => Promise<boolean>,
): Promise<Schedule> {
  const { setup, steps } = schedule
  const fewer = steps.length > 1 ? steps.map((_, index) => steps.toSpliced(index, 1)) : []
  const briefer = steps.flatMap((step, index) =>
    step.seconds > 5 ? [steps.with(index, { ...step, seconds: Math.ceil(step.seconds / 2) })] : [],
  )
  for (const candidate of [...fewer, ...briefer].map(each => ({ setup, steps: each }))) {
    if (await stillFails(candidate)) return shorten(candidate, stillFails)
  }
  return schedule
}
