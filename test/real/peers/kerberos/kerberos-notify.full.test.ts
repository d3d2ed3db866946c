import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { hasKdc } from '../../../support/kdc.ts'
import { startKerberosCluster } from '../../../support/kerberos-cluster.ts'

const teardown = new Teardown()
afterEach(() => teardown.run())

test.skipIf(!hasKdc())(
  'a controller without a ticket cache notifies that no standby can take over',
  async () => {
    const { cluster } = await startKerberosCluster({
      teardown,
      journalNodes: ['baton', 'baton', 'baton'],
      coordination: 'baton',
      launcher: name => (name === 'zkfc-nn1' ? ['env', '-u', 'KRB5CCNAME'] : []),
    })
    const news = join(cluster.directory, 'news')
    writeFileSync(news, '')
    cluster.configure({ hdfs: { 'baton.zkfc.notify': `echo "$BATON_NEWS" >> ${news}` } })
    await cluster.startControllers({ nn1: 'baton', nn2: 'baton' })
    await cluster.nameNodes.get('nn2')?.kill()
    await expect
      .poll(() => readFileSync(news, 'utf8'), { timeout: 240_000 })
      .toContain('No standby can take over: nn2 is down')
  },
)
