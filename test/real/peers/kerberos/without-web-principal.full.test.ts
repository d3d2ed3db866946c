import { get } from 'node:http'
import { afterEach, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { hasKdc } from '../../../support/kdc.ts'
import { startKerberosCluster, startRealm } from '../../../support/kerberos-cluster.ts'

const teardown = new Teardown()
afterEach(() => teardown.run())

/** Asks for the first segment under a JournalNode's name, from an address that no daemon has. */
function askAsStranger(port: number): Promise<number | undefined> {
  const path = '/getJournal?jid=mycluster&segmentTxId=1&user.name=hdfs'
  return new Promise((resolve, reject) => {
    const options = { host: '127.0.0.1', port, path, localAddress: '127.0.0.99' }
    get(options, reply => resolve(reply.resume().statusCode)).on('error', reject)
  })
}

test.skipIf(!hasKdc())(
  "without HTTP/ principals, Hadoop's NameNodes and JournalNode download edits, and a stranger cannot",
  async () => {
    const realm = await startRealm(teardown)
    const { cluster } = await startKerberosCluster(
      {
        teardown,
        core: { 'hadoop.http.authentication.type': 'simple' },
        hdfs: {
          'dfs.web.authentication.kerberos.keytab': realm.keytabs.jn,
          'dfs.ha.tail-edits.in-progress': 'false',
          'dfs.journalnode.sync.interval': '1000',
        },
        journalNodes: ['baton', 'java', 'baton'],
        coordination: 'baton',
      },
      realm,
    )
    await cluster.startControllers({ nn1: 'baton', nn2: 'baton' })

    // Only Baton's JournalNodes get this edit, so both nn2 and Hadoop's JournalNode need them.
    await cluster.journalNodes.get(1).kill()
    expect(await cluster.probe.makeDirectory('nn1', '/last')).toBe(true)
    await cluster.nameNodes.get('nn1').kill()
    await cluster.untilActive('nn2')
    expect(await cluster.probe.makeDirectory('nn2', '/last/below')).toBe(true)
    await cluster.startJournalNode(1, 'java')
    await cluster.probe.rollEdits('nn2')
    await until("Hadoop's JournalNode has fetched a segment", () =>
      cluster.journalNodes.get(1).child.log.includes('Downloaded file'),
    )

    const node = cluster.journalNodes.get(0)
    expect(await askAsStranger(node.http.port)).toBe(403)
    await until('the refusal is logged', () =>
      /127\.0\.0\.99.*trust-user-name=true/.test(node.child.log),
    )
  },
)
