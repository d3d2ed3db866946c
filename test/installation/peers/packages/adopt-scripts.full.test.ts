/** These cases need Hadoop's own scripts: see `support/hadoop-release.ts`. */
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { HADOOP_HOME, isHadoop2 } from '../../../support/hadoop-release.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { canBoot } from '../../systemd/host.ts'
import { buildDeb } from '../../systemd/packages.ts'
import { activeOf, CONF, eachHost, expectRestart, JavaPair, PATIENTLY } from './java-pair.ts'

const LIMIT_MS = 1_800_000
const canRun = canBoot && HADOOP_HOME !== ''
const made = temporaryDirectory('deb')
afterAll(() => made.remove())
let deb = ''
beforeAll(async () => {
  if (canRun) deb = await buildDeb(made.path)
})

/** Adopts all hosts, runs `between`, and checks that the way back restores everything. */
async function thereAndBack(pair: JavaPair, between: () => Promise<void>): Promise<void> {
  const [daemons, files] = await Promise.all([pair.daemons(), pair.files()])
  const thereMs = await pair.whileWriting('/there', () => eachHost(pair, 0))
  expect((await pair.daemons()).filter(line => !line.endsWith('.service'))).toEqual([])
  expect(await pair.hosts[0].mustRun('ls /opt/hadoop/logs/*namenode*.log | wc -l')).toBe('1')
  await between()
  const active = await activeOf(pair)
  await vi.waitFor(() => pair.hosts[2].mustRun('baton adopt all --undo --dry-run'), PATIENTLY)
  const backMs = await pair.whileWriting('/back', () => eachHost(pair, active, '--undo'))
  expect([await pair.daemons(), await pair.files()]).toEqual([daemons, files])
  expect(Math.max(thereMs, backMs)).toBeLessThanOrEqual(5000)
}

test.runIf(canRun && !isHadoop2)(
  'after the adoption of a tarball with Kerberos, stop-dfs.sh and start-dfs.sh act on the units, and a reboot starts them',
  async () => {
    const pair = await JavaPair.start(deb, 'scripts', { isSecured: true })
    const [first, , third] = pair.hosts
    await thereAndBack(pair, async () => {
      const adopted = await pair.daemons()
      expect(await pair.as(first, 'hdfs --daemon status zkfc')).toContain('in baton-zkfc.service')
      await pair.as(first, 'stop-dfs.sh')
      expect((await pair.daemons()).filter(line => !line.includes(' server '))).toEqual([])
      await pair.as(first, 'start-dfs.sh')
      await activeOf(pair)
      expect(await pair.daemons()).toEqual(adopted)
      await expect(pair.as(first, 'sudo -n systemctl stop baton-server.service')).rejects.toThrow()
      await first.mustRun('mv /etc/sudoers.d/baton-adopt-zkfc /root')
      await expect(pair.as(first, 'hdfs --daemon stop zkfc')).rejects.toThrow(
        'As root, run: systemctl stop baton-zkfc.service',
      )

      await Promise.all(pair.hosts.map(host => host.reboot()))
      await third.mustRun('install -d -o hadoop /run/hadoop')
      await pair.as(third, 'hdfs --daemon start datanode')
      await activeOf(pair)
      expect(await pair.daemons()).toEqual(adopted)
    })
    await pair.as(first, 'hdfs --daemon stop journalnode; ! pgrep -f "[D]proc_journalnode"')
  },
  LIMIT_MS,
)

test.runIf(canRun && isHadoop2)(
  'with init scripts, status warns if a NameNode leaves its unit, and another adoption brings it back',
  async () => {
    const pair = await JavaPair.start(deb, 'initScripts')
    const [first] = pair.hosts
    await thereAndBack(pair, async () => {
      // These hosts lack pam_systemd, so su leaves the NameNode in the init script's unit.
      await first.mustRun('systemctl stop hadoop-hdfs-namenode')
      // "su -" drops the unit's variables, so the operator adds the flag, as baton adopt advises.
      await first.mustRun(`cp ${CONF}/hadoop-env.sh /tmp/saved-env.sh
        printf '\\nexport HADOOP_NAMENODE_OPTS+=" -XX:+StartAttachListener"\\n' >>${CONF}/hadoop-env.sh`)
      await pair.as(first, 'hadoop-daemon.sh start namenode')
      await pair.untilStatus(/nn1 can take over[^]*WARNING nn1: no systemd unit would restart/)
      await first.mustRun('baton adopt namenode --yes')
      await expectRestart(pair, first)
      await first.mustRun(`cp /tmp/saved-env.sh ${CONF}/hadoop-env.sh`)
      const adopted = await pair.daemons()
      await Promise.all(pair.hosts.map(host => host.reboot()))
      await activeOf(pair)
      expect(await pair.daemons()).toEqual(adopted)
    })
  },
  LIMIT_MS,
)
