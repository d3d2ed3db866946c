/** Tests `baton drill` on real NameNodes whose web ports accept only HTTPS. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { sslSite, writeStores } from '../../../support/certificates.ts'
import { Teardown, until } from '../../../support/child.ts'
import { HadoopCluster, otherThan } from '../../../support/hadoop-cluster.ts'
import { QUICK_JAVA } from '../../../support/java.ts'
import { BATON, temporaryDirectory } from '../../../support/paths.ts'

const teardown = new Teardown()
let cluster

beforeAll(async () => {
  const { path, remove } = temporaryDirectory('drill')
  teardown.add(remove)
  const stores = writeStores(path)
  cluster = await HadoopCluster.start({
    teardown,
    core: {
      'ha.health-monitor.rpc-timeout.ms': '5000',
      'ha.failover-controller.graceful-fence.rpc-timeout.ms': '2000',
    },
    hdfs: {
      'dfs.http.policy': 'HTTPS_ONLY',
      'dfs.ha.fencing.methods': 'shell(fuser -s -k -KILL -n tcp $target_port)',
    },
    files: {
      'ssl-server.xml': sslSite('server', stores),
      'ssl-client.xml': sslSite('client', stores),
    },
    // Hadoop's own scripts pass this flag. Without it, WebHDFS fails on Java 17.
    javaFlags: [...QUICK_JAVA, '--add-opens=java.base/java.lang=ALL-UNNAMED'],
  })
  await cluster.startControllers({ nn1: 'baton', nn2: 'baton' })
})
afterAll(() => teardown.run())

async function untilReady() {
  const isReady = async () => (await cluster.baton('status', [])).exitCode === 0
  await until('a failover would work', isReady, { everyMs: 500 })
}

test('if baton drill is killed during a fault, it leaves no process suspended, and the same NameNode stays active', async () => {
  await untilReady()
  const drill = teardown.start({
    name: 'drill',
    command: [...BATON, 'drill', 'isolate', '-ns', 'mycluster'],
    logFile: join(cluster.directory, 'drill.log'),
    env: { HADOOP_CONF_DIR: cluster.configuration },
    stdin: 'pipe',
  })
  await until('it asks', () => drill.log.includes('Go on?'), { watch: [drill] })
  drill.type('Y')
  const victims = [cluster.nameNodes.get('nn1'), cluster.controllers.get('nn1')]
  const standStill = () =>
    victims.map(({ pid }) => /^State:\s+T/m.test(readFileSync(`/proc/${pid}/status`, 'utf8')))
  await until('both stand still', () => !standStill().includes(false), {
    watch: [drill],
    everyMs: 5,
  })
  await drill.kill()
  await until('both go on', () => !standStill().includes(true))
  expect(await cluster.active()).toBe('nn1')
  await untilReady()
  expect(await cluster.active()).toBe('nn1')
})

test.each(['isolate', 'hang', 'kill'])(
  'during baton drill %s, the standby takes over once, and no acknowledged write is lost',
  async kind => {
    const from = await cluster.active()
    const to = otherThan(from)
    const args = [kind, '-ns', 'mycluster', '--json']
    const { exitCode, stdout, text } = await cluster.baton('drill', args, 'Y')
    expect(exitCode, text).toBe(0)
    const result = JSON.parse(stdout)
    const row = { from, to, kept: true, falseFailoverCount: 0 }
    expect(result).toMatchObject({ rows: [row], lostCount: 0, twoActiveCount: 0, broken: [] })
    expect(result.acknowledgedCount).toBeGreaterThan(0)
    expect(result.rows[0].writeOutageMs).toBeLessThan(60_000)
    // The old NameNode was fenced, or killed by the drill itself.
    await cluster.nameNodes.get(from).exited
    await cluster.startNameNode(from)
    await cluster.untilStandby(from)
    await untilReady()
  },
)
