/*
 * The lists of servers of the Zab model, by number: those that zoo.cfg may have, then what `reconfig`
 * made of one of them, each with the zxid of its txn for a version. Which of them count for a server,
 * and which is in force, is asked of the code that ships.
 */
import {
  majority,
  sameQuorums,
} from '../../../packages/server/src/core/membership/quorum-verifier.ts'
import type { QuorumVerifier } from '../../../packages/server/src/core/membership/quorum-verifier.ts'
import { jointLists } from '../../../packages/server/src/core/membership/served-lists.ts'
import { ServerLists } from '../../../packages/server/src/core/membership/server-lists.ts'
import type { LeaderState } from '../../../packages/server/src/core/zab/leader-state.ts'
import { lastZxidOf } from './entries.ts'
import { ZabProblem } from './zab-state.ts'
import type { ZabServer } from './zab-state.ts'

type Numbers = readonly number[]

/** Those that matter to a server. */
export interface CountedLists {
  /** In force, as far as it knows. */
  readonly own: number
  /** By which it leads, or would. */
  readonly current: number
  /** Under which its history was led. */
  readonly historyLists: Numbers
  /** Of which it takes a quorum at present. */
  readonly counted: Numbers
}

const FIRST: CountedLists = { own: 0, current: 0, historyLists: [0], counted: [0] }

export class ZabLists {
  readonly #known: QuorumVerifier[] = []
  readonly #numbers = new Map<string, number>()
  /** Those of zoo.cfg. */
  readonly configured: Numbers
  /** There is one, which never changes: nobody has to keep it. */
  readonly isOne: boolean

  constructor(members: readonly Numbers[]) {
    this.configured = members.map(sids => this.numberOf(majority(sids.map(serverOf), 0)))
    this.isOne = members.length === 1
  }

  at(list: number): QuorumVerifier {
    const found = this.#known[list]
    if (found === undefined) throw new Error(`there is no list ${list}`)
    return found
  }

  of(numbers: Numbers): readonly QuorumVerifier[] {
    return numbers.map(list => this.at(list))
  }

  numberOf(list: QuorumVerifier): number {
    let number = this.#numbers.get(list.text)
    if (number === undefined) {
      number = this.#known.push(Object.freeze(list)) - 1
      this.#numbers.set(list.text, number)
    }
    return number
  }

  numbersOf(lists: readonly QuorumVerifier[]): Numbers {
    return lists.map(list => this.numberOf(list))
  }

  has(list: number, sid: number): boolean {
    return this.at(list).voters.has(sid)
  }

  /** Those that have this server; that of its zoo.cfg may be any of them. */
  with(sid: number): Numbers {
    return this.configured.filter(list => this.has(list, sid))
  }

  /** What a `reconfig` makes of it whose txn has this zxid. */
  made(list: number, zxid: number): QuorumVerifier {
    return majority(this.at(list).servers.values(), zxid)
  }

  /** What `reconfig` may make of a list. */
  others(list: number): Numbers {
    return this.configured.filter(other => !sameQuorums(this.at(other), this.at(list)))
  }

  /** Of each list. */
  isQuorum(lists: Numbers, sids: Numbers): boolean {
    const those = new Set(sids)
    return lists.every(list => this.at(list).containsQuorum(those))
  }

  countedBy(server: ZabServer, sid: number): CountedLists {
    if (this.isOne) return FIRST
    const lists = this.knownTo(server, sid)
    const own = this.numberOf(lists.own)
    if (server.role !== 'leading') {
      const current = this.numberOf(lists.current)
      const historyLists = this.numbersOf(lists.historyLists)
      return { own, current, historyLists, counted: this.#toLead(current, historyLists) }
    }
    const { historyLists, leaderList } = server
    const { phase, list, change } = server.core as LeaderState
    const current = list === null ? leaderList : this.numberOf(list)
    const next = change === null ? [] : [this.numberOf(change.list)]
    const counted = phase === 'broadcast' ? [current] : this.#toLead(current, historyLists)
    return { own, current, historyLists, counted: [...counted, ...next] }
  }

  #toLead(own: number, before: Numbers): Numbers {
    return this.numbersOf(jointLists(this.at(own), this.of(before)))
  }

  /** As the server left it; what it keeps on its disk is kept in `server`. */
  knownTo(server: ZabServer, sid: number): ServerLists {
    const { served, current, log, unsynced } = server
    const kept = (list: number | null): QuorumVerifier | undefined =>
      list === null ? undefined : this.at(list)
    const options = {
      quorum: { myId: sid, verifier: this.at(server.list) },
      reconfigEnabled: true,
      served: { path: '', lists: { epoch: served.epoch, lists: this.of(served.lists) } },
      changed: {
        get list() {
          return kept(server.changed)
        },
        get previous() {
          return kept(server.previous)
        },
        // Who changes zoo.cfg does not use `reconfig` here.
        isInForce: true,
      },
      keep: (list, as) => {
        if (as === 'superseded')
          throw new ZabProblem('it takes the list of zoo.cfg for a newer one')
        server.previous = server.changed
        server.changed = this.numberOf(list)
      },
    }
    const lists = new ServerLists(options, 0)
    for (const list of server.logged) lists.onLogged(Buffer.from(this.at(list).text))
    lists.recount({ lastLoggedZxid: lastZxidOf([...log, ...unsynced]), currentEpoch: current })
    return lists
  }
}

function serverOf(sid: number) {
  const at = (port: number): { host: string; port: number } => ({ host: `s${sid}`, port })
  return {
    sid,
    clientAddress: undefined,
    observer: false,
    quorumAddress: at(1),
    electionAddress: at(2),
  }
}
