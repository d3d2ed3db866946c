/**
 * Which learners are enough for a leader: a quorum of each list that counts (served-lists.ts). A
 * learner that has no epoch of its own while the leader has history may have lost its disk: what it
 * promises and says of its history does not count for a quorum, unless all voters are here and no
 * quorum ever added to the leader's history (see blank-vote.ts).
 *
 * A server that is in none of the lists may follow all the same, and counts for nothing. One that
 * became an observer counts where an older list has it as a voter. In the leader's own list it does
 * not: there it would acknowledge no proposal.
 *
 * With `reconfigEnabled` there is one exception. Until the leader serves, it counts an observer that
 * its own configuration lists as a voter, since that server may have missed its promotion. This is
 * safe: an observer saves the accepted epoch before ACKEPOCH, and the history before the ACK of
 * NEWLEADER, exactly as a follower does. ZooKeeper counts that ACK too (3.9
 * `Leader.waitForNewLeaderAck`). The observer then reconnects as a follower. Proposals are committed
 * only by the ACKs of followers.
 */
import { epochOf } from '../tree/zxid.ts'
import { currentList } from './leader-state.ts'
import type { LeaderOptions, LeaderState, LearnerState } from './leader-state.ts'
import type { QuorumVerifier } from '../membership/quorum-verifier.ts'
import { jointLists } from '../membership/served-lists.ts'

type Condition = (learner: LearnerState) => boolean

/** Whether a learner that says it is at `epoch` counts for a quorum. */
export function mayCount(
  { historyEpoch, committedZxid }: LeaderState,
  { isFounded }: LearnerState,
  epoch: number,
): boolean {
  return isFounded || epoch > 0 || !(historyEpoch > 0 || committedZxid > 0)
}

/** Of which the leader needs a quorum each: its own list is the last, and the only one once it serves. */
export function countedLists(
  options: LeaderOptions,
  state: LeaderState,
): readonly QuorumVerifier[] {
  const own = currentList(options, state)
  return state.phase === 'broadcast' ? [own] : jointLists(own, options.historyLists)
}

/** Whether what a server has logged may have been counted: else a newer history does not matter. */
export function mayHaveCommitted({ verifier, historyLists }: LeaderOptions, sid: number): boolean {
  const lists = historyLists.length === 0 ? [verifier] : historyLists
  return lists.some(list => list.weightOf(sid) > 0)
}

/** Whether those that fulfil `when` are a quorum, with the leader. */
export function isQuorum(options: LeaderOptions, state: LeaderState, when: Condition): boolean {
  return isEnoughForEach(options, state, when, (list, sids) => list.containsQuorum(sids))
}

/** Only of those that count, or of all voters of each list. `orPromised`: as the next leader would see it. */
export function isCountedQuorum(
  options: LeaderOptions,
  state: LeaderState,
  when: Condition,
  orPromised = false,
): boolean {
  const fits: Condition = learner => when(learner) && (orPromised || !learner.promised)
  if (isQuorum(options, state, l => fits(l) && (l.counts || l.promised))) return true
  if (epochOf(state.committedZxid) > 0) return false
  return isEnoughForEach(options, state, fits, ({ voters }, sids) =>
    [...voters].every(sid => sids.has(sid)),
  )
}

function isEnoughForEach(
  options: LeaderOptions,
  state: LeaderState,
  when: Condition,
  isEnough: (list: QuorumVerifier, sids: ReadonlySet<number>) => boolean,
): boolean {
  const own = currentList(options, state)
  const next = state.change?.list
  const lists = countedLists(options, state)
  const learners = [...state.learners.values()].filter(when)
  const sidsOf = (some: readonly LearnerState[]): ReadonlySet<number> =>
    new Set([options.sid, ...some.map(({ sid }) => sid)])
  const countsObservers = options.reconfigEnabled === true && state.phase !== 'broadcast'
  const followers = sidsOf(learners.filter(({ observer }) => countsObservers || !observer))
  const all = sidsOf(learners)
  // Without a quorum of the list that is proposed nothing is committed any more.
  return [...lists, ...(next === undefined ? [] : [next])].every(list =>
    isEnough(list, list === own || list === next ? followers : all),
  )
}
