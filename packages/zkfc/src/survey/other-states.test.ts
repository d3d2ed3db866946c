import { IpcError } from '@baton/hadoop'
import { sleep } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { survey } from './surveyor.ts'

test('a NameNode that hangs in its activation is not active, although its web port says so', async () => {
  const sim = new Simulation({ seed: 1 })
  const address = { host: 'nn2', port: 8020 }
  const others = [{ ref: { namenodeId: 'nn2' }, address, healthAddress: address }]
  const access = { recent: { read: async () => ({ bean: { State: 'active', Safemode: '' } }) } }
  let facts
  sim.host('nn1').spawn('controller', async runtime => {
    const call = async () => {
      await sleep(runtime.clock, 1_000)
      throw new IpcError('timeout', address, 'no answer')
    }
    const sources = { runtime, others, access, ipc: { call }, guards: new Map(), onContact() {} }
    facts = await survey(sources, { otherStates: 1_000 })
  })
  await sim.runUntil(() => facts !== undefined)
  expect(facts.otherStates).toEqual({})
})
