import { zxidOf } from '../../src/core/tree/zxid.ts'
import { Leader } from '../../src/core/zab/leader.ts'
import { ack, ackEpoch, ensemble, hello, TXN, words } from './packets.ts'

/** The end of the leader's history. Its new epoch is 5. */
export const LAST = zxidOf(4, 7)

/** Server 1 as the leader of the voters 1 to 3 and the observers 4 and 5. Inputs return `words`. */
export class DrivenLeader {
  now = 0
  /** The effects of the last input. */
  effects = []
  readonly core: Leader

  constructor({ verifier = ensemble(3, 2), acceptedEpoch = 4, ...more } = {}) {
    const limits = { tickMs: 100, initLimitMs: 1000, syncLimitMs: 500 }
    const options = { sid: 1, verifier, historyMemberships: [verifier], ...limits, ...more }
    const history = { acceptedEpoch, currentEpoch: 4, lastLoggedZxid: LAST }
    this.core = Leader.begin(options, history, 0)
  }

  give(input) {
    this.effects = [...this.core.step(input, this.now)]
    return words(this.effects)
  }

  from(learner, packet) {
    return this.give({ kind: 'packet', learner, packet })
  }

  connect(learner, first = hello(learner, 4)) {
    return [...this.give({ kind: 'connected', learner }), ...this.from(learner, first)]
  }

  /** Takes a new leader to this phase, with server 2 as its follower. */
  until(phase) {
    const steps = [
      () => this.connect(2),
      () => this.give({ kind: 'epochSaved', which: 'accepted', epoch: 5 }),
      () => this.from(2, ackEpoch(4, LAST)),
      () => this.give({ kind: 'membershipsSaved' }),
      () => this.give({ kind: 'epochSaved', which: 'current', epoch: 5 }),
      () => this.ack(2, 0),
    ]
    while (this.core.state.phase !== phase) steps.shift()()
    return this
  }

  join(sid, isObserver = false) {
    this.connect(sid, hello(sid, 4, isObserver))
    this.from(sid, ackEpoch(4, LAST))
    this.ack(sid, 0)
    return this
  }

  propose(counter, list) {
    return this.give({ kind: 'propose', zxid: zxidOf(5, counter), data: TXN, list })
  }

  /** Server `sid`, which may be the leader, has logged the txns up to this one of epoch 5. */
  ack(sid, counter) {
    const zxid = zxidOf(5, counter)
    return sid === 1 ? this.give({ kind: 'logSynced', zxid }) : this.from(sid, ack(zxid))
  }
}
