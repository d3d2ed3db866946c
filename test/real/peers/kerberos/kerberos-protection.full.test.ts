/**
 * Tests Kerberos with the protections `integrity` and `authentication`. kerberos-cluster.test.ts
 * covers `privacy`.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import type { HadoopCluster } from '../../../support/hadoop-cluster.ts'
import { hasKdc } from '../../../support/kdc.ts'
import {
  failOverAndBack,
  killActiveNameNode,
  startKerberosCluster,
  swapJournalNode,
} from '../../../support/kerberos-cluster.ts'

describe.skipIf(!hasKdc()).each(['integrity', 'authentication'] as const)(
  'hadoop.rpc.protection = %s',
  protection => {
    const teardown = new Teardown()
    let cluster: HadoopCluster

    beforeAll(async () => {
      const journalNodes = ['baton', 'java', 'baton'] as const
      const options = { teardown, protection, journalNodes, coordination: 'baton' } as const
      ;({ cluster } = await startKerberosCluster(options))
      await cluster.startControllers({ nn1: 'baton', nn2: 'java' })
    })
    afterAll(() => teardown.run())

    test('a client that requires more protection than the server offers gets a clear error', async () => {
      const args = ['-D', 'hadoop.rpc.protection=privacy', '-getServiceState', 'nn1']
      const { exitCode, stderr } = await cluster.baton('haadmin', args)
      expect(exitCode).toBe(255)
      expect(stderr).toContain('No common protection layer between client and server')
    })

    test("a failover works in both directions between Baton's and Hadoop's controllers", () =>
      failOverAndBack(cluster))
    test("a Java JournalNode can be replaced with Baton's, and back", () =>
      swapJournalNode(cluster))
    test('the standby replaces a killed NameNode', () => killActiveNameNode(cluster))
  },
)
