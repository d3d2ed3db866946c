import { renameSync, writeFileSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { HadoopCluster } from '../../../support/hadoop-cluster.ts'
import { openLocalSegments, PADDING } from './local-segments.ts'

/*
 * A NameNode that is killed while it begins a segment can leave a local file that has padding, but no
 * header. It starts as a standby without complaint. At its next activation, it moves the file aside
 * and exits (Hadoop 3.4.3 `FileJournalManager.recoverUnfinalizedSegments`). Its message speaks of
 * journals, but means its own directory, and not the JournalNodes.
 */
const PREALLOCATED_BYTES = 1024 * 1024

async function startWithoutHeader(kind) {
  const teardown = new Teardown()
  onTestFinished(() => teardown.run())
  const journalNodes = [kind, kind, kind] as const
  const cluster = await HadoopCluster.start({ teardown, coordination: kind, journalNodes })
  await cluster.startControllers({ nn1: kind, nn2: kind })
  await until('nn1 writes', () => cluster.probe.makeDirectory('nn1', '/before'))

  await cluster.nameNodes.get('nn1').kill()
  const [segment] = openLocalSegments(cluster, 'nn1')
  writeFileSync(segment, Buffer.alloc(PREALLOCATED_BYTES, PADDING))
  await cluster.untilActive('nn2')
  const returned = await cluster.startNameNode('nn1')
  await cluster.untilStandby('nn1')
  return { cluster, segment, returned }
}

test('status names a local segment without a header, and after its advice the takeover works', async () => {
  const { cluster, segment, returned } = await startWithoutHeader('baton')
  const status = async () => (await cluster.baton('status', [])).stdout
  await until('status names the file', async () => (await status()).includes(segment))
  renameSync(segment, `${segment}.corrupt`)
  await until('status promises', async () => (await status()).includes('nn1 can take over'))
  await cluster.nameNodes.get('nn2').kill()
  await cluster.untilActive('nn1')
  expect(await cluster.probe.exists('nn1', '/before')).toBe(true)
  expect(returned.exitCode).toBeUndefined()
})

test.each(['java', 'baton'] as const)(
  'a local segment without a header ends its NameNode once, and no edit is lost (%s)',
  async kind => {
    const { cluster, returned } = await startWithoutHeader(kind)
    await cluster.nameNodes.get('nn2').kill()
    const hasDecided = async () =>
      returned.exitCode !== undefined || (await cluster.probe.state('nn1')) === 'active'
    await until('nn1 has exited or is active', hasDecided)
    expect(returned.exitCode).toBe(1)
    expect(returned.log).toContain('too few journals successfully recovered')

    await cluster.startNameNode('nn1')
    await cluster.untilActive('nn1')
    expect(await cluster.probe.exists('nn1', '/before')).toBe(true)
  },
)
