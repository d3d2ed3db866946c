/** The playbooks replace the JournalNodes and controllers of real NameNodes while a client writes. */
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { temporaryDirectory } from '../../../support/paths.ts'
import { canBoot } from '../../systemd/host.ts'
import { buildDeb } from '../../systemd/packages.ts'
import { activeOf, CONF, JavaPair } from '../packages/java-pair.ts'
import { Ansible } from './ansible.ts'

const { path: folder, remove } = temporaryDirectory('ansible')
afterAll(remove)

test.runIf(canBoot)(
  'the playbooks finish a migration that those of release 0.6.0 have begun, and go back',
  async () => {
    const pair = await JavaPair.start(await buildDeb(folder), 'units')
    const { hosts } = pair
    const [first, second] = hosts
    const groups = { journalnodes: hosts, namenodes: [first, second] }
    // baton adopt serves the first host in spite of these settings, and refuses a host of Ambari.
    await hosts[2].write('/etc/ambari-agent/conf/ambari-agent.ini', '')
    const vars = {
      baton_hdfs_group: 'hadoop',
      unused: { zkfc: { start: '/bin/false', stop: '/bin/false' } },
      baton_java_commands: `{{ unused if inventory_hostname == '${first.name}' else {} }}`,
    }
    const ansible = await Ansible.create(folder, groups, vars)
    const before = await pair.daemons()
    // A NameNode would exit without a majority of the JournalNodes, or if it were fenced.
    const pids = () =>
      Promise.all(groups.namenodes.map(host => host.property('hadoop-hdfs-namenode', 'MainPID')))
    const [, standbyPid] = await pids()

    // Only baton adopt resolves a site file's reference to a flag of the JVM.
    for (const host of hosts.slice(1))
      await host.mustRun(`sed -i 's,[$]{base},/srv/hadoop,' ${CONF}/hdfs-site.xml`)

    // The way back of release 0.6.0 leaves this file behind.
    const leftover = '/etc/systemd/system/baton-zkfc.service.d/from-java.conf'
    await first.write(leftover, '[Service]\nUser=nobody\n')
    const planned = await ansible.mustPlay('from-java.yml', '--check', '--tags=controllers')
    expect(planned).toContain('Stop the controller')
    expect(await pair.daemons()).toEqual(before)

    await pair.whileWriting('/ansible', async () => {
      const older = join(await ansible.olderPlaybooks('0.6.0'), 'from-java.yml')
      await ansible.mustPlay(older, '--tags=controllers', `--limit=${second.name}`)
      await ansible.mustPlay('from-java.yml')
      const moved = (await pair.daemons()).filter(line => /(?:journalnode|zkfc) baton/.test(line))
      expect(moved).toHaveLength(5)
      expect(await hosts[2].property('baton-journalnode', 'Group')).toBe('hadoop')
      await hosts[2].mustRun('! test -e /var/lib/baton-adopt')
      expect(await activeOf(pair)).toBe(1)
      expect(await first.property('hadoop-hdfs-namenode', 'Restart')).toBe('on-failure')
      expect(await first.property('hadoop-hdfs-namenode', 'NRestarts')).toBe('0')
      const [restartedPid] = await pids()

      await ansible.mustPlay('to-java.yml')
      expect(await pids()).toEqual([restartedPid, standbyPid])
    })
    expect(await pair.daemons()).toEqual(before)
    expect(await second.property('hadoop-hdfs-zkfc', 'UnitFileState')).toBe('enabled')
    expect(await activeOf(pair)).toBe(0)
  },
  1_800_000,
)
