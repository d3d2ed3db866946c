/** Runs the scripts that read JSON in Hadoop's image. The mock prints it without any layout. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { run } from '../support/child.ts'
import { startApi } from './chart-api.ts'

async function start(answer: Parameters<typeof startApi>[0]) {
  const api = await startApi(answer)
  onTestFinished(api.stop)
  return api
}

test.for([
  [[{ spec: { nodeName: 'a' } }], '/east\n'],
  [[{ spec: { nodeName: 'b' } }], '/default-rack\n'],
  [[], '/default-rack\n'],
] as const)('the rack of an address with the pods %j is %j', async ([items, rack]) => {
  const { scripts, env } = await start(({ path }) => {
    if (path === 'pods') return { items }
    const labels = path === 'nodes/a' ? { zone: 'east' } : {}
    return { metadata: { annotations: { zone: 'west' }, labels } }
  })
  const options = { env: { ...env, RACK_LABEL: 'zone' } }
  expect((await run([join(scripts, 'rack.sh'), '10.0.0.1'], options)).stdout).toBe(rack)
})

test.for([
  [['standby', 'active'], 0],
  [['standby', undefined], 1],
] as const)(
  'beside the NameNodes %j, the probe of a DataNode exits with %i',
  async ([states, code]) => {
    const actors = states.map(NamenodeHaState => ({ NamenodeHaState, NamenodeAddress: 'active:1' }))
    const { scripts, env } = await start(() => ({
      beans: [{ BPServiceActorInfo: JSON.stringify(actors) }],
    }))
    const address = `https://127.0.0.1:${env.KUBERNETES_SERVICE_PORT}`
    expect((await run([join(scripts, 'is-ready.sh'), address], { env })).exitCode).toBe(code)
  },
)

test('a DataNode stops when the rollout of the NameNodes is over, or stuck', async () => {
  const done = {
    observedGeneration: 2,
    replicas: 1,
    updatedReplicas: 1,
    updateRevision: 'a',
    currentRevision: 'a',
  }
  const rolling = { ...done, updateRevision: 'b' }
  async function countRounds(statuses: readonly object[], metadata: object) {
    let rounds = 0
    const { scripts, env } = await start(({ path }) => {
      if (path === 'pods/namenode-0') return (rounds++, { metadata })
      const status = path === 'statefulsets/datanode' ? rolling : (statuses[rounds] ?? done)
      return { metadata: { generation: 2 }, status }
    })
    const script = join(scripts, 'await-namenodes.sh')
    const quick = readFileSync(script, 'utf8')
      .replace('sleep 5', 'true')
      .replace('SECONDS=60', 'SECONDS=0')
    writeFileSync(script, quick)
    expect((await run([script, 'namenode', 'datanode', '600', '1800'], { env })).text).toBe('')
    return rounds
  }
  const steps = [
    { ...done, observedGeneration: 1 },
    rolling,
    { ...done, updatedReplicas: undefined },
  ]
  const [now, old] = [new Date().toISOString(), { creationTimestamp: '2020-01-01T00:00:00Z' }]
  const deletedAgo = (seconds: number) => ({
    ...old,
    deletionTimestamp: now,
    deletionGracePeriodSeconds: seconds,
  })
  expect(await countRounds(steps, { creationTimestamp: now })).toBe(3)
  expect(await countRounds(steps, deletedAgo(60))).toBe(3)
  expect(await countRounds(steps, old)).toBe(1)
  expect(await countRounds(steps, deletedAgo(3600))).toBe(1)
})
