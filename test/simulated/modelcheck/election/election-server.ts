/*
 * One server of the election model: the real FastLeaderElection, the end of its history on disk,
 * and its role. The rest of Zab is left out.
 *
 * There is no clock. Every step happens at time 0, and a timer is only set or not set. The model
 * may fire it at any moment, so it covers every real timing and a few impossible ones.
 */
import { initialElectionState } from '../../../../packages/server/src/core/election/election-state.ts'
import type {
  ElectionEffect,
  ElectionInput,
  ElectionOptions,
  ElectionState,
} from '../../../../packages/server/src/core/election/election-state.ts'
import { FastLeaderElection } from '../../../../packages/server/src/core/election/fast-leader-election.ts'
import { majority } from '../../../../packages/server/src/core/membership/quorum-verifier.ts'
import { sameVote } from '../../../../packages/server/src/core/election/vote.ts'
import type { Notification, Vote } from '../../../../packages/server/src/core/election/vote.ts'

export interface Disk {
  zxid: number
  peerEpoch: number
  /**
   * True if the server's disk is empty and lacks the file `initialize`, which would mark it as a
   * new server. Such a server may have lost its data.
   */
  blank: boolean
}

export interface ElectionServer {
  disk: Disk
  /** The state of the server's leader election, or null while its process is down. */
  core: ElectionState | null
  role: 'looking' | 'leading' | 'following'
  /** The vote that won this server's last election. */
  vote: Vote | null
  round: number
  /** True if this server is in sync with its leader, or leads a synchronized quorum. */
  joined: boolean
  /**
   * On a leader, `tally` has the ids of the servers whose votes elected it. `electors` has those of
   * them that were in the state LOOKING when they voted.
   */
  tally: number[]
  electors: number[]
}

export type LocalInput =
  | Exclude<ElectionInput, { readonly kind: 'lookForLeader' | 'tick' | 'settled' }>
  | { readonly kind: 'lookForLeader' }
  /**
   * The server follows the successor that the previous leader named, without an election. Apache
   * ZooKeeper does this after a `reconfig`.
   */
  | { readonly kind: 'appointed'; readonly leader: number }
  | { readonly kind: 'crash' }
  | { readonly kind: 'wipe' }
  | { readonly kind: 'decideDue' }
  | { readonly kind: 'notifyDue' }
  /** The server has received its leader's epoch and history. */
  | { readonly kind: 'joined'; readonly zxid: number; readonly peerEpoch: number }

export interface Letter {
  readonly to: number
  readonly message: Notification
}

export interface LocalStep {
  readonly next: ElectionServer
  readonly letters: readonly Letter[]
}

const SET = 1_000_000
const DUE = 0
const INTERVAL_MS = 200
const NO_EPOCH = -1

export function optionsOf(sid: number, serverCount: number): ElectionOptions {
  const servers = Array.from({ length: serverCount }, (_, at) => {
    const address = (port: number): { host: string; port: number } => ({ host: `s${at + 1}`, port })
    return {
      sid: at + 1,
      quorumAddress: address(2888),
      electionAddress: address(3888),
      clientAddress: undefined,
      observer: false,
    }
  })
  return {
    sid,
    observer: false,
    verifier: majority(servers, 0),
    configText: '',
    finalizeWaitMs: INTERVAL_MS,
    minNotificationIntervalMs: INTERVAL_MS,
    maxNotificationIntervalMs: INTERVAL_MS,
  }
}

export function stoppedServer(disk: Disk): ElectionServer {
  return {
    disk,
    core: null,
    role: 'looking',
    vote: null,
    round: 0,
    joined: false,
    tally: [],
    electors: [],
  }
}

/** Applies an input to `server`, in place. */
export function stepServer(
  options: ElectionOptions,
  server: ElectionServer,
  input: LocalInput,
): LocalStep {
  if (input.kind === 'crash' || input.kind === 'wipe') {
    const disk = input.kind === 'wipe' ? { zxid: 0, peerEpoch: 0, blank: true } : server.disk
    return { next: stoppedServer(disk), letters: [] }
  }
  const core = new FastLeaderElection(options, server.core ?? initialElectionState())
  const tally = tallyBefore(options, core.state, input)
  const letters: Letter[] = []
  for (const effect of core.step(inputOf(options, server, core.state, input), 0)) {
    if (effect.kind === 'notify') letters.push({ to: effect.to, message: effect.message })
    else onElected(server, core.state, effect, tally)
  }
  server.core = timeless(core.state)
  return { next: server, letters }
}

/**
 * Translates an input of the model into an input for the real election state machine. It also
 * updates the fields of `server` that exist only in the model.
 */
function inputOf(
  options: ElectionOptions,
  server: ElectionServer,
  core: ElectionState,
  input: Exclude<LocalInput, { readonly kind: 'crash' | 'wipe' }>,
): ElectionInput {
  switch (input.kind) {
    case 'lookForLeader': {
      Object.assign(server, { ...stoppedServer(server.disk), core })
      return { kind: 'lookForLeader', ...server.disk }
    }
    case 'joined': {
      const { zxid, peerEpoch } = input
      server.disk = { zxid, peerEpoch, blank: false }
      server.joined = true
      const leader = server.vote?.leader ?? options.sid
      const elected = server.vote?.zxid ?? zxid
      server.vote = { leader, zxid: elected, peerEpoch }
      return { kind: 'settled', state: server.role, vote: server.vote }
    }
    case 'decideDue':
      core.decideAt = DUE
      return { kind: 'tick' }
    case 'notifyDue':
      core.notifyAt = DUE
      return { kind: 'tick' }
    case 'appointed': {
      const vote = { leader: input.leader, zxid: server.disk.zxid, peerEpoch: NO_EPOCH }
      core.round = NO_EPOCH
      Object.assign(server, { role: 'following', vote, round: NO_EPOCH })
      return { kind: 'settled', state: 'following', vote }
    }
    default:
      return input
  }
}

function onElected(
  server: ElectionServer,
  core: ElectionState,
  { state, vote }: Extract<ElectionEffect, { readonly kind: 'elected' }>,
  tally: (vote: Vote, lookingOnly: boolean) => number[],
): void {
  server.role = state === 'leading' ? 'leading' : 'following'
  server.vote = vote
  server.round = core.round
  server.joined = false
  server.tally = state === 'leading' ? tally(vote, false) : []
  server.electors = state === 'leading' ? tally(vote, true) : []
}

/**
 * Takes a snapshot of the votes that this server has received, including the one in `input`.
 * Returns a function that lists the servers that support a given vote in that snapshot.
 */
function tallyBefore(
  { sid }: ElectionOptions,
  core: ElectionState,
  input: LocalInput,
): (vote: Vote, lookingOnly: boolean) => number[] {
  const ballots = [...core.ballots, ...core.established]
  if (input.kind === 'notification') ballots.push([input.from, input.message])
  return (vote, lookingOnly) => {
    const counted = ballots.filter(([, ballot]) => {
      if (ballot.state === 'looking') return sameVote(ballot, vote)
      return !lookingOnly && ballot.leader === vote.leader
    })
    return [...new Set([sid, ...counted.map(([from]) => from)])].sort((a, b) => a - b)
  }
}

function timeless(core: ElectionState): ElectionState {
  if (core.decideAt !== undefined) core.decideAt = SET
  if (core.notifyAt !== undefined) core.notifyAt = SET
  core.notifyIntervalMs = INTERVAL_MS
  return core
}
