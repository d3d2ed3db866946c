/*
 * Checks that an ephemeral znode has one owner and exists exactly as long as the owner's session.
 * No other session gets its path earlier, it does not disappear while the session is alive, and the
 * final trees contain no ephemerals of ended sessions.
 */
import { callInWords, callsOf, hex } from './client-history.ts'
import type { Call, ClientHistory, FinalTree, StatSeen } from './client-history.ts'
import { sessionLives } from './session-lives.ts'
import type { SessionLife } from './session-lives.ts'

export function ephemeralProblems(
  history: ClientHistory,
  finals: readonly FinalTree[] = [],
): readonly string[] {
  const lives = sessionLives(history)
  return [
    ...differentOwners(history),
    ...takenFromLiveSessions(history, lives),
    ...leftByEndedSessions(finals, lives),
    ...vanished(history, finals, lives),
  ]
}

/**
 * A znode from its creation to its deletion. If the same path is created again later, that is a new
 * incarnation.
 */
interface Incarnation {
  readonly czxid: number
  readonly owner: string
  readonly call: Call
}

function incarnations(history: ClientHistory): ReadonlyMap<string, readonly Incarnation[]> {
  const paths = new Map<string, Incarnation[]>()
  for (const call of callsOf(history)) {
    const { request, answer } = call
    if (answer.kind !== 'ok' || !answer.stat || answer.stat.owner === '') continue
    const { czxid, owner } = answer.stat
    const found = paths.get(request.path)
    if (found === undefined) paths.set(request.path, [{ czxid, owner, call }])
    else found.push({ czxid, owner, call })
  }
  for (const found of paths.values()) found.sort((a, b) => a.czxid - b.czxid)
  return paths
}

function differentOwners(history: ClientHistory): readonly string[] {
  return pairs(history).flatMap(({ path, first, second }) => {
    if (first.czxid !== second.czxid || first.owner === second.owner) return []
    return [`${path} made at ${hex(first.czxid)} has two owners:\n${both(first, second)}`]
  })
}

/**
 * Finds ephemeral znodes that a second session was able to create while the session that first
 * owned the same path was still alive.
 */
function takenFromLiveSessions(
  history: ClientHistory,
  lives: ReadonlyMap<string, SessionLife>,
): readonly string[] {
  const deleted = deletedPaths(history)
  return pairs(history).flatMap(({ path, first, second }) => {
    if (first.czxid === second.czxid || deleted.has(path)) return []
    const life = lives.get(first.owner)
    const lived = life !== undefined && life.lastAliveCalled > second.call.returned
    if (!lived) return []
    const text = `${path} of session ${first.owner} went to ${second.owner} while the first lived`
    return [`${text} (until ${life.lastAliveCalled.toFixed(3)} at least):\n${both(first, second)}`]
  })
}

function pairs(
  history: ClientHistory,
): readonly { readonly path: string; readonly first: Incarnation; readonly second: Incarnation }[] {
  return [...incarnations(history)].flatMap(([path, found]) =>
    found.slice(1).map((second, at) => ({ path, first: found[at] ?? second, second })),
  )
}

function both(first: Incarnation, second: Incarnation): string {
  return `  ${callInWords(first.call)}\n  ${callInWords(second.call)}`
}

/** Returns the paths that a client deleted, or may have deleted. */
function deletedPaths(history: ClientHistory): ReadonlySet<string> {
  const deletes = callsOf(history).filter(
    ({ request, answer }) =>
      request.kind === 'delete' && answer.kind !== 'refused' && answer.kind !== 'notSent',
  )
  return new Set(deletes.map(({ request }) => request.path))
}

function leftByEndedSessions(
  finals: readonly FinalTree[],
  lives: ReadonlyMap<string, SessionLife>,
): readonly string[] {
  return finals.flatMap(({ server, at, znodes }) =>
    [...znodes].flatMap(([path, { stat }]) => {
      const goneTold = lives.get(stat.owner)?.goneTold ?? Infinity
      if (stat.owner === '' || goneTold > at) return []
      return [`${path} on ${server} is still of session ${stat.owner}, which is gone`]
    }),
  )
}

function vanished(
  history: ClientHistory,
  finals: readonly FinalTree[],
  lives: ReadonlyMap<string, SessionLife>,
): readonly string[] {
  const deleted = deletedPaths(history)
  return callsOf(history).flatMap(call => {
    const { request, answer, session } = call
    if (request.kind !== 'create' || !request.ephemeral || answer.kind !== 'ok') return []
    if (lives.get(session)?.alive !== true || deleted.has(request.path)) return []
    const missing = finals.filter(({ znodes }) => !isThere(znodes.get(request.path), call))
    return missing.map(
      ({ server }) =>
        `${request.path} is not on ${server}, though its session lives:\n  ${callInWords(call)}`,
    )
  })
}

function isThere(found: { readonly stat: StatSeen } | undefined, { answer }: Call): boolean {
  if (found === undefined || answer.kind !== 'ok') return false
  return !answer.stat || answer.stat.czxid === found.stat.czxid
}
