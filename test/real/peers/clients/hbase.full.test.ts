import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { Application } from '../../../support/application.ts'
import { Teardown, until } from '../../../support/child.ts'
import { classesOf, javaCommand, QUICK_JAVA } from '../../../support/java.ts'
import { siteXml } from '../../../support/site.ts'
import { APPLICATIONS } from '../../lab/clients.ts'
import { seconds } from '../../lab/history.ts'
import { AGENT_HOST, fullName } from '../../lab/hosts.ts'
import type { Hosts } from '../../lab/hosts.ts'
import { Lab } from '../../lab/lab.ts'
import { PORTS } from '../../lab/schedule.ts'
import { configuration, serverAddresses } from '../../lab/site-files.ts'

/*
 * HBase uses Baton's coordination servers, and an HDFS with Baton's controllers and JournalNodes. All
 * its processes share one host with the client agent, and keep their default timeouts.
 */

/** Without the agent, HBase cannot flush for over 120 s. The limit leaves room for a busy machine. */
const PAUSE_MS_MAX = 90_000
const OPENED_PACKAGES = 'java.lang java.lang.reflect java.nio java.io sun.nio.ch jdk.internal.misc'

const teardown = new Teardown()
afterAll(() => teardown.run())

function withHBaseSite(hosts: Hosts) {
  const keys = {
    'hbase.rootdir': 'hdfs://mycluster/hbase',
    'hbase.cluster.distributed': 'true',
    'hbase.zookeeper.quorum': serverAddresses(hosts, PORTS.zookeeper).join(','),
    'hbase.tmp.dir': hosts.disk(AGENT_HOST),
    'hbase.master.hostname': fullName(AGENT_HOST),
    'hbase.unsafe.regionserver.hostname': fullName(AGENT_HOST),
    'hbase.master.info.port': '-1',
    'hbase.regionserver.info.port': '-1',
    'hbase.master.wait.on.regionservers.mintostart': '2',
    // The region servers need new files for their write-ahead logs during the failover.
    'hbase.regionserver.logroll.period': '10000',
    // These two allow a table that flushes every few seconds.
    'hbase.table.sanity.checks': 'false',
    'hbase.hstore.blockingStoreFiles': '1000',
  }
  return { files: { 'hbase-site.xml': siteXml(keys) } }
}

test("HBase with the client agent fails no request and loses no row when the active NameNode's host loses power", async () => {
  const classes = classesOf('HBaseApplication', 'hbase')
  const lab = await Lab.start(teardown, 'servers=shared', withHBaseSite)
  const { hosts, logs } = lab.cluster
  const start = (main, name, args) => {
    const opens = OPENED_PACKAGES.split(' ').map(
      each => `--add-opens=java.base/${each}=ALL-UNNAMED`,
    )
    const options = {
      flags: ['-Xmx500m', ...QUICK_JAVA, ...opens],
      classPath: [configuration(hosts, AGENT_HOST), classes],
    }
    const command = hosts.asUser(AGENT_HOST, [...javaCommand('hbase', main, options), ...args])
    return teardown.start({ name, command, logFile: join(logs, `${name}.log`), stdin: 'pipe' })
  }
  const startTwo = (role, main, port) =>
    [1, 2].map(number =>
      start(`org.apache.hadoop.hbase.${role}.${main}`, `${role}${number}`, [
        `-Dhbase.${role}.port=${port + number}`,
        'start',
      ]),
    )
  const agent = await APPLICATIONS.agent(lab.cluster)
  const masters = startTwo('master', 'HMaster', 16_000)
  const daemons = [...masters, ...startTwo('regionserver', 'HRegionServer', 16_020)]
  for (const line of ['Master has completed initialization', 'Another master is the active']) {
    const hasLine = () => masters.some(({ log }) => log.includes(line))
    await until(`a master logs "${line}"`, hasLine, { everyMs: 500, watch: daemons })
  }
  const application = await Application.start(
    { startJava: (_, name, __, args) => start('HBaseApplication', name, args) },
    { name: 'hbase', ...agent, works: { log: 200, files: 100, flushes: 2000 } },
  )
  await lab.step('until-ready')
  const faultAt = Date.now()

  await lab.step('power-off host1')

  await lab.untilActive('nn2')
  const takeoverMs = Date.now() - faultAt
  // The host also ran a coordination server. Its clients' sessions last 40 s unless they move.
  await application.untilWorks(faultAt + 45_000)
  const { longestPause, failed, lost, verifiedCount } = await application.report(faultAt)
  process.stdout.write(
    `takeover after ${seconds(takeoverMs)}; longest pause ${seconds(longestPause.durationMs)} ` +
      `(${longestPause.work}); ${verifiedCount} rows read back\n`,
  )
  const ended = daemons.filter(({ exitCode }) => exitCode !== undefined).map(({ name }) => name)
  expect({ failed, lost, ended }).toEqual({ failed: [], lost: [], ended: [] })
  expect(verifiedCount).toBeGreaterThan(100)
  expect(longestPause.durationMs).toBeLessThan(PAUSE_MS_MAX)
  expect(lab.child('agent').log).toContain('reset the connection')
})
