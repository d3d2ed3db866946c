/*
 * Observes every step of the election and Zab state machines of all servers, before the step's
 * effects are carried out. It patches their prototypes, so the product needs no test hooks. A
 * scenario can also change two rules: it can let servers with an empty disk vote, and it can start
 * the zxid counter above 0.
 */
import { FastLeaderElection } from '../../../../packages/server/src/core/election/fast-leader-election.ts'
import { Follower } from '../../../../packages/server/src/core/zab/follower.ts'
import { Leader } from '../../../../packages/server/src/core/zab/leader.ts'
import { sameVote } from '../../../../packages/server/src/core/election/vote.ts'
import { epochOf, zxidOf } from '../../../../packages/server/src/core/tree/zxid.ts'
import { ZooKeeperServer } from '../../../../packages/server/src/serving/zookeeper-server.ts'
import { PacketType } from '@baton/jute'

let listener
let installed = false
const leaderSids = new WeakMap()
const followerSids = new WeakMap()

/**
 * Sets the listener for the steps of the election and Zab state machines. There can be only one
 * listener at a time. Returns a function that removes it.
 */
export function spyOnCores(next) {
  if (!installed) {
    installed = true
    spyOnElection()
    spyOnLeader()
    spyOnFollower()
    spyOnCounter()
  }
  listener = next
  return () => {
    if (listener === next) listener = undefined
  }
}

function spyOnElection() {
  const { step } = FastLeaderElection.prototype
  FastLeaderElection.prototype.step = function (given, now) {
    const trusts = listener?.rules.emptyDisksVote === true && given.kind === 'lookForLeader'
    const input = trusts ? { ...given, blank: false } : given
    const { abstaining } = this.state
    const before = new Map(this.state.ballots)
    const effects = step.call(this, input, now)
    if (input.kind === 'notification') before.set(input.from, input.message)
    const sid = this.state.own.leader
    const { proposal } = this.state
    const supporters = [...before].filter(([, ballot]) => sameVote(ballot, proposal))
    const sids = new Set([sid, ...supporters.map(([from]) => from)])
    listener?.onElection({
      sid,
      input,
      effects,
      supporters: [...sids].sort((a, b) => a - b),
      beganToAbstain: this.state.abstaining && !abstaining && this.state.mayLead,
    })
    return effects
  }
}

function spyOnLeader() {
  const { begin } = Leader
  Leader.begin = (options, history, now) => {
    const core = begin.call(Leader, options, history, now)
    leaderSids.set(core, options.sid)
    return core
  }
  const { step } = Leader.prototype
  Leader.prototype.step = function (input, now) {
    const effects = step.call(this, input, now)
    const counter = listener?.rules.counterFrom ?? 0
    if (counter > 0 && effects.some(({ kind }) => kind === 'serve')) {
      this.state.lastLoggedZxid = zxidOf(this.state.newEpoch, counter)
    }
    listener?.onLeader({ sid: leaderSids.get(this) ?? 0, core: this, input, effects })
    return effects
  }
}

function spyOnFollower() {
  const { begin } = Follower
  Follower.begin = (options, history, now) => {
    const isFounded = options.isFounded || listener?.rules.emptyDisksVote === true
    const core = begin.call(Follower, { ...options, isFounded }, history, now)
    followerSids.set(core, options.sid)
    return core
  }
  const { step } = Follower.prototype
  Follower.prototype.step = function (input, now) {
    leapToCounter(this, input)
    const effects = step.call(this, input, now)
    listener?.onFollower({ sid: followerSids.get(this) ?? 0, core: this, input, effects })
    return effects
  }
}

/**
 * A scenario may start the zxid counter of an epoch above 0. A follower would refuse the first such
 * proposal as a gap, so this function adjusts the follower's state to accept it.
 */
function leapToCounter({ state }, input) {
  const counter = listener?.rules.counterFrom ?? 0
  if (counter === 0 || input.kind !== 'packet') return
  const { type, zxid } = input.packet
  if (type !== PacketType.proposal && type !== PacketType.inform) return
  if (zxid !== zxidOf(epochOf(zxid), counter + 1)) return
  if (epochOf(state.lastLoggedZxid) < epochOf(zxid)) state.lastLoggedZxid = zxid - 1
}

function spyOnCounter() {
  const { makeProposer } = ZooKeeperServer.prototype
  ZooKeeperServer.prototype.makeProposer = function (zxid, role) {
    return makeProposer.call(this, zxid + (listener?.rules.counterFrom ?? 0), role)
  }
}
