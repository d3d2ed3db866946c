/*
 * Checks Zab's invariants across all servers and roles (Zab paper, section 3). The names come from
 * ZooKeeper's TLA+ specification.
 *
 * - Leadership: at most one leader serves in each epoch.
 * - Agreement: a zxid has the same txn on every server that logs it.
 * - Total order: the committed history only grows at its end, and servers apply it without gaps.
 * - Completeness: a leader has every txn that was committed before.
 * - Primary integrity: a server logs no txn of an epoch that it has not accepted, and its accepted
 *   and current epochs never decrease.
 */

const EPOCH_UNIT = 0x1_0000_0000

export class ZabChecker {
  #violation
  #leaders = new Map()
  #contents = new Map()
  /** The zxids of the committed txns that at least one server has applied, in order. */
  #committed = []
  #delivered = new Set()
  #accepted = new Map()
  #current = new Map()
  /** The last zxid that each serving server has applied. */
  #applied = new Map()
  /**
   * The highest zxid that is known to be committed. A txn is known to be committed once a server
   * has applied it, or once it is part of the history with which a leader began its epoch.
   */
  committedUpTo = 0
  /** The highest zxid in the history with which any leader has begun its epoch. */
  #historyUpTo = 0

  constructor(violation) {
    this.#violation = violation
  }

  on(seen) {
    switch (seen.kind) {
      case 'roleBegan':
        this.#applied.delete(seen.sid)
        return this.#onHistory(seen)
      case 'epochAccepted':
        return this.#grows(this.#accepted, seen.sid, seen.epoch, 'accepted')
      case 'epochTaken':
        return this.#grows(this.#current, seen.sid, seen.epoch, 'current')
      case 'logged':
        return this.#onLogged(seen)
      case 'leaderServes':
        return this.#onLeaderServes(seen)
      case 'learnerServes':
        return this.#onLearnerServes(seen)
      case 'delivered':
        return this.#onDelivered(seen)
      default:
        return undefined
    }
  }

  /** Forgets a server's epochs, because it has lost its disk. */
  forget(sid) {
    this.#accepted.delete(sid)
    this.#current.delete(sid)
    this.#applied.delete(sid)
  }

  #onHistory({ sid, history }) {
    this.#grows(this.#accepted, sid, history.acceptedEpoch, 'accepted')
    this.#grows(this.#current, sid, history.currentEpoch, 'current')
    // Compare the log's epoch with acceptedEpoch, and not with currentEpoch. After an interrupted
    // synchronization, the log may correctly be ahead of currentEpoch.
    const epoch = epochOf(history.lastLoggedZxid)
    if (epoch <= history.acceptedEpoch) return
    const end = hex(history.lastLoggedZxid)
    const { acceptedEpoch } = history
    this.#violation(`server ${sid} has logged ${end}, and accepted only epoch ${acceptedEpoch}`)
  }

  #grows(epochs, sid, epoch, which) {
    const before = epochs.get(sid) ?? 0
    epochs.set(sid, epoch)
    if (epoch >= before) return
    this.#violation(`the ${which} epoch of server ${sid} went back from ${before} to ${epoch}`)
  }

  #onLogged({ sid, zxid, data }) {
    const known = this.#contents.get(zxid)
    this.#contents.set(zxid, known ?? data)
    if (known !== undefined && known !== data) {
      this.#violation(`server ${sid} logs another txn as ${hex(zxid)} than was logged before`)
    }
    const accepted = this.#accepted.get(sid) ?? 0
    if (epochOf(zxid) > accepted) {
      this.#violation(`server ${sid} logs ${hex(zxid)}, and accepted only epoch ${accepted}`)
    }
  }

  #onLeaderServes({ sid, epoch, upTo }) {
    const other = this.#leaders.get(epoch)
    this.#leaders.set(epoch, sid)
    if (other !== undefined) {
      this.#violation(`servers ${other} and ${sid} both lead epoch ${epoch}`)
    }
    if (upTo < this.committedUpTo) {
      const ends = `its history ends at ${hex(upTo)}, ${hex(this.committedUpTo)} is committed`
      this.#violation(`server ${sid} leads epoch ${epoch}, but ${ends}`)
    }
    this.committedUpTo = Math.max(this.committedUpTo, upTo)
    this.#historyUpTo = Math.max(this.#historyUpTo, upTo)
    this.#applied.set(sid, upTo)
  }

  #onLearnerServes({ sid, upTo }) {
    if (upTo > this.committedUpTo) {
      const text = `server ${sid} serves ${hex(upTo)}, but only`
      this.#violation(`${text} ${hex(this.committedUpTo)} is committed`)
    }
    this.#applied.set(sid, upTo)
  }

  #onDelivered({ sid, zxid }) {
    if (!this.#delivered.has(zxid)) this.#commit(sid, zxid)
    const before = this.#applied.get(sid)
    this.#applied.set(sid, zxid)
    if (before === undefined) {
      return this.#violation(`server ${sid} delivers ${hex(zxid)} before it serves`)
    }
    const previous = this.#committed[this.#placeOf(zxid) - 1] ?? 0
    if (before >= zxid || before < previous) {
      const text = `server ${sid} delivers ${hex(zxid)} after ${hex(before)}`
      this.#violation(`${text}, and the one before it is ${hex(previous)}`)
    }
  }

  /**
   * Records that a txn is applied for the first time on any server. This can happen out of zxid
   * order, because a deposed leader may still receive the last ACK for an old txn and commit it.
   * That is correct only if a later leader began its epoch with that txn in its history.
   */
  #commit(sid, zxid) {
    if (zxid <= this.committedUpTo && zxid > this.#historyUpTo) {
      const text = `server ${sid} delivers ${hex(zxid)}, which nobody else had`
      this.#violation(`${text}, behind ${hex(this.committedUpTo)}, which is committed`)
    }
    this.#committed.splice(this.#placeOf(zxid), 0, zxid)
    this.#delivered.add(zxid)
    this.committedUpTo = Math.max(this.committedUpTo, zxid)
  }

  /** Returns the number of committed zxids below `zxid`. */
  #placeOf(zxid) {
    let at = this.#committed.length
    while (at > 0 && (this.#committed[at - 1] ?? 0) >= zxid) at -= 1
    return at
  }
}

function epochOf(zxid) {
  return Math.floor(zxid / EPOCH_UNIT)
}

function hex(zxid) {
  return `0x${zxid.toString(16)}`
}
