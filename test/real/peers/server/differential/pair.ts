/**
 * Starts Baton and Apache ZooKeeper with the same configuration. A test then sends the same script
 * of requests to both servers, and compares their answers.
 */
import { join } from 'node:path'
import { expect } from 'vitest'
import { Teardown } from '../../../../support/child.ts'
import type { EnsembleServer, JavaOptions } from '../../../../support/ensemble-server.ts'
import { startCoordination } from '../../../../support/zookeeper.ts'
import type { CoordinationKind } from '../../../../support/zookeeper.ts'
import { temporaryDirectory } from '../../../../support/paths.ts'
import { Side } from './side.ts'

/** Only this many mismatches are printed, because later ones mostly follow from the first. */
const MISMATCHES_SHOWN_MAX = 8

/**
 * A line of the request and reply transcript in which Baton is expected to differ from ZooKeeper.
 */
export interface Difference {
  readonly why: string
  readonly apache: string
  readonly baton: string
}

export interface Pair {
  readonly apache: EnsembleServer
  readonly baton: EnsembleServer
  stop(): Promise<void>
}

export async function startPair(
  name: string,
  more: readonly string[] = [],
  java: JavaOptions = {},
): Promise<Pair> {
  // Allows very long sessions. If a session that one script left open expired during a later
  // script, its closeSession txn would shift the zxids that are compared.
  const extra = ['maxSessionTimeout=3600000', ...more]
  const teardown = new Teardown()
  const { path, remove } = temporaryDirectory(`differential-${name}`)
  teardown.add(remove)
  const start = (kind: CoordinationKind): Promise<EnsembleServer> =>
    startCoordination(kind, { directory: join(path, kind), teardown, extra, java })
  const [apache, baton] = await Promise.all([start('apache'), start('baton')])
  return { apache, baton, stop: () => teardown.run() }
}

export type Script = (side: Side) => Promise<void>

/**
 * Runs a script of requests against one server. The field `lines` of the result has the transcript
 * of all requests and replies.
 */
export async function run(port: number, script: Script): Promise<Side> {
  const side = new Side(port)
  const server = await side.word('srvr')
  side.normaliser.startAt(Number(/Zxid: (0x[0-9a-f]+)/.exec(server)?.[1] ?? 'no zxid'))
  try {
    await script(side)
  } catch (error) {
    side.log(`the script failed: ${(error as Error).stack ?? String(error)}`)
  } finally {
    side.end()
  }
  return side
}

/**
 * Runs the script against both servers, and fails for any differing line that is not in
 * `differences`.
 */
export async function compare(
  pair: Pair,
  script: Script,
  differences: readonly Difference[] = [],
): Promise<{ apache: Side; baton: Side }> {
  const [apache, baton] = await Promise.all([
    run(pair.apache.client.port, script),
    run(pair.baton.client.port, script),
  ])
  const unused = new Set(differences)
  const wrong: string[] = []
  const count = Math.max(apache.lines.length, baton.lines.length)
  for (let i = 0; i < count && wrong.length < MISMATCHES_SHOWN_MAX; i++) {
    const left = apache.lines[i] ?? '(nothing)'
    const right = baton.lines[i] ?? '(nothing)'
    if (left === right) continue
    const meant = differences.find(d => d.apache === left && d.baton === right)
    if (meant !== undefined) unused.delete(meant)
    else wrong.push(mismatch(apache.lines, i, left, right))
  }
  expect(wrong.join('\n')).toBe('')
  expect([...unused], 'listed differences that are none').toEqual([])
  expect(apache.lines.filter(line => line.startsWith('the script failed'))).toEqual([])
  return { apache, baton }
}

function mismatch(lines: readonly string[], at: number, left: string, right: string): string {
  const before = lines.slice(0, at).findLast(line => line.includes(' > ')) ?? '(start)'
  return `line ${at}, after ${before}\n    apache ${left}\n    baton  ${right}`
}
