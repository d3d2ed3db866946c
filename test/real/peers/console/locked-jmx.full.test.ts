import { afterEach, expect, test } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { HadoopCluster } from '../../../support/hadoop-cluster.ts'
import { hasKdc } from '../../../support/kdc.ts'
import { startKerberosCluster } from '../../../support/kerberos-cluster.ts'

/* Real NameNodes let only administrators read `/jmx`. Each test follows one half of the advice. */

const REQUIRES_ADMIN = 'hadoop.security.instrumentation.requires.admin'
const teardown = new Teardown()
afterEach(() => teardown.run())

const OPTIONS = {
  teardown,
  core: { [REQUIRES_ADMIN]: 'true', 'hadoop.security.authorization': 'true' },
  coordination: 'baton',
  journalNodes: ['baton', 'baton', 'baton'],
} as const

async function findLocks(cluster: HadoopCluster, command: 'status' | 'check') {
  const json = JSON.parse((await cluster.baton(command, ['--json'])).stdout)
  const { findings } = command === 'status' ? json.nameservices[0] : json
  return findings.filter(({ rule }) => rule === 'jmx-locked' || rule === 'not-told')
}

async function expectAdviceToWork(
  cluster: HadoopCluster,
  key: string,
  value: string,
): Promise<void> {
  await cluster.startControllers({ nn1: 'baton', nn2: 'baton' })
  const warning = { rule: 'jmx-locked', severity: 'warning', remedy: expect.stringContaining(key) }
  for (const command of ['status', 'check'] as const) {
    await expect
      .poll(() => findLocks(cluster, command), { interval: 500 })
      .toContainEqual(expect.objectContaining(warning))
  }
  expect(cluster.controllers.get('nn1')?.log).toContain(key)

  cluster.configure(
    key === REQUIRES_ADMIN ? { core: { [key]: value } } : { hdfs: { [key]: value } },
  )
  await cluster.nameNodes.get('nn2')?.stop()
  await cluster.startNameNode('nn2')
  const switches = async () => (await cluster.baton('switchover', [])).exitCode === 0
  await until('baton switchover succeeds', switches, { everyMs: 500 })
  await cluster.nameNodes.get('nn1')?.stop()
  await cluster.startNameNode('nn1')
  await cluster.untilStandby('nn1')
  for (const command of ['status', 'check'] as const) {
    await expect.poll(() => findLocks(cluster, command), { interval: 500 }).toEqual([])
  }
}

test('status, check and the log report a locked /jmx, until requires.admin is turned off', async () => {
  await expectAdviceToWork(await HadoopCluster.start(OPTIONS), REQUIRES_ADMIN, 'false')
})

test.skipIf(!hasKdc())(
  "with Kerberos, it is enough to make the NameNodes' user an administrator",
  async () => {
    const { cluster } = await startKerberosCluster(OPTIONS)
    await expectAdviceToWork(cluster, 'dfs.cluster.administrators', 'hdfs')
  },
)
