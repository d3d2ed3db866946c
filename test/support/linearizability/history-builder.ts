/* Builds short histories for the tests of the checkers. */
import type {
  Answer,
  Call,
  ClientHistory,
  FinalTree,
  Request,
  SessionChange,
  StatSeen,
  Told,
} from './client-history.ts'

export function stat(some: Partial<StatSeen>): StatSeen {
  const czxid = some.czxid ?? some.mzxid ?? 1
  const usual = { czxid, mzxid: czxid, pzxid: czxid, version: 0, cversion: 0, owner: '' }
  return { ...usual, ...some }
}

/**
 * Builds a client history for a test. By default, each new entry gets a later time than the
 * previous entry. A test can set the times itself with `times`.
 */
export class HistoryBuilder {
  readonly #entries: ClientHistory[number][] = []
  #now = 0

  get history(): ClientHistory {
    return this.#entries
  }

  call(session: string, request: Request, answer: Answer, times: Partial<Call> = {}): this {
    const called = (this.#now += 1)
    const returned = answer.kind === 'unknown' ? Infinity : (this.#now += 1)
    const client = `client of ${session}`
    this.#entries.push({
      kind: 'call',
      client,
      session,
      request,
      answer,
      called,
      returned,
      ...times,
    })
    return this
  }

  create(session: string, path: string, value: string, made: Partial<StatSeen> = {}): this {
    const ephemeral = made.owner !== undefined && made.owner !== ''
    const request: Request = { kind: 'create', path, value, ephemeral }
    return this.call(session, request, { kind: 'ok', stat: stat(made) })
  }

  set(session: string, path: string, value: string, made: Partial<StatSeen>): this {
    const request: Request = { kind: 'set', path, value, version: -1 }
    return this.call(session, request, { kind: 'ok', stat: stat(made) })
  }

  get(session: string, path: string, value: string, seen: Partial<StatSeen>, watch = false): this {
    const request: Request = { kind: 'getData', path, watch }
    return this.call(session, request, { kind: 'ok', stat: stat(seen), value })
  }

  exists(session: string, path: string, seen: Partial<StatSeen> | null, watch = false): this {
    const request: Request = { kind: 'exists', path, watch }
    return this.call(session, request, { kind: 'ok', stat: seen === null ? null : stat(seen) })
  }

  delete(session: string, path: string, answer: Answer = { kind: 'ok' }): this {
    return this.call(session, { kind: 'delete', path, version: -1 }, answer)
  }

  event(session: string, type: Told['type'], path: string, zxid: number): this {
    const at = (this.#now += 1)
    const client = `client of ${session}`
    this.#entries.push({ kind: 'event', client, session, at, type, path, zxid })
    return this
  }

  session(session: string, state: SessionChange['state']): this {
    const at = (this.#now += 1)
    this.#entries.push({ kind: 'session', client: `client of ${session}`, session, at, state })
    return this
  }

  final(server: string, znodes: Readonly<Record<string, readonly [string, Partial<StatSeen>]>>) {
    const rows = Object.entries(znodes).map(
      ([path, [value, some]]) => [path, { value, stat: stat(some) }] as const,
    )
    return { server, at: (this.#now += 1), znodes: new Map(rows) } satisfies FinalTree
  }
}
