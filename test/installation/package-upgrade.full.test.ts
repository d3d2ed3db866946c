/*
 * Upgrades three hosts from the packages of the previous release as the manual says, and goes back.
 * Needs root, and Debian's `debootstrap`, `systemd-container` and `rpm`.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ROOT, temporaryDirectory } from '../support/paths.ts'
import { writeSite } from '../support/site.ts'
import { canBoot, hostAddress, type SystemdHost } from './systemd/host.ts'
import { buildPackage, packageOfCommit, PREVIOUS_RELEASE } from './systemd/packages.ts'
import { untilLease } from './systemd/status.ts'
import { NEEDRESTART_EXEMPTION, upgradeHost } from './systemd/upgrade.ts'
import { bootHosts, EDITS, lockZxid, NAME_NODE, upload, writeNameNodeUnit } from './package-host.ts'

const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))

/** The commands of each format. `upgrade` accepts only a newer version. */
const FORMATS = [
  {
    format: 'deb',
    upgrade: 'dpkg --force-unsafe-io --refuse-downgrade --skip-same-version -i',
    downgrade: 'dpkg --force-unsafe-io -i',
  },
  // `--nodeps` is needed, because rpm's database does not know Debian's libraries.
  { format: 'rpm', upgrade: 'rpm -U --nodeps', downgrade: 'rpm -U --nodeps --oldpackage' },
] as const

const SITE = {
  // A restarted controller keeps its session even on a busy machine.
  core: { 'ha.zookeeper.session-timeout.ms': '20000' },
  hdfs: {
    'dfs.journalnode.edits.dir': EDITS,
    'dfs.namenode.name.dir': 'file:///home/hdfs/name',
    'dfs.ha.fencing.methods': 'shell(/bin/false)',
  },
}

const baton = (host: SystemdHost, line: string) => host.mustRun(`runuser -u hdfs -- baton ${line}`)
const zkcli = (host: SystemdHost, line: string) => baton(host, `zkcli -server localhost ${line}`)

/** Starts the cluster of the sample files with reference NameNodes, of which nn1 is active. */
async function startSampleCluster(hosts: readonly SystemdHost[], conf: string): Promise<void> {
  const [first, second] = hosts
  const names = [1, 2, 3].map(
    id =>
      `${hostAddress(id)} nn${id}.example.com jn${id}.example.com zk${id}.example.com host${id}\n`,
  )
  writeSite(conf, SITE)
  await Promise.all(
    hosts.map(async (host, at) => {
      await host.write('/etc/hosts', `127.0.0.1 localhost\n${names.join('')}`)
      await host.copy(conf, '/etc/hadoop/conf')
      await writeNameNodeUnit(host)
      await host.mustRun(`install -d -o hdfs /home/hdfs; echo ${at + 1} >/var/lib/baton-server/myid
        systemctl enable --now baton-server baton-journalnode`)
    }),
  )
  await baton(first, 'zkfc -formatZK -nonInteractive')
  await first.mustRun(`runuser -u hdfs -- ${NAME_NODE} nn1 --format`)
  await first.mustRun('systemctl enable --now namenode@nn1 baton-zkfc')
  await untilLease(first, 0)
  await second.mustRun('systemctl enable --now namenode@nn2 baton-zkfc')
  expect(await untilLease(first)).toBe('nn1')
}

/** Installs a package on the hosts in their order, and checks that the election lock stays. */
async function expectNoFailover(hosts: readonly SystemdHost[], install: string, file: string) {
  const roles = async () => [await untilLease(hosts[0]), await lockZxid(hosts[0])]
  const before = await roles()
  for (const host of hosts) await upgradeHost(host, `${install} ${await upload(host, file)}`)
  expect(await roles()).toEqual(before)
}

test.runIf(canBoot).each(FORMATS)(
  'the $format upgrades the previous release without a failover, and that release still reads the data',
  async ({ format, upgrade, downgrade }) => {
    const { path: folder, remove } = temporaryDirectory('package-upgrade')
    onTestFinished(() => remove())
    const previous = await packageOfCommit(PREVIOUS_RELEASE, format)
    const current = await buildPackage(folder, format)
    const hosts = await bootHosts(3)
    const [first, second, third] = hosts
    for (const host of hosts) await host.mustRun(`${upgrade} ${await upload(host, previous)}`)
    await startSampleCluster(hosts, join(folder, 'conf'))
    await zkcli(first, 'create /previous old')
    const previousVersion = await baton(first, '--version')
    expect(previousVersion).not.toContain(`${version} (`)

    await expectNoFailover([second, third, first], upgrade, current)
    expect(await baton(first, '--version')).toContain(`${version} (`)
    await first.mustRun('grep Apache /usr/lib/baton-ha/packages/NOTICE')
    await first.mustRun(`grep baton- ${NEEDRESTART_EXEMPTION}`)
    await zkcli(first, 'create /current new')

    // A lost host leaves the most detailed events, which the previous release must accept too.
    await first.powerOff()
    expect(await untilLease(second, 0)).toBe('nn2')
    await first.powerOn()
    await second.mustRun('grep failedMethods /var/lib/baton-zkfc/*.events')

    await expectNoFailover([first, third, second], downgrade, previous)
    for (const host of hosts) {
      expect(await baton(host, '--version')).toBe(previousVersion)
      expect(await zkcli(host, 'get /previous')).toBe('old')
      expect(await zkcli(host, 'get /current')).toBe('new')
    }
    expect(await baton(second, 'explain')).toContain('shell(/bin/false)')
    // The change of roles makes nn1 read the edit log that both releases have written.
    await baton(first, 'ok-to-stop journalnode server --wait 300')
    await baton(first, 'switchover nn1')
    expect(await untilLease(first)).toBe('nn1')
  },
  900_000,
)
