/*
 * Partial-order reduction (a weak stubborn set; A. Valmari). In some states it is enough to explore
 * the steps and faults of one server, and to postpone those of the others.
 *
 * Let p be a follower that has a packet to read, or a server that is closing its link while at most
 * an epoch is being saved. Let T be all enabled steps and faults of p. Let k be the step that reads
 * the packet or finishes the closing. Claim: if a path w from this state reaches a violation or a
 * state at rest, then so does a path that starts with a step of T.
 *
 * 1. No step of another server enables a step of p outside T. Links are queues, so p's next packet
 * stays the same, and only p changes its disk and its role.
 *
 * 2. If steps b of other servers are followed by a step t of T, then t followed by b reaches the
 * same state:
 * - New packets are appended behind those that are read. Packets to a closed link are dropped, and
 *   so are packets to a server that leaves its role, so the order of sending and leaving does not
 *   matter. The counters of faults and txns are sums.
 * - If t makes p look for a leader, that disables nothing for the others. An election only needs a
 *   minimum number of voters. No leader gives up because p is looking: a leader without a quorum
 *   gives up anyway, and one with a quorum gives up only if nothing is pending. No server abstains
 *   because p has data, since no other server is blank.
 * - An election that counted as a fault may become free, and a path with fewer faults can do more.
 * - If p's leader notices a broken link first, the same packets are lost before t as after it. If p
 *   then loses its incoming packets too, the result equals that of p noticing first.
 *
 * 3. k stays enabled as long as no step of T is taken.
 *
 * 4. k is invisible: it commits nothing, starts no epoch, violates no invariant, and changes no
 * log. `check` sees the same values afterwards, except for an accepted epoch, which only grows.
 * What a server serves or delivers is compared with the committed history, which also only grows.
 *
 * So if w contains a step of T, the first such step can be moved to the front, and the rest of w is
 * shorter. Otherwise k can be put before w. This cannot repeat forever: reading shortens the queue
 * from the leader, which only a leader can extend, and closing finishes the save of an epoch. A
 * state at rest has no such p, so a path to it contains a step of T.
 *
 * T includes every kind of crash of p, its timeout and the loss of its link, so these are still
 * explored before and after each of its steps. A log sync or a replaced history is never k, because
 * `check` reads the logs.
 */
import { hasLeft } from '../engine/model.ts'
import type { Row } from '../engine/model.ts'
import { INPUTS } from './zab-state.ts'
import type { Facts } from './zab-tables.ts'
import type { ZabWorld } from './zab-world.ts'

/**
 * True if the partial-order reduction applies: in this state it is enough to explore the steps and
 * faults of server `sid`. `out` then holds the state after `sid` has read its next packet or
 * finished closing its link.
 */
export function isReducible(world: ZabWorld, row: Row, sid: number, out: Row): boolean {
  const facts = world.facts(row, sid)
  if (!mayGoFirst(world, row, sid, facts) || world.options.wipesMax > 0) return false
  if (world.sids.some(other => other !== sid && world.facts(row, other).blank)) return false
  out.set(row)
  try {
    if (facts.role === 'closing') world.tell(out, sid, INPUTS.settle)
    else world.take(out, world.downAt(sid), sid)
  } catch {
    // This step violates an invariant. Skip the reduction, so that the full search finds and
    // reports the violation.
    return false
  }
  // Do not apply the reduction if the step changed this server's quorum configuration. Other
  // servers may adopt the new configuration, so the order of this step and theirs matters.
  if (world.facts(out, sid).lists.own !== facts.lists.own) return false
  return out[world.committedAt] === row[world.committedAt]
}

function mayGoFirst(world: ZabWorld, row: Row, sid: number, facts: Facts): boolean {
  if (facts.role === 'following') return !facts.isReplacing && row[world.downAt(sid)] !== 0
  return facts.role === 'closing' && facts.unsyncedCount === 0 && !facts.isReplacing
}

/**
 * True if server `sid` has only one possible step: reading its next packet or finishing the close
 * of its link. Call it only if `isReducible` is true for that server.
 */
export function isAlone(world: ZabWorld, row: Row, sid: number): boolean {
  const { bounds } = world.options
  if (hasLeft(row, bounds, 'crashes')) return false
  const { role, unsyncedCount, isSaving } = world.facts(row, sid)
  if (role === 'closing') return true
  if (unsyncedCount > 0 || isSaving) return false
  if (hasLeft(row, bounds, 'timeouts') || hasLeft(row, bounds, 'lost')) return false
  const { sequences, broken } = world.tables
  return sequences.lastOf(row[world.downAt(sid)] ?? 0) !== broken
}

/**
 * Looks for a learner whose next packet has no effect on the leader `sid`, now or later. Returns
 * the id of that learner, or 0 if there is none.
 *
 * Such a packet is an ACK of NEWLEADER from a learner that is up to date, or an ACK of a txn that
 * is already committed or acknowledged. No other step can make the packet matter again: the
 * committed history only grows, and the leader's record of a learner changes only through that
 * learner's packets. The search can therefore deliver the packet at once, without trying other
 * orders.
 */
export function idleLearnerOf(world: ZabWorld, row: Row, sid: number): number {
  const { phase, learners } = world.facts(row, sid)
  if (phase !== 'broadcast') return 0
  const { sequences, tables } = { sequences: world.tables.sequences, tables: world.tables }
  for (const from of learners) {
    const first = sequences.firstOf(row[world.upAt(from)] ?? 0)
    if (first === undefined || !tables.isAck(first)) continue
    const { next, out, closed, events, problem } = tables.work(
      row[sid - 1] ?? 0,
      tables.delivery(first, from * (world.count + 1) + sid),
    )
    const isNothing = out.length === 0 && closed.length === 0 && events.length === 0
    if (isNothing && problem === undefined && next === row[sid - 1]) return from
  }
  return 0
}
