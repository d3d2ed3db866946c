/*
 * A writer can die when only one JournalNode has its last edits, and the next writer can recover the
 * segment without them. Hadoop's NameNode then asks for later edits, and exits if any are offered.
 */
import { IpcClient, QJournalProtocol } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { NAMESPACE, ops } from '../../test/journal-world.ts'
import { QuorumCluster } from '../../test/quorum-cluster.ts'

const jid = { identifier: 'j' }
const AFTER_RECOVERY = { jid, sinceTxId: 4, inProgressOk: true, maxTxns: 10 }

/** All JournalNodes have the txids 1 to 3, and jn1 also has 4 and 5. `call` goes to jn1. */
async function startCluster() {
  const cluster = new QuorumCluster({ seed: 1, cacheBytesMax: 10_000 })
  const { sim } = cluster
  const writer = await cluster.activeWriter()
  await writer.segment(1, 3)
  let client
  sim.host('nn').spawn('namenode', runtime => {
    client = new IpcClient(runtime, { user: 'hdfs' })
  })
  await sim.runFor(1_000)
  writer.process.kill()
  let ipcSerialNumber = 100
  const call = async (name, { epoch = 2, ...rest }) => {
    const reqInfo = { journalId: jid, epoch, ipcSerialNumber: ipcSerialNumber++ }
    const request = { reqInfo, epoch, ...rest }
    const outcome = writer.begin(() =>
      client.call({ host: 'jn1', port: 8485 }, QJournalProtocol[name], request, {
        rpcTimeoutMs: 60_000,
      }),
    )
    await sim.runFor(200)
    return outcome
  }
  const edits = { segmentTxnId: 1, firstTxnId: 4, numTxns: 2, records: ops(4, 2) }
  expect(await call('journal', { epoch: 1, ...edits })).toEqual({ result: {} })
  const acceptRecovery = (startTxId = 1, endTxId = 3) =>
    call('acceptRecovery', {
      stateToAccept: { startTxId, endTxId, isInProgress: true },
      fromURL: 'http://jn2:8480/getJournal?jid=j&segmentTxId=1&inProgressOk=true',
    })
  return { cluster, sim, call, acceptRecovery }
}

test('a JournalNode does not offer abandoned edits while it is late with the recovery', async () => {
  const { cluster, sim, call, acceptRecovery } = await startCluster()
  cluster.nodes.get('jn2').process.stall(5_000)
  expect(await call('newEpoch', { jid, nsInfo: NAMESPACE })).toHaveProperty('result')
  const listed = await call('getEditLogManifest', AFTER_RECOVERY)
  const accepted = await acceptRecovery()
  expect(accepted).toEqual({})
  await sim.runFor(5_000)
  expect(accepted).toEqual({ result: {} })
  expect(listed.result.manifest.logs).toEqual([])
})

test('a JournalNode does not offer abandoned edits after that download has failed', async () => {
  const { cluster, call, acceptRecovery } = await startCluster()
  cluster.kill('jn2')
  expect(await acceptRecovery()).toHaveProperty('error')
  expect((await call('getEditLogManifest', AFTER_RECOVERY)).result.manifest.logs).toEqual([])
  // A later recovery may still choose them.
  const { result } = await call('prepareRecovery', { epoch: 3, segmentTxId: 1 })
  expect(result.segmentState.endTxId).toBe(5)
})

test('a JournalNode does not offer abandoned edits if it cannot download the next segment', async () => {
  const { cluster, call, acceptRecovery } = await startCluster()
  cluster.kill('jn2')
  expect(await acceptRecovery(4, 4)).toHaveProperty('error')
  expect((await call('getEditLogManifest', AFTER_RECOVERY)).result.manifest.logs).toEqual([])
})

test('a JournalNode does not offer abandoned edits after a disk error has made it reload its files', async () => {
  const { cluster, sim, call, acceptRecovery } = await startCluster()
  const journal = cluster.nodes.get('jn1').node.journals.get('j')
  const repair = sim.host('jn1').disk.fail({ code: 'EIO', kinds: ['rename'], pathPart: 'paxos' })
  expect(await acceptRecovery()).toHaveProperty('error')
  expect(journal.outOfUse).toContain('EIO')
  repair()
  await sim.runUntil(() => journal.outOfUse === undefined, { limitMs: 3_000 })
  expect((await call('getEditLogManifest', AFTER_RECOVERY)).result.manifest.logs).toEqual([])
})

test.each(['getEditLogManifest', 'getJournaledEdits'])(
  'a JournalNode whose disk hangs in a recovery answers `baton status`, but no NameNode that calls %s',
  async name => {
    const { sim, call } = await startCluster()
    sim.host('jn1').disk.hang()
    await call('newEpoch', { jid, nsInfo: NAMESPACE })
    await sim.runFor(10_000)
    const all = { jid, sinceTxId: 0, inProgressOk: true }
    expect(await call('getEditLogManifest', all)).toHaveProperty('result')
    expect(await call(name, AFTER_RECOVERY)).toEqual({})
  },
)
