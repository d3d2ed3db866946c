/*
 * The invariants of an election:
 * - A leader's history is at least as new as that of every server that elected it.
 * - Two leaders never both have a quorum in the same round.
 * - A server that may have lost its disk does not elect a server with data, unless it has heard
 *   from all voters (see blank-vote.ts; all zxids in this model are in epoch 0).
 */
import type { Row } from '../engine/model.ts'
import type { ElectionModel } from './election-model.ts'
import { isNewer } from './election-words.ts'

export function checkElection(model: ElectionModel, row: Row): string | undefined {
  for (const sid of model.sids) {
    const leader = model.server(row, sid)
    if (leader.role !== 'leading') continue
    const problem = checkTally(model, row, sid) ?? checkRivals(model, row, sid)
    if (problem !== undefined) return problem
  }
  return undefined
}

function checkTally(model: ElectionModel, row: Row, sid: number): string | undefined {
  const { tally, electors, disk, round, joined, vote } = model.server(row, sid)
  if (2 * tally.length <= model.sids.length) {
    return `server ${sid} leads, elected by ${tally.join(' and ')} only`
  }
  if (joined) return undefined
  for (const other of electors) {
    const elector = model.server(row, other)
    const knows = (vote?.zxid ?? 0) > 0 || (vote?.peerEpoch ?? 0) > 0
    const electsStill = elector.role === 'following' && elector.vote?.leader === sid
    if (!electsStill || elector.round !== round || elector.joined) continue
    const heardAll = elector.core?.heard.size === model.sids.length - 1
    if (knows && elector.disk.blank && !heardAll)
      return `server ${other}, which is blank, elected ${sid}`
    if (isNewer(elector.disk, disk)) return `server ${other} elected ${sid}, and knows more than it`
  }
  return undefined
}

function checkRivals(model: ElectionModel, row: Row, sid: number): string | undefined {
  const { round, vote } = model.server(row, sid)
  const mine = backers(model, row, sid, round)
  if (2 * mine.length <= model.sids.length) return undefined
  const rival = model.sids.find(other => {
    const { role, round: theirs } = model.server(row, other)
    if (other === sid || role !== 'leading' || theirs !== round) return false
    return 2 * backers(model, row, other, round).length > model.sids.length
  })
  if (rival === undefined) return undefined
  return `servers ${sid} (${vote?.peerEpoch}) and ${rival} both lead a quorum in round ${round}`
}

function backers(model: ElectionModel, row: Row, sid: number, round: number): readonly number[] {
  const followers = model.followers(row, sid)
  return [sid, ...followers.filter(other => model.server(row, other).round === round)]
}
