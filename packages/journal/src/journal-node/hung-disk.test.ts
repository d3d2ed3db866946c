import { IpcClient } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { NAMESPACE, ops } from '../../test/journal-world.ts'
import { QuorumCluster } from '../../test/quorum-cluster.ts'
import { JournalEpochs } from '../writer/journal-epochs.ts'
import { JournalHttp } from './web/journal-http.ts'

const NAMES = ['jn1', 'jn2', 'jn3']
const LIMITS = { limitMs: 1000, newEpochLimitMs: 10_000 }
const epochs = new JournalEpochs({ all: NAMES.map(host => ({ host, port: 8485 })), journalId: 'j' })

async function startCluster() {
  const cluster = new QuorumCluster({ seed: 1 })
  const { sim } = cluster
  const errors: string[] = []
  sim.onLog = ({ level, message }) => void (level === 'error' && errors.push(message))
  const writer = await cluster.activeWriter()
  await writer.segment(1)
  const settle = async promise => {
    let isSettled = false
    void promise.then(() => (isSettled = true))
    await sim.runUntil(() => isSettled)
    return promise
  }
  const get = async (name, path) => {
    const http = new JournalHttp(cluster.nodes.get(name).node)
    const { status, body } = await settle(http.answer(path))
    return `${status} ${new TextDecoder().decode(body)}`
  }
  const asController = work =>
    settle(
      new Promise(resolve => {
        sim.host('controller').spawn('zkfc', runtime => {
          resolve(work(new IpcClient(runtime, { user: 'hdfs' }), runtime))
        })
      }),
    )
  const hang = name => sim.host(name).disk.hang()
  return { cluster, sim, errors, writer, get, asController, hang }
}

test.each([0, 700, 1_400])(
  'an idle JournalNode reports a hung disk within 10 s, and is ready again afterwards (from %i ms)',
  async startMs => {
    const { sim, errors, get, hang } = await startCluster()
    await sim.runFor(2_000 + startMs)
    const release = hang('jn1')
    await sim.runFor(10_000)
    expect(errors).toEqual([expect.stringMatching(/the disk of this journal hangs: .*\/edits\/j/)])
    expect(await get('jn1', '/health/ready')).toMatch(/^503 the disk of journal j hangs/)
    expect(await get('jn1', '/prom')).toMatch(/journal_node_disk_hung\{.*\} 1/)
    release()
    await sim.runFor(100)
    expect(await get('jn1', '/health/ready')).toBe('200 ready\n')
  },
)

test('a JournalNode with a hung disk does not count for a takeover or a roll', async () => {
  const { cluster, sim, asController, hang } = await startCluster()
  hang('jn1')
  await sim.runFor(10_000)
  const states = await asController((ipc, runtime) => epochs.survey(ipc, runtime, LIMITS))
  expect(states.map(state => state !== undefined)).toEqual([false, true, true])
  const askMajority = () => asController(ipc => epochs.awaitUsableMajority(ipc, LIMITS))
  expect(await askMajority()).toMatchObject({ ok: true })
  cluster.kill('jn2')
  expect((await askMajority()).reason).toContain('jn1:8485: its disk hangs')
})

test('while all disks hang, lease probes are answered, and a write and a takeover wait for the disks', async () => {
  const { sim, writer, asController, hang } = await startCluster()
  const releases = NAMES.map(hang)
  const written = writer.begin(journal => journal.journal(2, 1, ops(2, 1)))
  await sim.runFor(12_000)
  const answered = await asController(
    ipc =>
      new Promise(resolve => {
        const all: number[] = []
        epochs.probe(ipc, LIMITS, at => void (all.push(at) === NAMES.length && resolve(all)))
      }),
  )
  expect(answered.sort()).toEqual([0, 1, 2])
  for (const release of releases) sim.schedule(sim.now + 5_000, release)
  expect(await asController(ipc => epochs.raise(ipc, NAMESPACE, LIMITS))).toMatchObject({
    ok: true,
  })
  await sim.runFor(100)
  expect(written).toEqual({ result: 'done' })
})

test('neither a slow disk nor a suspended process is reported as a hung disk', async () => {
  const { cluster, sim, errors, writer } = await startCluster()
  for (const name of NAMES) sim.host(name).disk.setLatency({ syncMinMs: 5_000, syncMaxMs: 6_000 })
  for (const txid of [2, 3, 4]) await writer.write(txid)
  for (const { process } of cluster.nodes.values()) process.stall(20_000)
  await sim.runFor(30_000)
  expect(errors).toEqual([])
})

test('a journal is used again after a disk has failed every operation, also the release of its lock', async () => {
  const { cluster, sim, writer } = await startCluster()
  await sim.runFor(3_000)
  const repair = sim.host('jn1').disk.fail({ code: 'EIO' })
  await writer.write(2)
  await sim.runFor(3_000)
  const journal = cluster.nodes.get('jn1').node.journals.get('j')
  expect(journal.outOfUse).toContain('EIO')
  repair()
  await sim.runUntil(() => journal.outOfUse === undefined, { limitMs: 3_000 })
})

test('a blank journal has a metric, unless only a request with a wrong id has opened it', async () => {
  const { cluster, sim, get } = await startCluster()
  sim.host('jn1').disk.wipe()
  await cluster.restart('jn1')
  for (const id of ['j', 'typo']) await get('jn1', `/getJournal?jid=${id}&segmentTxId=1`)
  const metrics = await get('jn1', '/prom')
  expect(metrics).toMatch(/journal_node_blank\{.*"j".*\} 1/)
  expect(metrics).toMatch(/journal_node_blank\{.*"typo".*\} 0/)
  expect(metrics).toMatch(/journal_node_web_unprotected\{.*\} 0/)
})
