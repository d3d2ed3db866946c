import { Configuration } from '@baton/hadoop'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { skipRouters } from './routers.ts'

/** The NameNodes of another cluster happen to have the Routers' default port. */
const SITE = Configuration.fromEntries([
  ['dfs.nameservices', 'own,far'],
  ['dfs.internal.nameservices', 'own'],
  ['dfs.namenode.shared.edits.dir', 'qjournal://j:8485/own'],
  ['dfs.ha.namenodes.far', 'a'],
  ['dfs.namenode.rpc-address.far.a', 'far:8888'],
])

async function skipWhileSilent(ns?: string) {
  const sim = new Simulation({ seed: 1 })
  sim.host('far')
  sim.network.isolate('far')
  const results = []
  sim.host('here').spawn('baton', async runtime => {
    const io = { runtime: async () => runtime, env: {}, processUser: 'hdfs' }
    const startMs = runtime.clock.now()
    const conf = await skipRouters(io, SITE, { ns })
    results.push({ conf, waitMs: runtime.clock.now() - startMs })
  })
  await sim.runUntil(() => results.length > 0)
  return results[0]
}

test('a command about this cluster does not wait for another one', async () => {
  expect((await skipWhileSilent()).waitMs).toBe(0)
})

test('silent NameNodes that -ns names are not taken for Routers because of their port', async () => {
  expect((await skipWhileSilent('far')).conf).toBe(SITE)
})
