import { afterEach, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { eventsIn } from '../../../support/controller-events.ts'
import { hasKdc } from '../../../support/kdc.ts'
import { startKerberosCluster } from '../../../support/kerberos-cluster.ts'

const teardown = new Teardown()
afterEach(() => teardown.run())

test.skipIf(!hasKdc())(
  'with Kerberos, the expiry of the lease of the old controller allows a failover although the fencing method fails',
  async () => {
    const { cluster } = await startKerberosCluster({
      teardown,
      hdfs: { 'dfs.ha.fencing.methods': 'shell(/bin/false)' },
      // The third JournalNode is killed, so that both kinds have to accept the new epoch.
      journalNodes: ['baton', 'java', 'baton'],
      coordination: 'baton',
    })
    await cluster.startControllers({ nn1: 'baton', nn2: 'baton' })
    const events = (id: 'nn1' | 'nn2') => eventsIn(cluster.controllers.get(id)?.log ?? '')
    await until('nn1 has its lease', () =>
      events('nn1').some(event => event.kind === 'leaseChanged' && event.what === 'kept'),
    )
    await cluster.journalNodes.get(2)?.kill()
    expect(await cluster.probe.makeDirectory('nn1', '/last')).toBe(true)
    // The controller is killed first. Otherwise it would prove that its NameNode is gone.
    await cluster.controllers.get('nn1')?.kill()
    await cluster.nameNodes.get('nn1')?.kill()
    await cluster.untilActive('nn2')
    expect(events('nn2').findLast(({ kind }) => kind === 'fencingAttempt')).toMatchObject({
      attempt: { method: 'lease', ok: true },
    })
    expect(await cluster.probe.exists('nn2', '/last')).toBe(true)
  },
)
