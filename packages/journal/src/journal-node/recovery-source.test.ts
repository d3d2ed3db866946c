import { Configuration } from '@baton/hadoop'
import { sleep } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { simHttp } from '../../../../test/simulated/worlds/journal/sim-http.ts'
import { NAMESPACE, startOp } from '../../test/journal-world.ts'
import { startTestJournalNode } from '../../test/test-journal-node.ts'
import { readJournalNodeConfig } from './journal-config.ts'
import { JournalHttp } from './web/journal-http.ts'

const CALLER = { user: 'hdfs', principal: 'jn/jn2@R', claimedFrom: '10.0.0.99' }

test('if the files name no quorum, an unknown host gets only the segment that is being recovered', async () => {
  const sim = new Simulation({ seed: 1 })
  let statuses
  sim.host('jn1').spawn('journalnode', async runtime => {
    const conf = Configuration.fromEntries([['dfs.journalnode.edits.dir', '/edits']])
    const node = await startTestJournalNode({
      runtime,
      config: readJournalNodeConfig(conf),
      startHttp: simHttp(runtime.network),
      mayFetch: () => true,
      whyUntrusted: async (_address, isOpenToAll) =>
        (await isOpenToAll()) ? undefined : 'no daemon is known there',
    })
    const journal = await node.journal('j', undefined)
    let ipcSerialNumber = 0
    const call = (method, epoch, fields) => {
      const reqInfo = { journalId: { identifier: 'j' }, epoch, ipcSerialNumber: ++ipcSerialNumber }
      const request = { nsInfo: NAMESPACE, reqInfo, epoch, ...fields }
      return journal.call({ method, request }, 'a test')
    }
    const get = async txid => {
      const target = `/getJournal?jid=j&segmentTxId=${txid}`
      return (await new JournalHttp(node).answer(target, CALLER)).status
    }
    const end = { startTxId: 1, endTxId: 1, isInProgress: true }
    await call('format', 0, { force: true })
    await call('newEpoch', 1, {})
    await call('startLogSegment', 1, { txid: 1, layoutVersion: -67 })
    await call('journal', 1, { segmentTxnId: 1, firstTxnId: 1, numTxns: 1, records: startOp(1) })
    const before = await get(1)
    await call('newEpoch', 2, {})
    await call('prepareRecovery', 2, { segmentTxId: 1 })
    await expect(call('finalizeLogSegment', 1, end)).rejects.toThrow('epoch')
    const [during, other] = [await get(1), await get(2)]
    await sleep(runtime.clock, 240_000)
    const late = await get(1)
    await sleep(runtime.clock, 60_000)
    const abandoned = await get(1)
    await call('newEpoch', 3, {})
    await call('prepareRecovery', 3, { segmentTxId: 1 })
    const again = await get(1)
    await call('acceptRecovery', 3, { stateToAccept: end, fromURL: '' })
    await call('finalizeLogSegment', 3, end)
    statuses = { before, during, other, late, abandoned, again, after: await get(1) }
  })
  await sim.runUntil(() => statuses !== undefined)
  expect(statuses).toEqual({
    before: 403,
    during: 200,
    other: 403,
    late: 200,
    abandoned: 403,
    again: 200,
    after: 403,
  })
})
