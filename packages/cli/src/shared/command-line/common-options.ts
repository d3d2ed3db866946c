/** Options that many commands have. */
import { Option } from 'commander'
import { UsageError } from '@baton/runtime/command-errors'
import { parseDuration } from './moments.ts'

const COUNT = /^[1-9]\d{0,8}$/

/** `-ns`, as Hadoop spells it. Like every long option, it works with one dash or two. */
export function nameserviceOption(description = 'the nameservice, if there are several'): Option {
  return new Option('--ns <nameserviceId>', description).argParser((name, earlier?: string) => {
    if (earlier === undefined || earlier === name) return name
    throw new UsageError(`-ns names both ${earlier} and ${name}: run the command once for each`)
  })
}

export function jsonOption(description = 'print the result as JSON'): Option {
  return new Option('--json', description)
}

/** Returns a parser for a whole number of at least 1. `what` names the number in the error. */
export function countParser(what: string): (text: string) => number {
  return text => {
    if (COUNT.test(text)) return Number(text)
    throw new UsageError(`${what} is "${text}": expected a whole number of at least 1`)
  }
}

/** Returns a parser that turns `90s`, `5m` or a number of seconds into seconds. */
export function secondsParser(option: string): (text: string) => number {
  return text => {
    const seconds = COUNT.test(text) ? Number(text) : (parseDuration(text) ?? 0) / 1_000
    if (seconds > 0) return seconds
    throw new UsageError(
      `${option} is "${text}": expected 90s, 5m, or a number of seconds of at least 1`,
    )
  }
}
