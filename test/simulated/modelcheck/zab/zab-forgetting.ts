/*
 * Resets the fields that a leader's or follower's state machine will never read again. States that
 * differ only in those fields are then merged, which shrinks the search.
 * `zab-reductions.full.test.ts` checks that such states have the same successors.
 *
 * A leader reads a learner's reported history only until it starts to synchronize that learner. It
 * reads its own initial epochs only until its new epoch is established, and it never reads an ACK
 * below the committed zxid. A follower reads its initial epochs only until it has answered
 * LEADERINFO, and the end of the received history only until that history is synced. The leader's
 * previous epoch and the handling of repeated txns matter only for clients and for Java leaders,
 * which the model leaves out.
 *
 * A serving leader reads only its own quorum configuration. A server reads none of its stored
 * configurations except the last one, provided that it is a voter in the last one and its log
 * reaches the epoch of that configuration.
 */
import { epochOf } from '../../../../packages/server/src/core/tree/zxid.ts'
import { JAVA_LEADER } from '../../../../packages/server/src/core/zab/follower-state.ts'
import type { FollowerState } from '../../../../packages/server/src/core/zab/follower-state.ts'
import { LEARNER_PHASES } from '../../../../packages/server/src/core/zab/leader-state.ts'
import type { LeaderState } from '../../../../packages/server/src/core/zab/leader-state.ts'
import { lastZxidOf } from './entries.ts'
import type { ZabServer } from './zab-state.ts'

const BEFORE_ANSWER: ReadonlySet<string> = new Set([
  'connecting',
  'waitingForEpoch',
  'savingAccepted',
])
const AFTER_LOGGING: ReadonlySet<string> = new Set(['savingCurrent', 'ready', 'serving'])

/**
 * Resets, in place, the fields of `server` that the server will never read again. `votesIn` returns
 * true if the server is a voter in the quorum configuration with the given number.
 */
export function forget(server: ZabServer, votesIn: (list: number) => boolean): void {
  if (server.role === 'leading') {
    const core = server.core as LeaderState
    forgetAsLeader(core)
    if (core.phase === 'broadcast') server.historyMemberships = []
  }
  if (server.role === 'following') forgetAsFollower(server.core as FollowerState)
  const { served, log } = server
  const last = served.lists.slice(-1)
  const isEstablished = served.lists.length > 1 && epochOf(lastZxidOf(log)) >= served.epoch
  if (isEstablished && last.every(votesIn)) server.served = { ...served, lists: last }
}

function forgetAsLeader(core: LeaderState): void {
  const leads = core.phase === 'synchronization' || core.phase === 'broadcast'
  for (const learner of core.learners.values()) {
    if (LEARNER_PHASES[learner.phase].history !== 'own') {
      Object.assign(learner, { lastZxid: 0, joinedZxid: 0, isFounded: false })
      learner.ackedZxid = Math.max(learner.ackedZxid, core.committedZxid)
    }
    if (leads) Object.assign(learner, { counts: true, promised: false })
  }
  if (leads) core.acceptedEpoch = 0
}

function forgetAsFollower(core: FollowerState): void {
  if (!BEFORE_ANSWER.has(core.phase)) Object.assign(core, { acceptedEpoch: 0, currentEpoch: 0 })
  if (AFTER_LOGGING.has(core.phase)) core.newLeaderZxid = 0
  Object.assign(core, { leaderHistoryEpoch: JAVA_LEADER, repeatedZxid: 0 })
}
