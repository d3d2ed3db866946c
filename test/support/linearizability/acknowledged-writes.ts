/*
 * Checks that acknowledged writes are durable and the same everywhere: no two changes share a zxid,
 * zxids follow the real-time order of the writes, and at the end every server has every write.
 */
import { callInWords, callsOf, hex, zxidOf } from './client-history.ts'
import type { Call, ClientHistory, FinalTree, StatSeen } from './client-history.ts'

export function acknowledgedWriteProblems(
  history: ClientHistory,
  finals: readonly FinalTree[] = [],
): readonly string[] {
  return [
    ...zxidsUsedTwice(history),
    ...zxidsAgainstTime(history),
    ...conflictingValues(history, finals),
    ...serversThatDiffer(finals),
    ...finals.flatMap(final => lostOn(final, history)),
  ]
}

interface Written {
  readonly call: Call
  readonly zxid: number
}

function written(history: ClientHistory): readonly Written[] {
  return callsOf(history).flatMap(call => {
    const zxid = zxidOf(call)
    return zxid === undefined ? [] : [{ call, zxid }]
  })
}

function zxidsUsedTwice(history: ClientHistory): readonly string[] {
  const users = new Map<number, Call>()
  return written(history).flatMap(({ call, zxid }) => {
    const other = users.get(zxid)
    users.set(zxid, call)
    if (other === undefined) return []
    const two = `  ${callInWords(other)}\n  ${callInWords(call)}`
    return [`two acknowledged writes have one zxid ${hex(zxid)}:\n${two}`]
  })
}

/**
 * Finds writes whose zxids contradict real time. If write A was answered before write B was sent, A
 * must have the smaller zxid.
 */
function zxidsAgainstTime(history: ClientHistory): readonly string[] {
  const byReturn = [...written(history)].sort((a, b) => a.call.returned - b.call.returned)
  const byCall = [...byReturn].sort((a, b) => a.call.called - b.call.called)
  const problems: string[] = []
  let greatest: Written | undefined
  let at = 0
  for (const later of byCall) {
    for (; (byReturn[at]?.call.returned ?? Infinity) < later.call.called; at += 1) {
      const earlier = byReturn[at]
      if (earlier !== undefined && earlier.zxid > (greatest?.zxid ?? 0)) greatest = earlier
    }
    if (greatest === undefined || greatest.zxid < later.zxid) continue
    const two = `  ${callInWords(greatest.call)}\n  ${callInWords(later.call)}`
    problems.push(`a write got a smaller zxid than one answered before it was asked for:\n${two}`)
  }
  return problems
}

/** Finds znodes for which two clients or servers saw different data at the same zxid. */
function conflictingValues(
  history: ClientHistory,
  finals: readonly FinalTree[],
): readonly string[] {
  const values = new Map<string, { readonly value: string; readonly version: number }>()
  const problems: string[] = []
  const tell = (path: string, stat: StatSeen, value: string, who: string): void => {
    const key = `${path} at ${hex(stat.mzxid)}`
    const known = values.get(key)
    values.set(key, known ?? { value, version: stat.version })
    if (known === undefined) return
    if (known.value === value && known.version === stat.version) return
    const was = `${known.value} (version ${known.version})`
    problems.push(`${key} was ${was} and is ${value} (version ${stat.version}) for ${who}`)
  }
  for (const call of callsOf(history)) {
    const { request, answer } = call
    if (answer.kind !== 'ok' || !answer.stat) continue
    const value = 'value' in request ? request.value : answer.value
    if (value !== undefined) tell(request.path, answer.stat, value, callInWords(call))
  }
  for (const { server, znodes } of finals) {
    for (const [path, { stat, value }] of znodes) tell(path, stat, value, server)
  }
  return problems
}

function serversThatDiffer(finals: readonly FinalTree[]): readonly string[] {
  const [first, ...others] = finals
  if (first === undefined) return []
  return others.flatMap(other => {
    const paths = new Set([...first.znodes.keys(), ...other.znodes.keys()])
    return [...paths].flatMap(path => {
      const [a, b] = [shown(first, path), shown(other, path)]
      if (a === b) return []
      return [`servers differ at ${path}: ${first.server} has ${a}, ${other.server} has ${b}`]
    })
  })
}

function shown({ znodes }: FinalTree, path: string): string {
  const found = znodes.get(path)
  if (found === undefined) return 'nothing'
  const { czxid, mzxid, pzxid, version, cversion, owner } = found.stat
  const zxids = `c ${hex(czxid)} m ${hex(mzxid)} p ${hex(pzxid)}`
  return `${found.value} (versions ${version} and ${cversion}, ${zxids}, owner "${owner}")`
}

function lostOn({ server, znodes }: FinalTree, history: ClientHistory): readonly string[] {
  const mayBeDeleted = deletable(history)
  return written(history).flatMap(({ call, zxid }) => {
    const { path } = call.request
    const found = znodes.get(path)
    const remade = found === undefined || found.stat.czxid > zxid
    const isLost = remade ? !mayBeDeleted.has(path) : found.stat.mzxid < zxid
    if (!isLost) return []
    const state = found === undefined ? 'nothing there' : `${found.value} ${hex(found.stat.mzxid)}`
    return [`an acknowledged write is lost on ${server} (${state}):\n  ${callInWords(call)}`]
  })
}

/**
 * Returns the paths that are allowed to be missing at the end of a run: ephemeral znodes, and
 * znodes that a client may have deleted.
 */
function deletable(history: ClientHistory): ReadonlySet<string> {
  const may = callsOf(history).filter(({ request, answer }) => {
    if (request.kind === 'create') return request.ephemeral
    const happened = answer.kind === 'ok' || answer.kind === 'unknown'
    return request.kind === 'delete' && happened
  })
  return new Set(may.map(({ request }) => request.path))
}
