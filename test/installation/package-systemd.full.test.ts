import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { StatusJson } from '@baton/diagnosis/status'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { clientFile, REALM } from '../support/kdc.ts'
import { ROOT, temporaryDirectory } from '../support/paths.ts'
import { canBoot } from './systemd/host.ts'
import { untilLogged } from './systemd/journal.ts'
import { buildDeb } from './systemd/packages.ts'
import { untilLease } from './systemd/status.ts'
import {
  bootWithDeb,
  configureHadoop,
  EDITS,
  expectGuardedRemoval,
  expectRestart,
  installDeb,
  LONG_SESSION,
  runningUnits,
  startCluster,
  UNITS,
  upload,
} from './package-host.ts'

/*
 * Runs the .deb under the real systemd, with the shipped units and accounts. Needs root, and
 * Debian's `debootstrap` and `systemd-container`. CI runs this file, and leaves the slower cases
 * of package-starts.full.test.ts to `test:full`.
 */

const { path: folder, remove } = temporaryDirectory('package-systemd')
afterAll(() => remove())
let deb = ''

describe.runIf(canBoot)('the .deb under systemd', () => {
  beforeAll(async () => {
    deb = await buildDeb(join(folder, 'made'))
  })

  test('an installation starts nothing, and its units have documentation and a sandbox', async () => {
    const host = await bootWithDeb(deb)
    expect(await runningUnits(host)).toEqual([])
    expect((await host.run('command -v node')).exitCode).not.toBe(0)
    const verify = 'systemd-analyze verify --man=no /usr/lib/systemd/system/baton-*'
    expect(await host.run(verify)).toMatchObject({ exitCode: 0, text: '' })
    for (const unit of [
      'baton-server',
      'baton-journalnode',
      'baton-console',
      'baton-client-agent',
      'baton-zkfc',
    ]) {
      const [page, file = ''] = (await host.property(unit, 'Documentation')).split(' ')
      expect(page).toContain('man:baton(1)')
      await host.mustRun(`ls /usr/share/man/man1/baton.1.gz ${file.replace('file:', '')}`)
      // The threshold is in tenths.
      if (unit !== 'baton-zkfc')
        await host.mustRun(`systemd-analyze security --threshold=39 ${unit}`)
    }
  })

  test('the client agent passes its test of the kernel as the user baton, with only CAP_NET_ADMIN', async () => {
    const host = await bootWithDeb(deb)
    await configureHadoop(host)
    await host.mustRun(
      'systemctl start baton-client-agent; ls /run/baton-client-agent.service/ready',
    )
    const pid = await host.property('baton-client-agent', 'MainPID')
    const status = await host.mustRun(`stat -c %U /proc/${pid}; grep CapEff /proc/${pid}/status`)
    expect(status).toBe('baton\nCapEff:\t0000000000001000')
  })

  test("with the manual's drop-in, the client agent enters the namespaces of other users", async () => {
    const host = await bootWithDeb(deb)
    await configureHadoop(host)
    const manual = readFileSync(join(ROOT, 'deploy/manual/clients.md'), 'utf8')
    const [dropIn] = /^\[Service\]\n[^`]*/m.exec(manual)
    const drops = '/etc/systemd/system/baton-client-agent.service.d'
    await host.mustRun(`mkdir ${drops}; echo '${dropIn}' >${drops}/override.conf`)
    await host.mustRun('systemd-run --service-type=exec -p PrivateNetwork=yes sleep infinity')
    await host.mustRun('systemctl daemon-reload; systemctl start baton-client-agent')
    const line = await untilLogged(host, 'baton-client-agent', 'watching the connections')
    expect(line.MESSAGE).toContain('all network namespaces (now 2)')
  })

  test('a cluster survives a restart, a new package, kill -9, a reboot and a power loss, and a purge keeps only its edits', async () => {
    const host = await bootWithDeb(deb)
    const notify = { 'baton.zkfc.notify': 'echo "$BATON_NEWS_KIND" >>/home/hdfs/news' }
    await configureHadoop(host, { core: LONG_SESSION, hdfs: notify })
    await startCluster(host)
    await expectRestart(host, async () => {
      for (const unit of UNITS) await host.mustRun(`systemctl restart ${unit}`)
    })
    await expectRestart(host, () => installDeb(host, deb))
    await expectRestart(host, () => host.mustRun(`systemctl kill -s KILL ${UNITS.join(' ')}`))

    // A controller that is stopped hands the active role over. It starts without its NameNode.
    await configureHadoop(host, { hdfs: notify })
    await host.mustRun('systemctl stop baton-zkfc')
    expect(await untilLease(host, 0)).toBe('nn2')
    const news = async () => (await host.run('cat /home/hdfs/news')).stdout
    await expect.poll(news).toContain('failover\n')
    await host.mustRun('systemctl stop namenode@nn1; systemctl start baton-zkfc')
    await host.mustRun('ls /run/baton-zkfc.service/ready')

    const zkcli = 'baton zkcli -server zk1.example.com:2181'
    await host.mustRun(`${zkcli} create /kept data`)
    await host.reboot()
    await untilLease(host)
    await host.powerOff()
    await host.powerOn()
    await untilLease(host)
    expect(await host.mustRun(`${zkcli} get /kept`)).toBe('data')

    await host.mustRun('dpkg --remove baton-ha')
    expect(await runningUnits(host)).toEqual([])
    await host.mustRun('ls /etc/baton/zoo.cfg /var/lib/baton-server/version-2')
    await host.mustRun('dpkg --purge baton-ha')
    const paths = '/etc/baton /var/lib/baton-server /var/lib/baton-zkfc /usr/lib/baton-ha'
    const enabled = '/etc/systemd/system/*.wants/baton-server.service'
    expect((await host.run(`ls -d ${paths} ${enabled} ${EDITS}`)).stdout).toBe(`${EDITS}\n`)
  })

  test('an adopted host refuses the removal of the package, but not its replacement', async () => {
    const host = await bootWithDeb(deb)
    await expectGuardedRemoval(host, {
      installs: [`dpkg --force-unsafe-io -i ${await upload(host, deb)}`],
      remove: 'apt-get purge --yes baton-ha',
    })
  })

  test('the server, the JournalNode and the console use Kerberos in their sandbox', async () => {
    const host = await bootWithDeb(deb)
    const keytab = '/etc/baton/all.keytab'
    await host.write('/etc/krb5.conf', clientFile(88))
    await host.write('/etc/krb5kdc/kdc.conf', '')
    await host.mustRun(`kdb5_util create -s -P of-a-test; systemctl restart krb5-kdc
      for name in hdfs/localhost HTTP/localhost zookeeper/zk1.example.com; do
        kadmin.local addprinc -randkey $name; kadmin.local ktadd -k ${keytab} $name
      done; chmod a+r ${keytab}`)
    const principal = `hdfs/localhost@${REALM}`
    await configureHadoop(host, {
      core: { 'hadoop.security.authentication': 'kerberos' },
      hdfs: {
        'dfs.namenode.kerberos.principal': principal,
        'dfs.journalnode.kerberos.principal': principal,
        'dfs.journalnode.keytab.file': keytab,
        'dfs.journalnode.kerberos.internal.spnego.principal': `HTTP/localhost@${REALM}`,
        'dfs.namenode.keytab.file': keytab,
      },
    })
    const section = (name: string, owner: string) =>
      `${name} { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true
        keyTab="${keytab}" storeKey=true principal="${owner}@${REALM}"; };\n`
    const jaas =
      section('Server', 'zookeeper/zk1.example.com') + section('Client', 'hdfs/localhost')
    await host.write('/etc/baton/jaas.conf', jaas)
    const login = 'java.security.auth.login.config=/etc/baton/jaas.conf'
    await host.write(
      '/etc/baton/zoo.cfg',
      `dataDir=/usr/local/zookeeper\nclientPort=2181\nclientPortAddress=zk1.example.com
${login}\nsessionRequireClientSASLAuth=true
authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n`,
    )
    await host.write(
      '/etc/systemd/system/baton-console.service.d/kerberos.conf',
      `[Service]\nEnvironment=KRB5_CLIENT_KTNAME=${keytab} KRB5CCNAME=MEMORY:\n`,
    )
    await host.mustRun(`install -d -o baton /usr/local/zookeeper; systemctl daemon-reload
      systemctl start baton-server baton-journalnode baton-console`)
    await host.mustRun(`runuser -u hdfs -- baton zkfc -D ${login} -formatZK -nonInteractive`)
    // The JournalNode answers the console only after a Kerberos login.
    const askConsole = async () => {
      const text = await host.mustRun('curl -fsS http://127.0.0.1:8490/status.json')
      const { nameservices } = JSON.parse(text) as { nameservices: StatusJson[] }
      return nameservices[0]?.journalNodes.map(({ silence }) => silence ?? 'answers')
    }
    await expect.poll(askConsole).toEqual(['answers'])
  })
})
