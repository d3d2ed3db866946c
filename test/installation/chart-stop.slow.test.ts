/** Runs the script with which a deleted pod waits for the other pods of its role. */
import { once } from 'node:events'
import { writeFileSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { run } from '../support/child.ts'
import { startApi } from './chart-api.ts'

const CRASHING = { containerStatuses: [{ state: { waiting: { reason: 'CrashLoopBackOff' } } }] }
const STARTING = { containerStatuses: [{ state: { waiting: { reason: 'PodInitializing' } } }] }
const UNSCHEDULABLE = { conditions: [{ type: 'PodScheduled', status: 'False' }] }

interface PodFacts {
  readonly revision?: string
  /** The second in which the pod was deleted. */
  readonly deleted?: number
  /** The status of a pod that is not ready. */
  readonly status?: object
}

/** What the API server shows in one round of the script. A number is an HTTP status. */
interface Round {
  readonly namespace?: object
  readonly set?: object | number
  readonly own?: PodFacts
  readonly peer?: PodFacts | number
}

const setWith = (replicas: number, updateRevision = 'new', generation = 1) => ({
  metadata: { generation },
  spec: { replicas },
  status: { observedGeneration: 1, updateRevision },
})

function pod(name: string, { revision = 'old', deleted, status }: PodFacts): object {
  const deletion = deleted && {
    deletionTimestamp: new Date(1000 * (deleted + 3600)),
    deletionGracePeriodSeconds: 3600,
  }
  return {
    metadata: { name, uid: name, labels: { 'controller-revision-hash': revision }, ...deletion },
    status: status ?? { conditions: [{ type: 'Ready', status: 'True' }] },
  }
}

/**
 * Stops namenode-1. The script first sees the first round twice, and after the last round a peer that
 * is ready. Returns whether it has waited for that, and the pods that it has deleted.
 */
async function stopPod(given: readonly Round[], ...args: string[]) {
  const rounds = [given[0], ...given]
  const deleted: string[] = []
  const reads = new Map<string, number>()
  const nextRound = (path: string): Round => {
    reads.set(path, (reads.get(path) ?? 0) + 1)
    return rounds[reads.get(path) - 1] ?? {}
  }
  const api = await startApi(({ method, path }) => {
    if (method === 'DELETE') deleted.push(path)
    if (path === '') return { metadata: nextRound(path).namespace ?? {} }
    if (path === 'statefulsets/namenode') return nextRound(path).set ?? setWith(2)
    if (path === 'pods/namenode-1')
      return pod('namenode-1', { deleted: 10, ...nextRound(path).own })
    const { peer = {} } = rounds[reads.get('pods/namenode-1') - 1] ?? {}
    return typeof peer === 'number' ? peer : pod('namenode-0', peer)
  })
  onTestFinished(api.stop)
  const script = join(api.scripts, 'await-peers.mjs')
  writeFileSync(script, readFileSync(script, 'utf8').replace('PAUSE_MS = 1000', 'PAUSE_MS = 20'))
  const env = { ...api.env, POD_NAME: 'namenode-1' }
  const { exitCode, text } = await run([process.execPath, script, ...args], { env })
  expect(exitCode, text).toBe(0)
  return { hasWaited: reads.get('pods/namenode-1') > rounds.length, deleted }
}

const DOWN = { peer: { status: STARTING } }

test.for([
  ['the other pod is starting', [DOWN, DOWN]],
  ['the other pod does not exist yet', [{ peer: 404 }]],
  ['the other pod was deleted earlier', [{ peer: { deleted: 9 } }]],
  ['the pod with a lower number was deleted in the same second', [{ peer: { deleted: 10 } }]],
  ['a rollback returns to its own revision', [DOWN, { ...DOWN, set: setWith(2, 'old') }]],
  ['the StatefulSet has not reported its change', [{ ...DOWN, set: setWith(2, 'old', 2) }]],
  ['it is removed, and the other pod is down', [{ ...DOWN, set: setWith(1, 'old') }]],
  ['the API server fails during the wait', [DOWN, ...Array(5).fill({ set: 500 })]],
  ['the other pod crashes with the new values', [{ peer: { status: CRASHING, revision: 'new' } }]],
] as const)('a deleted pod waits if %s', async ([, rounds]) => {
  expect(await stopPod(rounds)).toEqual({ hasWaited: true, deleted: [] })
})

test.for([
  ['the other pod is ready', [{}]],
  ['the other pod was deleted later', [{ peer: { deleted: 11 } }]],
  ['it is not ready itself', [{ ...DOWN, own: { status: CRASHING } }]],
  ['a person has deleted it', [{ ...DOWN, own: { revision: 'new' } }]],
  ['only its liveness probe has failed', [{ ...DOWN, own: { deleted: undefined } }]],
  ['its role is stopped during the wait', [DOWN, { ...DOWN, set: setWith(0) }]],
  ['the StatefulSet is deleted during the wait', [DOWN, { ...DOWN, set: 404 }]],
  ['its namespace is deleted', [DOWN, { ...DOWN, namespace: { deletionTimestamp: 'now' } }]],
  ['its account is deleted during the wait', [DOWN, { set: 401 }]],
  ['the API server has never answered', Array(3).fill({ set: 500 })],
] as const)('a deleted pod stops if %s', async ([, rounds]) => {
  expect(await stopPod(rounds)).toEqual({ hasWaited: false, deleted: [] })
})

test.for([CRASHING, UNSCHEDULABLE])('the pod with %j gets the new values first', async status => {
  const rounds = [{ peer: { status } }, { peer: { status, deleted: 20 } }]
  expect(await stopPod(rounds)).toEqual({ hasWaited: true, deleted: ['pods/namenode-0'] })
})

test('an active NameNode whose pod is not ready waits, but not for a pod that waits for it', async () => {
  const controller = createServer((_, response) => response.end())
  await once(controller.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void controller.close())
  const url = `http://127.0.0.1:${(controller.address() as AddressInfo).port}/health/active`
  const own = { status: {} }
  expect((await stopPod([{ ...DOWN, own }], url)).hasWaited).toBe(true)
  expect((await stopPod([{ peer: { deleted: 9 }, own }], url)).hasWaited).toBe(false)
})
