import { afterEach, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { hasKdc } from '../../../support/kdc.ts'
import { startKerberosCluster } from '../../../support/kerberos-cluster.ts'

const teardown = new Teardown()
afterEach(() => teardown.run())

test.skipIf(!hasKdc())(
  'with Kerberos, a restarted JournalNode learns that a NameNode is active, and is ready after the roll',
  async () => {
    const { cluster } = await startKerberosCluster({
      teardown,
      hdfs: { 'dfs.ha.log-roll.period': '-1' },
      journalNodes: ['baton', 'java', 'baton'],
      coordination: 'baton',
    })
    await cluster.startControllers({ nn1: 'baton', nn2: 'baton' })
    const node = cluster.journalNodes.get(0)
    const says = async text => (await (await node.get('/health/ready')).text()).includes(text)
    await cluster.probe.setSafeMode('nn1', 'enter')
    await node.stop()
    await cluster.startJournalNode(0)
    await until('it waits', () => says('the active NameNode does not write to this JournalNode'))
    await cluster.probe.setSafeMode('nn1', 'leave')
    await until('it is ready', () => says('ready\n'))
    await cluster.journalNodes.get(2).kill()
    expect(await cluster.probe.makeDirectory('nn1', '/last')).toBe(true)
  },
)
