import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { Application } from '../../harness/application.ts'
import { Teardown, until } from '../../harness/child.ts'
import { HdfsCluster } from '../../harness/hdfs-cluster.ts'
import { seconds } from '../../harness/host-cluster.ts'
import { classesOf, javaCommand, QUICK_JAVA, quickestHadoop } from '../../harness/java.ts'

/*
 * HBase uses Baton's coordination servers, and an HDFS with Baton's controllers and JournalNodes. All
 * its processes share one host with the client agent, and keep their default timeouts.
 */

/** Without the agent, HBase cannot flush for over 120 s. The limit leaves room for a busy machine. */
const PAUSE_MS_MAX = 90_000
const OPENED_PACKAGES = 'java.lang java.lang.reflect java.nio java.io sun.nio.ch jdk.internal.misc'

const teardown = new Teardown()
afterAll(() => teardown.run())

function writeHBaseSite({ hosts, hadoop, agentHost }: HdfsCluster): void {
  const keys = {
    'hbase.rootdir': 'hdfs://mycluster/hbase',
    'hbase.cluster.distributed': true,
    'hbase.zookeeper.quorum': hosts.ensemble.connectString,
    'hbase.tmp.dir': join(hadoop.directory, 'hbase'),
    'hbase.master.hostname': `host${agentHost}`,
    'hbase.unsafe.regionserver.hostname': `host${agentHost}`,
    'hbase.master.info.port': -1,
    'hbase.regionserver.info.port': -1,
    'hbase.master.wait.on.regionservers.mintostart': 2,
    // The region servers need new files for their write-ahead logs during the failover.
    'hbase.regionserver.logroll.period': 10_000,
    // These two allow a table that flushes every few seconds.
    'hbase.table.sanity.checks': false,
    'hbase.hstore.blockingStoreFiles': 1000,
  }
  const rows = Object.entries(keys).map(
    ([key, value]) => `<property><name>${key}</name><value>${value}</value></property>\n`,
  )
  const file = join(hadoop.configuration, 'hbase-site.xml')
  writeFileSync(file, `<configuration>\n${rows.join('')}</configuration>\n`)
}

test("HBase with the client agent fails no request and loses no row when the active NameNode's host loses power", async () => {
  const classes = classesOf('HBaseApplication', 'hbase')
  const cluster = await HdfsCluster.start(teardown, 'baton', { javaFlags: quickestHadoop() })
  const { hosts, hadoop, agentHost } = cluster
  writeHBaseSite(cluster)
  const start = (main, name, args) => {
    const opens = OPENED_PACKAGES.split(' ').map(
      each => `--add-opens=java.base/${each}=ALL-UNNAMED`,
    )
    const options = {
      flags: ['-Xmx500m', ...QUICK_JAVA, ...opens],
      classPath: [hadoop.configuration, classes],
    }
    const command = hosts.command(agentHost, [...javaCommand('hbase', main, options), ...args])
    const logFile = join(hadoop.directory, 'logs', `${name}.log`)
    return teardown.start({ name, command, logFile, cwd: hadoop.directory, stdin: 'pipe' })
  }
  const startTwo = (role, main, port) =>
    [1, 2].map(number =>
      start(`org.apache.hadoop.hbase.${role}.${main}`, `${role}${number}`, [
        `-Dhbase.${role}.port=${port + number}`,
        'start',
      ]),
    )
  const agent = await hosts.startClientAgent(agentHost)
  const masters = startTwo('master', 'HMaster', 16_000)
  const daemons = [...masters, ...startTwo('regionserver', 'HRegionServer', 16_020)]
  for (const line of ['Master has completed initialization', 'Another master is the active']) {
    const hasLine = () => masters.some(({ log }) => log.includes(line))
    await until(`a master logs "${line}"`, hasLine, { everyMs: 500, watch: daemons })
  }
  const application = await Application.start(
    { startJava: (_, name, __, args) => start('HBaseApplication', name, args) },
    {
      name: 'hbase',
      host: agentHost,
      settings: {},
      works: { log: 200, files: 100, flushes: 2000 },
    },
  )
  await hosts.untilReady('nn1')
  const faultAt = Date.now()

  await hosts.powerOff('nn1')

  const takeover = await hosts.takeover('nn2', faultAt)
  // The host also ran a coordination server. Its clients' sessions last 40 s unless they move.
  await application.untilWorks(faultAt + 45_000)
  const { longestPause, failed, lost, verifiedCount } = await application.report(faultAt)
  process.stdout.write(
    `takeover after ${seconds(takeover.totalMs)}; longest pause ${seconds(longestPause.durationMs)} ` +
      `(${longestPause.work}); ${verifiedCount} rows read back\n`,
  )
  const ended = daemons.filter(({ exitCode }) => exitCode !== undefined).map(({ name }) => name)
  expect({ failed, lost, ended }).toEqual({ failed: [], lost: [], ended: [] })
  expect(verifiedCount).toBeGreaterThan(100)
  expect(longestPause.durationMs).toBeLessThan(PAUSE_MS_MAX)
  expect(agent.log).toContain('reset the connection')
})
