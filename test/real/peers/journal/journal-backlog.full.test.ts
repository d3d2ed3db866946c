import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { EditWriter } from '../../../support/edit-writer.ts'
import { HadoopCluster } from '../../../support/hadoop-cluster.ts'
import {
  linkBacklog,
  segmentName,
  writeBacklog,
  writeEpochs,
  writeIdleSegment,
} from '../../../support/journal-backlog.ts'

const SEGMENT_COUNT = 100_000
const LAST_TXID = 2 * SEGMENT_COUNT
/** The default of `dfs.namenode.max.extra.edits.segments.retained`. */
const KEPT_COUNT = 10_000
const LONG = { withinMs: 400_000, everyMs: 1_000 }

const teardown = new Teardown()
afterAll(() => teardown.run())

/**
 * Starts two standby NameNodes that have applied the edits of 100,000 segments since their image.
 * They would need minutes to download that many files, so they read the same edits from one file,
 * which is replaced afterwards.
 */
async function startWithBacklog(): Promise<{ cluster: HadoopCluster; currents: string[] }> {
  const template = await HadoopCluster.createTemplate(teardown)
  for (const name of ['jn1', 'jn2', 'jn3']) {
    const current = join(template, name, 'edits/mycluster/current')
    writeIdleSegment(current, 1, LAST_TXID)
    writeEpochs(current)
  }
  const journalNodes = ['baton', 'baton', 'baton'] as const
  const hdfs = { 'dfs.namenode.num.checkpoints.retained': '1' }
  const cluster = await HadoopCluster.start({ teardown, template, journalNodes, hdfs })
  for (const id of ['nn1', 'nn2'] as const) await cluster.untilStandby(id)
  const backlog = join(cluster.directory, 'backlog')
  writeBacklog(backlog, SEGMENT_COUNT)
  const currents: string[] = []
  for (const [index, node] of cluster.journalNodes) {
    const current = join(node.directoryOf('mycluster'), 'current')
    await node.stop()
    rmSync(join(current, segmentName(1, LAST_TXID)))
    linkBacklog(backlog, current)
    await cluster.startJournalNode(index)
    currents.push(current)
  }
  return { cluster, currents }
}

test('a NameNode becomes active and saves its namespace on 100,000 segments while a client writes', async () => {
  const { cluster, currents } = await startWithBacklog()
  await cluster.java('haadmin', 'nn1', ['-transitionToActive', '--forcemanual', 'nn1'], true, 'Y\n')
  const writer = new EditWriter(cluster.probe, ['nn1'], 'backlog')
  teardown.add(() => writer.stop())
  await until('the client writes', () => writer.acknowledged.length > 10)
  const admin = (...args: string[]) =>
    cluster.java('dfsadmin', 'nn1', ['-fs', `hdfs://127.0.0.1:${cluster.ports.nn1.rpc}`, ...args])
  await admin('-safemode', 'enter')
  await admin('-saveNamespace')
  await admin('-safemode', 'leave')
  const countBefore = writer.acknowledged.length
  const isPurged = (): boolean => currents.every(path => readdirSync(path).length < KEPT_COUNT + 20)
  await until('the old segments are gone', isPurged, LONG)
  await until('the client writes again', () => writer.acknowledged.length > countBefore + 10)
  await writer.stop()
  expect(await cluster.probe.state('nn1')).toBe('active')
  expect(await writer.missingOn('nn1')).toEqual([])
  const log = cluster.nameNodes.get('nn1')?.log
  expect(log).toMatch(/Purging remote journals older than txid 18\d{4}/)
  expect(log).not.toMatch(/Waited \d+ ms .* for a response for (sendEdits|startLogSegment)/)
})
