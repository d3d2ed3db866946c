/** Runs Baton's controller, JournalNode and server with the NameNodes of other Hadoop releases. */
import { afterEach, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { EditWriter } from '../../../support/edit-writer.ts'
import { HadoopCluster } from '../../../support/hadoop-cluster.ts'

const teardown = new Teardown()
afterEach(() => teardown.run())

test.each(['2.10.2', '3.3.6', '3.5.0'])(
  'Hadoop %s: the standby replaces a killed NameNode, and no acknowledged edit is lost',
  async release => {
    const journalNodes = ['baton', 'baton', 'baton'] as const
    const cluster = await HadoopCluster.start({ teardown, release, journalNodes })
    await cluster.startControllers({ nn1: 'baton', nn2: 'baton' })
    const writer = new EditWriter(cluster.probe, ['nn1', 'nn2'], 'edits')
    teardown.add(() => writer.stop())
    const edits = async (count: number): Promise<void> => {
      const before = writer.acknowledged.length
      const isThere = (): boolean => writer.acknowledged.length >= before + count
      await until(`${count} more acknowledged edits`, isThere)
    }
    await edits(20)
    await cluster.nameNodes.get('nn1')?.kill()
    await cluster.untilActive('nn2')
    await edits(20)
    await writer.stop()
    expect(await writer.missingOn('nn2')).toEqual([])
  },
)
