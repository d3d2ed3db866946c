/* Derives from a history when each session was known to be alive or gone. */
import type { ClientHistory } from './client-history.ts'

export interface SessionLife {
  readonly client: string
  /**
   * The time at which the client sent the last request that was answered. The answer proves that
   * the session was still alive at that time.
   */
  lastAliveCalled: number
  /** The time at which the client last received an answer while the session was alive. */
  lastAliveHeard: number
  /** The time at which the client asked to close the session, or Infinity if it never did. */
  closeCalled: number
  /** When the client learned that the session is gone, or Infinity if it never did. */
  goneTold: number
  /**
   * True if the client still had the session at the end of the history, and had not asked to close
   * it.
   */
  alive: boolean
  /** The greatest zxid in any answer or event of this session. */
  seenZxid: number
}

export function sessionLives(history: ClientHistory): ReadonlyMap<string, SessionLife> {
  const lives = new Map<string, SessionLife>()
  for (const entry of history) {
    if (entry.session === '') continue
    let life = lives.get(entry.session)
    if (life === undefined) {
      life = newLife(entry.client)
      lives.set(entry.session, life)
    }
    note(life, entry)
  }
  return lives
}

function newLife(client: string): SessionLife {
  return {
    client,
    lastAliveCalled: 0,
    lastAliveHeard: 0,
    closeCalled: Infinity,
    goneTold: Infinity,
    alive: true,
    seenZxid: 0,
  }
}

function note(life: SessionLife, entry: ClientHistory[number]): void {
  if (entry.kind === 'event') {
    life.seenZxid = Math.max(life.seenZxid, entry.zxid)
    return
  }
  if (entry.kind === 'session') {
    if (entry.state === 'connected') {
      life.lastAliveCalled = life.lastAliveHeard = entry.at
      return
    }
    if (entry.state === 'disconnected') return
    life.alive = false
    if (entry.state === 'expired') life.goneTold = Math.min(life.goneTold, entry.at)
    return
  }
  const { request, answer, called, returned } = entry
  if (request.kind === 'close') {
    life.alive = false
    life.closeCalled = Math.min(life.closeCalled, called)
    if (answer.kind === 'ok') life.goneTold = Math.min(life.goneTold, returned)
    return
  }
  if (answer.kind !== 'ok' && answer.kind !== 'refused') return
  life.lastAliveCalled = Math.max(life.lastAliveCalled, called)
  life.lastAliveHeard = Math.max(life.lastAliveHeard, returned)
  if (answer.kind !== 'ok' || !answer.stat) return
  const { czxid, mzxid, pzxid } = answer.stat
  life.seenZxid = Math.max(life.seenZxid, czxid, mzxid, pzxid)
}
