import { IpcError } from '@baton/hadoop'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { survey } from './surveyor.ts'

const ADDRESS = { host: 'nn2', port: 9870 }
const BODY = '{"beans":[{"PendingDataNodeMessageCount":7,"NumLiveDataNodes":0}]}'
const ANSWER = Buffer.from(`HTTP/1.1 200 OK\r\nContent-Length: ${BODY.length}\r\n\r\n${BODY}`)

test('a stop reads its facts from web ports that were silent before', async () => {
  const sim = new Simulation({ seed: 1, failOnCrash: true })
  const others = [{ web: 'http://nn2:9870', ref: { namenodeId: 'nn2' } }]
  const guards = new Map([[others[0].web, { read: async () => ({ failure: { kind: 'silent' } }) }]])
  const ipc = { call: () => Promise.reject(new IpcError('timeout', ADDRESS, '')) }
  let facts
  sim.host('nn2').spawn('both', async runtime => {
    await runtime.network.listen(ADDRESS, link => {
      link.onData = () => link.send(ANSWER)
    })
    const sources = { runtime, ipc, local: others[0], others, access: { ...runtime, guards } }
    facts = await survey(sources, { protection: 2000, standbys: 2000 })
  })
  await sim.runUntil(() => facts !== undefined)
  expect(facts.protection.dataNodes).toMatchObject({ liveCount: 0 })
  expect(facts.standbys).toMatchObject([{ id: 'nn2', pendingReportCount: 7 }])
})
