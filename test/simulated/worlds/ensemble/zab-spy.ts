/*
 * Observes the inputs and effects of every server's leader and follower state machines as they
 * happen. It patches their prototypes, so the product needs no test hooks.
 */
import { Follower } from '../../../../packages/server/src/core/zab/follower.ts'
import { Leader } from '../../../../packages/server/src/core/zab/leader.ts'

let listener
let installed = false
const sids = new WeakMap()

/**
 * Sets the listener for the steps of the Zab state machines. There can be only one listener at a
 * time. Returns a function that removes it.
 */
export function spyOnZab(run) {
  install()
  listener = run
  return () => {
    if (listener === run) listener = undefined
  }
}

function install() {
  if (installed) return
  installed = true
  spyOnLeader()
  spyOnFollower()
}

function spyOnLeader() {
  const { begin } = Leader
  Leader.begin = (options, history, now) => {
    const core = begin.call(Leader, options, history, now)
    sids.set(core, options.sid)
    listener?.({ kind: 'roleBegan', sid: options.sid, role: 'leader', history })
    return core
  }
  const { step } = Leader.prototype
  Leader.prototype.step = function (input, now) {
    const sid = sids.get(this) ?? 0
    const { lastLoggedZxid } = this.state
    tellInput(sid, input)
    const effects = step.call(this, input, now)
    for (const effect of effects) {
      if (effect.kind === 'serve') {
        listener?.({ kind: 'leaderServes', sid, epoch: effect.epoch, upTo: lastLoggedZxid })
      } else if (effect.kind === 'deliver') {
        listener?.({ kind: 'delivered', sid, zxid: effect.zxid })
      }
    }
    return effects
  }
}

function tellInput(sid, input) {
  if (input.kind === 'propose') {
    const data = Buffer.from(input.data).toString('base64')
    listener?.({ kind: 'logged', sid, zxid: input.zxid, data })
  }
  if (input.kind !== 'epochSaved') return
  const kind = input.which === 'accepted' ? 'epochAccepted' : 'epochTaken'
  listener?.({ kind, sid, epoch: input.epoch })
}

function spyOnFollower() {
  const { begin } = Follower
  Follower.begin = (options, history, now) => {
    const core = begin.call(Follower, options, history, now)
    sids.set(core, options.sid)
    listener?.({ kind: 'roleBegan', sid: options.sid, role: 'learner', history })
    return core
  }
  const { step } = Follower.prototype
  Follower.prototype.step = function (input, now) {
    const sid = sids.get(this) ?? 0
    if (input.kind === 'epochSaved') {
      const kind = input.which === 'accepted' ? 'epochAccepted' : 'epochTaken'
      listener?.({ kind, sid, epoch: input.epoch })
    } else if (input.kind === 'snapshotInstalled') {
      listener?.({ kind: 'snapshotTaken', sid, zxid: input.zxid })
    } else if (input.kind === 'logTruncated') {
      listener?.({ kind: 'truncated', sid, zxid: input.zxid })
    }
    const effects = step.call(this, input, now)
    for (const effect of effects) tellEffect(sid, effect)
    return effects
  }
}

function tellEffect(sid, effect) {
  switch (effect.kind) {
    case 'append': {
      const data = effect.data.toString('base64')
      return listener?.({ kind: 'logged', sid, zxid: effect.zxid, data })
    }
    case 'serve':
      return listener?.({ kind: 'learnerServes', sid, upTo: effect.committedZxid })
    case 'deliver':
      return listener?.({ kind: 'delivered', sid, zxid: effect.zxid })
    default:
      return undefined
  }
}
