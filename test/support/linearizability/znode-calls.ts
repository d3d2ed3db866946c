/* Converts a client history into the calls on each znode, for the linearizability checker. */
import { callsOf } from './client-history.ts'
import type { Call, ClientHistory, FinalTree } from './client-history.ts'
import type { Outcome, Refusal, Znode, ZnodeCall, ZnodeOp } from './history.ts'
import { overtaken } from './connection-order.ts'
import type { OrderedAnswers } from './connection-order.ts'
import { sessionLives } from './session-lives.ts'
import type { SessionLife } from './session-lives.ts'

const REFUSALS: ReadonlySet<string> = new Set(['noNode', 'nodeExists', 'badVersion'])

/**
 * Returns, for each znode, the calls that must be linearizable. These are the writes, the version
 * checks, the ends of the sessions that may own the znode, and one read for each server's final
 * state. Ordinary reads are left out, because ZooKeeper allows them to be stale. `session-order.ts`
 * checks their weaker guarantees.
 */
export function znodeCalls(
  history: ClientHistory,
  finals: readonly FinalTree[] = [],
  closers: OrderedAnswers = 'ordered',
): ReadonlyMap<string, readonly ZnodeCall[]> {
  const paths = new Map<string, ZnodeCall[]>()
  const closed = new Map(
    overtaken(history, closers).map(({ write, by }) => [write, by.returned] as const),
  )
  for (const call of callsOf(history)) {
    const made = znodeCall(call, closed.get(call) ?? Infinity)
    if (made === undefined) continue
    const found = paths.get(call.request.path)
    if (found === undefined) paths.set(call.request.path, [made])
    else found.push(made)
  }
  const lives = sessionLives(history)
  for (const [path, calls] of paths) {
    calls.push(...sessionEnds(calls, lives))
    for (const final of finals) calls.push(finalRead(final, path))
  }
  return paths
}

/**
 * Converts a client's call into a call for the linearizability checker. If the outcome is unknown,
 * `latest` is the latest time at which the call can have taken effect.
 */
function znodeCall(call: Call, latest: number): ZnodeCall | undefined {
  const { client, session, request, answer, called, returned } = call
  const op = opOf(request, session)
  if (op === undefined || answer.kind === 'notSent') return undefined
  const outcome = toOutcome(request, answer)
  const isKnown = outcome.kind !== 'unknown'
  const returnedMs = isKnown ? returned : latest
  return { client, op, calledMs: called, returnedMs, outcome }
}

function opOf(request: Call['request'], session: string): ZnodeOp | undefined {
  switch (request.kind) {
    case 'create': {
      const { kind, value } = request
      return request.ephemeral ? { kind, value, owner: session } : { kind, value }
    }
    case 'set':
      return { kind: request.kind, value: request.value, version: request.version }
    case 'delete':
    case 'check':
      return { kind: request.kind, version: request.version }
    default:
      return undefined
  }
}

function toOutcome(request: Call['request'], answer: Call['answer']): Outcome {
  if (answer.kind === 'refused') {
    if (!REFUSALS.has(answer.why)) return { kind: 'unknown' }
    return { kind: 'refused', why: answer.why as Refusal }
  }
  if (answer.kind !== 'ok') return { kind: 'unknown' }
  if (request.kind === 'delete') return { kind: 'ok', saw: null }
  if (!answer.stat || !('value' in request)) return { kind: 'ok' }
  const { version, owner } = answer.stat
  const saw: Znode = { value: request.value, version, ...(owner === '' ? {} : { owner }) }
  return { kind: 'ok', saw }
}

/**
 * The end of a session deletes its ephemeral znodes, so it counts as a write. This function returns
 * a `sessionEnd` call for each session that may own the znode and may have ended.
 */
function sessionEnds(
  calls: readonly ZnodeCall[],
  lives: ReadonlyMap<string, SessionLife>,
): readonly ZnodeCall[] {
  const owners = new Set(
    calls.flatMap(({ op }) => (op.kind === 'create' && op.owner !== undefined ? [op.owner] : [])),
  )
  return [...owners].flatMap(owner => {
    const life = lives.get(owner)
    if (life?.alive === true) return []
    const known = life !== undefined && Number.isFinite(life.goneTold)
    const call: ZnodeCall = {
      client: life?.client ?? '?',
      op: { kind: 'sessionEnd', owner },
      calledMs: life?.lastAliveCalled ?? 0,
      returnedMs: known ? life.goneTold : Infinity,
      outcome: { kind: known ? 'ok' : 'unknown' },
    }
    return [call]
  })
}

function finalRead({ server, at, znodes }: FinalTree, path: string): ZnodeCall {
  const found = znodes.get(path)
  const owner = found?.stat.owner ?? ''
  const saw =
    found === undefined
      ? null
      : {
          value: found.value,
          version: found.stat.version,
          ...(owner === '' ? {} : { owner }),
        }
  return {
    client: server,
    op: { kind: 'read' },
    calledMs: at,
    returnedMs: at,
    outcome: { kind: 'ok', saw },
  }
}
