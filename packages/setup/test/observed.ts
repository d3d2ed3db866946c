/** Builds the facts of a nameservice from a short description of each daemon. */
import type { StopFacts } from '@baton/diagnosis/spare'

const answered = value => ({ kind: 'answered', value })
const silent = why => ({ kind: 'silent', cause: 'other', why })
const DENIED = { kind: 'withheld', cause: 'denied', why: 'access denied' }

/** `isBaton` is undefined for a daemon that hides its software. */
function softwareOf({ isBaton }) {
  if (isBaton === undefined) return { implementation: null }
  return { implementation: isBaton ? 'baton' : 'java' }
}

/** A member with a `fault` is silent, unless it `isRefusing`. */
function answerOf({ fault, isRefusing }, value) {
  if (isRefusing) return DENIED
  return fault === undefined ? answered(value) : silent(fault)
}

function serverOf(member) {
  const { address, isHere, isVoter } = member
  const answer = answerOf(member, { mode: isVoter ? 'follower' : 'observer' })
  return { address, isHere, software: softwareOf(member), answer }
}

function seatOf(member) {
  const { address, isHere, lastTxid, isJoining, isBaton, fault } = member
  const software = softwareOf(member)
  const metrics = answerOf(member, { software, journals: [{ id: 'a', batchCount: 1 }] })
  const isHidden = isBaton === undefined && fault === undefined
  const told = isHidden ? DENIED : answerOf(member, { lastTxid })
  const answer = isJoining ? answered({ lastTxid, faults: ['restarted'] }) : told
  return {
    address,
    isHere,
    metrics,
    called: { software, answer },
    channel: { writtenTxid: lastTxid },
  }
}

/** A NameNode without a `state` is silent, and one with a `fault` is not ready. */
function nameNodeOf({ state, fault, isInSafeMode, controller, ...rest }) {
  return {
    ...{ ...rest, health: answered(''), lastTxid: answered(1) },
    status: state ? answered({ state, readyToBecomeActive: !fault }) : silent(fault),
    safeMode: answered(isInSafeMode ? 'Safe mode is ON' : ''),
    controller: controller && {
      software: softwareOf(controller),
      answer: answerOf(controller, null),
      takeover: { isPossible: true, obstacles: [] },
    },
  }
}

export function observed({ name = '', nameNodes = [], journalnode, server = [] }): StopFacts {
  const holder = nameNodes.find(({ controller }) => controller?.holdsLock)
  return {
    nameservice: name,
    nameNodes: nameNodes.map(nameNodeOf),
    election: answered({ lock: holder && { namenodeId: holder.id } }),
    coordinationServers: server.map(serverOf),
    journal: journalnode && { id: 'a', seats: journalnode.map(seatOf) },
  }
}
