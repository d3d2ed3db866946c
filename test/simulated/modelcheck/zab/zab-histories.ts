/*
 * Generates every combination of histories that three servers can have, with up to two epochs and
 * two txns per log, ignoring the order of the servers. A history is an accepted epoch, a current
 * epoch and a log. Only combinations that satisfy Zab's invariants are kept.
 */
import { epochOf, zxidOf } from '../../../../packages/server/src/core/tree/zxid.ts'
import { isPrefix, lastZxidOf, logInWords } from './entries.ts'
import type { ZabStart } from './zab-world.ts'

interface Member {
  readonly accepted: number
  readonly current: number
  /**
   * True if the server has never completed an epoch, and has not helped to start a new ensemble.
   * Such a server may have lost its disk.
   */
  readonly blank: boolean
  readonly log: readonly number[]
}

const [A1, A2, B1, B2] = [zxidOf(1, 1), zxidOf(1, 2), zxidOf(2, 1), zxidOf(2, 2)]
const LOGS = [[], [A1], [A1, A2], [B1], [A1, B1], [B1, B2]]
const EPOCHS = [0, 1, 2]
const QUORUM = 2

/**
 * Yields every possible combination of epochs and log for one server. A log never has a txn of an
 * epoch that the server has not accepted.
 */
function* members(): Generator<Member> {
  for (const accepted of EPOCHS) {
    for (const current of EPOCHS.slice(0, accepted + 1)) {
      for (const log of LOGS.filter(log => epochOf(lastZxidOf(log)) <= accepted)) {
        if (current === 0) yield { accepted, current, blank: true, log }
        if (accepted > 0) yield { accepted, current, blank: false, log }
      }
    }
  }
}

function isQuorum(all: readonly Member[], when: (member: Member) => boolean): boolean {
  return all.filter(when).length >= QUORUM
}

/**
 * True if these servers obey two rules of Zab. An epoch becomes a server's currentEpoch only after
 * a quorum has accepted it. A log has txns of an epoch only after a quorum has made it their
 * currentEpoch.
 */
function hasQuorums(all: readonly Member[]): boolean {
  const taken = Math.max(...all.map(({ current }) => current))
  const written = Math.max(...all.map(({ log }) => epochOf(lastZxidOf(log))))
  return (
    isQuorum(all, ({ accepted }) => accepted >= taken) &&
    isQuorum(all, ({ current }) => current >= written)
  )
}

function ofFirstEpoch({ log }: Member): readonly number[] {
  return log.filter(zxid => epochOf(zxid) === 1)
}

/**
 * True if the servers agree on what epoch 2 inherited from epoch 1. All servers that reached epoch
 * 2 must have the same txns of epoch 1. In addition, epoch 2 must have been accepted by a quorum in
 * which no server had further txns of epoch 1.
 */
function isOneHistory(all: readonly Member[]): boolean {
  const later = all.filter(({ current, log }) => current === 2 || epochOf(lastZxidOf(log)) === 2)
  const [first] = later.map(ofFirstEpoch)
  if (first === undefined) return true
  return (
    later.every(member => ofFirstEpoch(member).length === first.length) &&
    isQuorum(all, member => member.accepted === 2 && knowsNoMore(member, first))
  )
}

/**
 * True if the server `member` has at most as many txns of epoch 1 as `history` has. It is also true
 * if the server's currentEpoch is still 0, because the server's txns do not count then.
 */
function knowsNoMore(member: Member, history: readonly number[]): boolean {
  return member.current === 0 || ofFirstEpoch(member).length <= history.length
}

/**
 * Returns the longest sequence of txns that may have been committed among these servers. A quorum
 * must have those txns in its logs, and must have completed their epoch.
 */
function committedOf(all: readonly Member[]): readonly number[] {
  const mayBe = LOGS.filter(history =>
    isQuorum(
      all,
      ({ current, log }) => current >= epochOf(lastZxidOf(history)) && isPrefix(history, log),
    ),
  )
  return mayBe.reduce((longest, history) => (history.length > longest.length ? history : longest))
}

function inWords({ accepted, current, blank, log }: Member): string {
  return `${accepted}/${current}${blank ? ' blank' : ''} [${logInWords(log)}]`
}

export function allHistories(): readonly ZabStart[] {
  const each = [...members()]
  const found: ZabStart[] = []
  for (const [at, first] of each.entries()) {
    for (const [next, second] of each.slice(0, at + 1).entries()) {
      for (const third of each.slice(0, next + 1)) {
        const all = [first, second, third]
        if (!hasQuorums(all) || !isOneHistory(all)) continue
        const servers = all.map(member => ({ ...member, log: [...member.log] }))
        found.push({ name: all.map(inWords).join(', '), servers, committed: committedOf(all) })
      }
    }
  }
  return found
}
