/** Parses the options that precede a zkcli command, such as `-server`. */
import { UnusableArgument } from '@baton/runtime/command-errors'
import { parseDuration } from '../shared/command-line/moments.ts'
import type { SessionOptions } from '../shared/zookeeper/session.ts'
import { parseNumber } from './arguments.ts'
import { isOption } from '../shared/command-line/option-value.ts'

const SESSION_TIMEOUT_MS = 30_000

/** The options that may precede a zkcli command. An entry is true if the option takes a value. */
const FRONT: ReadonlyMap<string, boolean> = new Map([
  ['server', true],
  ['timeout', true],
  ['client-configuration', true],
  ['r', false],
  ['waitforconnection', false],
])

export const FRONT_FLAGS: readonly string[] = [...FRONT.keys()].map(name => `-${name}`)

export const FRONT_USAGE =
  '-server host:port[,host:port...][/chroot], -timeout ms, -r, -client-configuration file and' +
  ' -waitforconnection'

export function isFrontOption(arg: string): boolean {
  return arg.startsWith('-') && FRONT.has(arg.replace(/^--?/, ''))
}

export interface Front extends Omit<SessionOptions, 'server'> {
  readonly server: string | undefined
  /** The command and its arguments. */
  readonly argv: readonly string[]
  /** The value of `-client-configuration`. */
  readonly propertiesFile: string | undefined
}

/** Splits the arguments into connection options and the command. Throws `UnusableArgument`. */
export function readFront(argv: readonly string[]): Front {
  const values = new Map<string, string>()
  let at = 0
  for (; argv[at]?.startsWith('-') === true; at++) {
    const arg = argv[at] ?? ''
    const hasValue = FRONT.get(arg.replace(/^--?/, ''))
    if (hasValue === undefined)
      throw new UnusableArgument(
        `${arg}: unknown option; the options before a command are ${FRONT_USAGE}`,
      )
    if (hasValue) at++
    const value = hasValue ? argv[at] : ''
    if (value === undefined || isOption(value)) throw new UnusableArgument(`${arg} needs a value`)
    values.set(arg.replace(/^--?/, ''), value)
  }
  const timeout = values.get('timeout')
  return {
    server: values.get('server'),
    sessionTimeoutMs:
      timeout === undefined
        ? SESSION_TIMEOUT_MS
        : parseDuration(timeout) || parseNumber(timeout, '-timeout', 1),
    readOnly: values.has('r'),
    propertiesFile: values.get('client-configuration'),
    argv: argv.slice(at),
  }
}
