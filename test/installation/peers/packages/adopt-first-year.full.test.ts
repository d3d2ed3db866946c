/**
 * The ordinary maintenance of an adopted cluster. Three hosts have Hadoop in the site's units, and
 * Debian's ZooKeeper. A client on a fourth host writes all the time, and exits if a write fails.
 * The upgrade leads from `OLD_HADOOP` to the release in BATON_TEST_HADOOP_HOME.
 */
import { expect, onTestFinished, test } from 'vitest'
import { HADOOP_HOME, isHadoop2 } from '../../../support/hadoop-release.ts'
import { jarsOf } from '../../../support/java.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { ZOOKEEPER_UPDATE } from '../../systemd/debian-zookeeper.ts'
import { JAVA_HOME } from '../../systemd/hadoop-hosts.ts'
import { canBoot, type SystemdHost } from '../../systemd/host.ts'
import { buildDeb } from '../../systemd/packages.ts'
import { CONF, JavaPair, PATIENTLY, type PairOptions } from './java-pair.ts'
import { NAMENODE_UNIT, nameNodeOn, Operator } from './operator.ts'

const OLD_HADOOP = '3.3.6'
const NEW_JAVA_HOME = '/usr/lib/jvm/default-java'
const HADOOP_ENV = `${CONF}/hadoop-env.sh`
const SLOWLY = { ...PATIENTLY, interval: 3000 }

const SITE: PairOptions = {
  hasZooKeeperService: true,
  hasClientHost: true,
  hdfs: {
    'dfs.replication': '2',
    'dfs.namenode.name.dir': '/srv/hadoop/dfs/name',
    'dfs.journalnode.edits.dir': '/srv/hadoop/journal',
    // A restarted JournalNode counts again in the next segment, by default after two minutes.
    'dfs.ha.log-roll.period': '10',
    'dfs.ha.tail-edits.period': '3',
  },
  prepare: installOldSoftware,
}

const YEAR = [
  adopt,
  tryToRemoveBaton,
  disableUnitByMistake,
  removeZooKeeperByMistake,
  updateZooKeeper,
  enlargeHeap,
  replaceJdk,
  upgradeHadoop,
  returnNameNodesToUnit,
  rebootAllHosts,
  undo,
]

test.runIf(canBoot && HADOOP_HOME !== '' && !isHadoop2)(
  'in a year of maintenance on adopted hosts, no write fails and no NameNode exits unasked',
  async () => {
    const made = temporaryDirectory('deb')
    onTestFinished(() => made.remove())
    const pair = await JavaPair.start(await buildDeb(made.path), 'units', SITE)
    const operator = await Operator.of(pair)
    const describeHosts = () => Promise.all([pair.files(), ...pair.hosts.map(partsOn)])
    const before = await describeHosts()

    await pair.whileWriting('/year', async () => {
      for (const event of YEAR) {
        process.stderr.write(`${new Date().toISOString()} ${event.name}\n`)
        await event(operator)
        await operator.expectUndisturbed()
      }
    })
    expect(await describeHosts()).toEqual(before)
  },
  3_600_000,
)

/**
 * Makes /opt/hadoop a link to the old release. Maven has only its jars, so it borrows the scripts of
 * the new one. Debian has one JDK, so the old JDK is a copy, unless BATON_TEST_HADOOP_JAVA names one.
 */
async function installOldSoftware(host: SystemdHost): Promise<void> {
  await host.copy(jarsOf(`hadoop@${OLD_HADOOP}`), '/opt/hadoop-old/share/hadoop/common/lib')
  await host.mustRun(`cd /opt; mv hadoop hadoop-new; ln -s hadoop-old hadoop
    for name in bin sbin libexec logs; do cp -a hadoop-new/$name hadoop-old; done
    for name in hdfs yarn mapreduce; do mkdir hadoop-old/share/hadoop/$name; done
    if jdk=$(readlink ${JAVA_HOME}); then rm ${JAVA_HOME}; cp -a $jdk ${JAVA_HOME}; fi`)
}

async function adopt(operator: Operator): Promise<void> {
  await operator.inTurn(operator.allHosts, host => host.mustRun('baton adopt all --yes'))
  await expectAdopted(operator)
}

async function tryToRemoveBaton({ active }: Operator): Promise<void> {
  const units = () =>
    active.property('baton-server baton-journalnode baton-zkfc', 'MainPID,UnitFileState')
  const before = await units()
  expect(await active.run('apt-get remove -y baton-ha')).toMatchObject({
    exitCode: 100,
    text: expect.stringMatching(/baton adopt all --undo[^]*BATON_FORCE_REMOVAL=1/),
  })
  expect(await units()).toBe(before)
  expect(await active.mustRun('dpkg -s baton-ha')).toMatch(/^Status: \w+ ok installed$/m)
}

async function disableUnitByMistake({ standby }: Operator): Promise<void> {
  await standby.mustRun(`systemctl disable ${NAMENODE_UNIT}`)
  expect(await bootObstaclesOn(standby)).toEqual([`namenode: ${NAMENODE_UNIT} is disabled`])
  await standby.mustRun(`systemctl enable ${NAMENODE_UNIT}`)
  expect(await bootObstaclesOn(standby)).toEqual([])
}

/** The removal stops Baton's server, and deletes the link to the directory of zoo.cfg. */
async function removeZooKeeperByMistake(operator: Operator): Promise<void> {
  await operator.inTurn([operator.pair.hosts[2]], async host => {
    await host.mustRun('apt-get remove -y zookeeperd zookeeper')
    expect(await bootObstaclesOn(host)).toEqual([expect.stringMatching(/^server: .*zoo\.cfg/)])
    await host.mustRun('apt-get install -y /opt/zookeeper-packages/zookeeper*.deb')
    expect(await bootObstaclesOn(host)).toEqual([])
  })
  await expectAdopted(operator)
}

async function updateZooKeeper(operator: Operator): Promise<void> {
  for (const host of operator.allHosts) {
    await host.mustRun('sudo -u hdfs baton ok-to-stop server --wait 300')
    const before = await host.property('baton-server', 'MainPID')
    await host.mustRun(`apt-get install -y ${ZOOKEEPER_UPDATE}/*.deb`)
    expect(await host.mustRun('dpkg --audit; dpkg-query -W zookeeperd')).toMatch(
      /^zookeeperd\t\S+update$/,
    )
    // The package restarts its service, whose name now acts on Baton's server.
    expect(await host.property('baton-server', 'MainPID')).not.toBe(before)
  }
  await expectAdopted(operator)
}

async function enlargeHeap(operator: Operator): Promise<void> {
  await operator.inTurn(operator.nameNodeHosts, async host => {
    await host.mustRun(`echo 'export HDFS_NAMENODE_OPTS=-Xmx600m' >>${HADOOP_ENV}
      service hadoop-hdfs-namenode restart`)
    expect(await nameNodeOn(host)).toMatchObject({ heap: '-Xmx600m', unit: NAMENODE_UNIT })
  })
}

/** On the NameNodes' hosts, the old JDK is removed before hadoop-env.sh names the new one. */
async function replaceJdk(operator: Operator): Promise<void> {
  await operator.inTurn(operator.nameNodeHosts, async host => {
    expect(await nameNodeOn(host)).toMatchObject({ java: `${JAVA_HOME}/bin/java` })
    await host.mustRun(`rm -r ${JAVA_HOME}`)
    expect(await bootObstaclesOn(host)).toEqual([
      expect.stringMatching(`^namenode: .*${JAVA_HOME} does not exist`),
    ])
    await host.mustRun(`sed -i 's,=${JAVA_HOME},=${NEW_JAVA_HOME},' ${HADOOP_ENV}`)
    expect(await bootObstaclesOn(host)).toEqual([])
    await host.mustRun(`systemctl restart ${NAMENODE_UNIT}`)
    await expectNewSettings(host)
  })
}

/** Follows "HDFS Rolling Upgrade" in Hadoop's manual. */
async function upgradeHadoop(operator: Operator): Promise<void> {
  const { pair } = operator
  const rollingUpgrade = (action: string) =>
    pair.as(pair.client, `hdfs dfsadmin -rollingUpgrade ${action}`)
  const linkNewRelease = 'ln -sfn hadoop-new /opt/hadoop'
  const version = await newVersion(pair)
  expect(version).not.toBe(OLD_HADOOP)
  await untilVersion(operator, OLD_HADOOP)

  await rollingUpgrade('prepare')
  await expect.poll(() => rollingUpgrade('query'), SLOWLY).toContain('Proceed with rolling upgrade')
  await operator.inTurn(operator.nameNodeHosts, async host => {
    await pair.as(host, 'hdfs --daemon stop namenode')
    await host.mustRun(linkNewRelease)
    await pair.as(host, 'hdfs --daemon start namenode -rollingUpgrade started')
  })
  for (const [done, host] of [pair.hosts[2], pair.client].entries()) {
    await host.mustRun(
      `systemctl stop hadoop-hdfs-datanode; ${linkNewRelease}; systemctl start hadoop-hdfs-datanode`,
    )
    const upgraded = async () =>
      (await versionsOn(operator.pair, operator.active)).dataNodes.filter(one => one === version)
    await expect.poll(upgraded, SLOWLY).toHaveLength(done + 1)
  }
  await untilVersion(operator, version)
  expect(await rollingUpgrade('finalize')).toContain('Rolling upgrade is finalized')
}

async function returnNameNodesToUnit(operator: Operator): Promise<void> {
  await operator.inTurn(operator.nameNodeHosts, async host => {
    expect(await host.property(NAMENODE_UNIT, 'ActiveState')).toBe('inactive')
    await host.mustRun('baton adopt namenode --yes')
    await expectNewSettings(host)
  })
  await expectAdopted(operator)
}

async function rebootAllHosts(operator: Operator): Promise<void> {
  for (const host of operator.allHosts) expect(await bootObstaclesOn(host)).toEqual([])
  await operator.inTurn(operator.allHosts, host => host.reboot())
  await expectAdopted(operator)
  await untilVersion(operator, await newVersion(operator.pair))
}

/** The way back keeps the changes of the year. */
async function undo(operator: Operator): Promise<void> {
  await operator.inTurn(operator.allHosts, host => host.mustRun('baton adopt all --undo --yes'))
  for (const host of operator.nameNodeHosts) await expectNewSettings(host)
  await untilVersion(operator, await newVersion(operator.pair))
}

/** Lists the units that listen on the ports of ZooKeeper, the controller and the JournalNode. */
async function partsOn(host: SystemdHost): Promise<string[]> {
  const units = await host.mustRun(`for port in 2181 8019 8485; do
    ss -Hltnp sport $port | grep -oP 'pid=\\K\\d+' | sort -u | xargs -r ps -o unit:60= -p; done`)
  return units.split(/\s+/)
}

/** Checks that only Baton's parts run, and that the site's unit would restart each NameNode. */
async function expectAdopted({ allHosts, nameNodeHosts }: Operator): Promise<void> {
  for (const host of allHosts) {
    const parts = ['server', ...(nameNodeHosts.includes(host) ? ['zkfc'] : []), 'journalnode']
    await expect
      .poll(() => partsOn(host), SLOWLY)
      .toEqual(parts.map(part => `baton-${part}.service`))
    await host.mustRun("! pgrep -af '[Q]uorumPeerMain|[D]proc_(zkfc|journalnode)'")
  }
  for (const host of nameNodeHosts) {
    expect(await nameNodeOn(host)).toMatchObject({ unit: NAMENODE_UNIT })
    expect(await host.property(NAMENODE_UNIT, 'Restart')).toBe('on-failure')
  }
}

async function expectNewSettings(host: SystemdHost): Promise<void> {
  const java = await host.mustRun(`realpath ${NEW_JAVA_HOME}/bin/java`)
  expect(await nameNodeOn(host)).toMatchObject({ java, heap: '-Xmx600m', unit: NAMENODE_UNIT })
}

/** Returns why daemons would not start at the next boot, according to `baton check`. */
async function bootObstaclesOn(host: SystemdHost): Promise<string[]> {
  const { stdout, text } = await host.run('baton check --json')
  const { boot, findings } = JSON.parse(stdout)
  const failing = boot.filter(({ starts }) => starts === 'no')
  expect(
    findings.filter(({ rule }) => /-at-boot$|^shell-profile-lost$/.test(rule)),
    text,
  ).toHaveLength(failing.length)
  return boot.filter(({ starts }) => starts !== 'yes').map(({ daemon, why }) => `${daemon}: ${why}`)
}

function newVersion({ client }: JavaPair): Promise<string> {
  return client.mustRun(
    "ls /opt/hadoop-new/share/hadoop/common | grep -oP '^hadoop-common-\\K[\\d.]+(?=\\.jar)'",
  )
}

/** Returns the versions of the host's NameNode, and of the DataNodes that have registered there. */
async function versionsOn(pair: JavaPair, host: SystemdHost) {
  const { SoftwareVersion, LiveNodes } = await pair.beanOn(host, 'NameNodeInfo')
  const dataNodes = Object.values<{ version: string }>(JSON.parse(LiveNodes))
  return { nameNode: SoftwareVersion, dataNodes: dataNodes.map(({ version }) => version) }
}

async function untilVersion({ pair, nameNodeHosts }: Operator, version: string): Promise<void> {
  for (const host of nameNodeHosts) {
    await expect
      .poll(() => versionsOn(pair, host), SLOWLY)
      .toEqual({ nameNode: version, dataNodes: [version, version] })
  }
}
