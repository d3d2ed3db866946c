/** The options of the commands that read a server's stored data. */
import type { HistoryPoint } from '@baton/server'
import { InvalidArgumentError, Option } from 'commander'
import { parseTime } from '../command-line/moments.ts'

const ZXID = /^0x[\da-f]{1,13}$/i

/** `--at`: the zxid or the time up to which txns are applied. */
export function atOption(): Option {
  const description = 'use the state at this txn or time (UTC), if the txn logs still cover it'
  return new Option('--at <zxid or time>', description).argParser(parseHistoryPoint)
}

/** `--path`, whose trailing slashes are removed. */
export function pathOption(description = 'only this znode and its descendants'): Option {
  return new Option('--path <znode>', description).argParser(text => {
    if (!text.startsWith('/')) throw new InvalidArgumentError('The path must begin with /.')
    return text.replace(/(?<=.)\/+$/, '')
  })
}

export function parseZxid(text: string): number {
  if (ZXID.test(text)) return Number(text)
  throw new InvalidArgumentError('Expected a zxid such as 0x500000123.')
}

function parseHistoryPoint(text: string): HistoryPoint {
  if (ZXID.test(text)) return { zxid: Number(text) }
  const timeMs = parseTime(text)
  if (timeMs !== undefined) return { timeMs }
  throw new InvalidArgumentError(
    'Expected a zxid such as 0x500000123, or a UTC time such as "2026-12-21 14:05".',
  )
}
