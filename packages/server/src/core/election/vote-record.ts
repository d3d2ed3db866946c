/** Remembers the votes that a server has sent and received, only to explain the result in its log. */
import { formatZxid } from '../tree/zxid.ts'
import type { ElectionState } from './election-state.ts'
import { isLaterVote } from './vote.ts'
import type { Ballot, Vote } from './vote.ts'

export type Explanation = Readonly<Record<'votes' | 'candidates' | 'reason', string>>

interface Entry {
  readonly ballot: Ballot
  readonly atMs: number
}

export class VoteRecord {
  readonly #byVoter = new Map<number, Entry>()
  readonly #byCandidate = new Map<number, Entry>()

  /** The caller passes only ballots from and for voters, which bounds the record. */
  add(voter: number, ballot: Ballot, atMs: number): void {
    this.#byVoter.set(voter, { ballot, atMs })
    if (ballot.state === 'looking') this.#byCandidate.set(ballot.leader, { ballot, atMs })
  }

  /** Explains the election that has just ended, from the ballots since `sinceMs`, and forgets them. */
  close(
    {
      proposal: winner,
      round,
      own,
      mayLead,
    }: Pick<ElectionState, 'proposal' | 'round' | 'own' | 'mayLead'>,
    sinceMs: number,
  ): Explanation {
    const counts = ([, { ballot, atMs }]: [number, Entry]): boolean =>
      atMs >= sinceMs &&
      (ballot.state === 'looking'
        ? ballot.electionEpoch === round && ballot.zxid >= 0
        : ballot.leader === winner.leader)
    const votes = [...this.#byVoter].filter(counts).sort(([a], [b]) => a - b)
    const candidates = new Map<number, Vote>(
      [...this.#byCandidate].filter(counts).map(([sid, { ballot }]) => [sid, ballot]),
    )
    if (mayLead && own.zxid >= 0) candidates.set(own.leader, own)
    const ranked = [...candidates.values()].sort((a, b) => (isLaterVote(a, b) ? -1 : 1))
    this.#byVoter.clear()
    this.#byCandidate.clear()
    return {
      votes: votes.map(([voter, { ballot }]) => `${voter} for ${ballot.leader}`).join(', '),
      candidates: ranked.map(describeCandidate).join(', '),
      reason: `server ${winner.leader} ${explainWin(candidates.get(winner.leader), ranked)}`,
    }
  }
}

function describeCandidate({ leader, peerEpoch, zxid }: Vote): string {
  return `${leader} (currentEpoch ${peerEpoch}, zxid ${formatZxid(zxid)})`
}

/** Compares the winner with its best rival, in the order of `isLaterVote`. */
function explainWin(winner: Vote | undefined, ranked: readonly Vote[]): string {
  if (winner === undefined) return 'was already the leader'
  const rival = ranked.find(one => one !== winner)
  if (rival === undefined) return 'has a quorum, and no voter has proposed a better candidate'
  const other = `server ${rival.leader}`
  if (isLaterVote(rival, winner))
    return `has a quorum, and ${other} was late, is gone or may not lead`
  if (winner.peerEpoch > rival.peerEpoch) return `has a later currentEpoch than ${other}`
  if (winner.zxid > rival.zxid) return `has a later zxid than ${other}`
  return `has the same currentEpoch and zxid as ${other}, and the higher id`
}
