/*
 * In the Zab model, a txn log is just a list of zxids. That is enough, because a zxid identifies
 * its txn: each epoch has only one leader (`onLeads` checks this), and that leader proposes each
 * zxid once.
 */
import { formatZxid } from '../../../../packages/server/src/core/tree/zxid.ts'

export function lastZxidOf(log: readonly number[]): number {
  return log.at(-1) ?? 0
}

export function upTo(log: readonly number[], zxid: number): number[] {
  return log.filter(logged => logged <= zxid)
}

export function isPrefix(shorter: readonly number[], longer: readonly number[]): boolean {
  return shorter.every((zxid, at) => longer[at] === zxid)
}

export function logInWords(log: readonly number[]): string {
  return log.map(formatZxid).join(', ')
}
