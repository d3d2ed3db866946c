/* Describes the states, packets and steps of the Zab model for traces. */
import { packetTypeName } from '@baton/jute'
import type { FollowerState } from '../../../../packages/server/src/core/zab/follower.ts'
import type { LeaderState } from '../../../../packages/server/src/core/zab/leader-state.ts'
import { formatZxid } from '../../../../packages/server/src/core/tree/zxid.ts'
import { logInWords } from './entries.ts'
import type { Row, Words } from '../engine/model.ts'
import type { ZabModel } from './zab-model.ts'
import type { OnLink, ZabServer } from './zab-state.ts'

export function serverInWords(server: Readonly<ZabServer>): string {
  const { role, accepted, current, log, unsynced, core } = server
  const phase = (core as LeaderState | FollowerState | null)?.phase ?? ''
  const waiting = unsynced.length === 0 ? '' : ` + ${logInWords(unsynced)}`
  return `${role} ${phase} (epochs ${accepted}/${current}, log [${logInWords(log)}]${waiting})`
}

export function onLinkInWords(on: OnLink): string {
  if (on === null) return 'the end of the link'
  if (on === 'broken') return 'that the link broke'
  const { type, zxid } = on.packet
  return `${packetTypeName(type)} ${formatZxid(zxid)}`
}

export type ZabWords = ReturnType<typeof zabWords>

/**
 * Returns, for each kind of step, a function that describes the step for a trace. Each function's
 * first argument is the id of the server. The second depends on the step: the id of a peer, the
 * number of a quorum configuration, or the number of txns that survive a crash.
 */
export function zabWords(model: ZabModel) {
  const state = (row: Row, sid: number): ZabServer => model.tables.servers.copyOf(row[sid - 1] ?? 0)
  const of = (row: Row, sid: number, from: number): string =>
    model.firstInWords(row, from === 0 ? model.downAt(sid) : model.upAt(from))
  const who = (row: Row, sid: number, from: number): number =>
    from === 0 ? model.facts(row, sid).leader : from
  const kept = (b: number): string => (b === 0 ? '' : `, ${b} unsynced txns survive`)
  return {
    starts: a => `server ${a} starts again`,
    startsWith: (a, b) => `server ${a} starts again, with list ${b}`,
    isWiped: a => `the disk of server ${a} is wiped`,
    settles: a => `server ${a} has settled what was under way`,
    synced: (a, _b, row) => `server ${a} has synced ${formatZxid(state(row, a).unsynced[0] ?? 0)}`,
    saved: (a, _b, row) => {
      const { saving } = state(row, a)
      return `server ${a} has saved its ${saving?.which} epoch ${saving?.epoch}`
    },
    replaced: (a, _b, row) => `server ${a} has ${state(row, a).replacing?.kind} its log`,
    gets: (a, b, row) => `server ${a} gets from ${who(row, a, b)} ${of(row, a, b)}`,
    loses: (a, b, row) => `server ${a} loses what ${who(row, a, b)} sent last on the broken link`,
    proposes: a => `leader ${a} proposes`,
    proposesList: (a, b) => `leader ${a} proposes the list ${joinVoters(model, b)}`,
    stepsDown: a => `leader ${a} steps down for one that is in the list`,
    hears: (a, b, row) => {
      return `server ${a} hears from ${b} of the list ${joinVoters(model, model.facts(row, b).lists.own)}`
    },
    givesUp: a => `server ${a} gives up: no quorum came`,
    isElected: a => `server ${a} is elected`,
    isElectedTooSoon: a => `server ${a} is elected too soon`,
    follows: (a, b) => `server ${a} follows ${b}`,
    followsLess: (a, b) => `server ${a} follows ${b}, though it knows more`,
    crashes: (a, b) => `server ${a} crashes${kept(b)}`,
    crashesSaved: (a, b) => `server ${a} crashes${kept(b)}, what was being written is there`,
    linkBreaks: (a, b) => `the link of ${a} and ${b} breaks, and ${a} knows`,
    waitedTooLong: (a, _b, row) => `server ${a} (${model.facts(row, a).role}) waited too long`,
  } satisfies Readonly<Record<string, Words>>
}

function joinVoters({ tables }: ZabModel, list: number): string {
  return [...tables.lists.at(list).voters].join()
}
