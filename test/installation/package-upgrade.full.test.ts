/*
 * Upgrades a running cluster from the packages of the previous release, and goes back. Needs root,
 * and Debian's `debootstrap`, `systemd-container` and `rpm`.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ROOT, temporaryDirectory } from '../support/paths.ts'
import { canBoot } from './systemd/host.ts'
import { buildPackage, packageOfCommit, PREVIOUS_RELEASE } from './systemd/packages.ts'
import { untilLease } from './systemd/status.ts'
import { bootHost, configureHadoop, expectRestart, LONG_SESSION } from './package-host.ts'
import { startCluster, upload } from './package-host.ts'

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

/** Makes each failover wait for a script, so that the history records the steps of fencing. */
const SLOW_FENCING = {
  'dfs.ha.fencing.methods': 'shell(sleep 3)',
  'baton.zkfc.fence-dead-process': 'true',
}

test.runIf(canBoot).each(FORMATS)(
  'the $format upgrades the previous release without a failover, and that release still reads the data',
  async ({ format, upgrade, downgrade }) => {
    const { path: folder, remove } = temporaryDirectory('package-upgrade')
    onTestFinished(() => remove())
    const files = [
      await packageOfCommit(PREVIOUS_RELEASE, format),
      await buildPackage(folder, format),
    ]
    const host = await bootHost()
    const [previous, current] = await Promise.all(files.map(file => upload(host, file)))
    const baton = (line: string) => host.mustRun(`runuser -u hdfs -- baton ${line}`)
    const zkcli = (line: string) => baton(`zkcli -server zk1.example.com:2181 ${line}`)
    // The only JournalNode has restarted, so nn1 cannot write again and a switchover is refused.
    const failOver = async () => {
      await host.mustRun('systemctl stop namenode@nn1')
      await expect.poll(() => baton('haadmin -getServiceState nn2')).toBe('active')
      await host.mustRun('systemctl start namenode@nn1')
      expect(await untilLease(host)).toBe('nn2')
    }

    await host.mustRun(`${upgrade} ${previous}`)
    await configureHadoop(host, { core: LONG_SESSION, hdfs: SLOW_FENCING })
    await startCluster(host)
    await zkcli('create /previous old')
    const previousVersion = await baton('--version')
    expect(previousVersion).not.toContain(`${version} (`)

    await expectRestart(host, () => host.mustRun(`${upgrade} ${current}`))
    expect(await baton('--version')).toContain(`${version} (`)
    await host.mustRun('grep Apache /usr/lib/baton-ha/packages/NOTICE')
    expect(await zkcli('get /previous')).toBe('old')
    await zkcli('create /current new')
    // Each change of roles makes a NameNode read the edit log, and adds to the history.
    await failOver()
    const switchBack = 'runuser -u hdfs -- baton switchover nn1 --reason "after the upgrade"'
    await expect
      .poll(() => host.run(switchBack), { interval: 1_000 })
      .toMatchObject({ exitCode: 0 })
    expect(await untilLease(host)).toBe('nn1')
    // The previous release must also accept what only this one stores.
    await host.mustRun('grep outage /var/lib/baton-zkfc/*.events')
    await host.mustRun('grep fencingStep /var/lib/baton-zkfc-nn2/*.events')
    expect(await zkcli('get /hadoop-ha/mycluster')).toContain('nn2.example.com')

    await expectRestart(host, () => host.mustRun(`${downgrade} ${previous}`))
    expect(await baton('--version')).toBe(previousVersion)
    expect([await zkcli('get /previous'), await zkcli('get /current')]).toEqual(['old', 'new'])
    expect(await baton('history')).toContain('after the upgrade')
    expect(await baton('explain 2')).toContain('fencing waits for shell(sleep')
    await failOver()
  },
)
