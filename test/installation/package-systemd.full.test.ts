import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { NameserviceStatus } from '@baton/diagnosis/status'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { mustRun, until } from '../support/child.ts'
import { clientFile, REALM } from '../support/kdc.ts'
import { ROOT, temporaryDirectory } from '../support/paths.ts'
import { canBoot } from './systemd/host.ts'
import type { SystemdHost } from './systemd/host.ts'
import { buildDeb, debOfCommit, OLDER_COMMIT } from './systemd/packages.ts'
import { untilLease } from './systemd/status.ts'
import {
  bootHost,
  configureHadoop,
  EDITS,
  expectGuardedRemoval,
  expectRestart,
  LONG_SESSION,
  runningUnits,
  startCluster,
  UNITS,
  upload,
} from './package-host.ts'

/*
 * Runs the .deb under the real systemd, with the shipped units and accounts. Needs root, and
 * Debian's `debootstrap` and `systemd-container`.
 */

const { path: folder, remove } = temporaryDirectory('package-systemd')
afterAll(() => remove())
let deb = ''

async function install(host: SystemdHost, file: string): Promise<string> {
  return host.mustRun(`dpkg --force-unsafe-io -i ${await upload(host, file)}`)
}

async function bootWithBaton(): Promise<SystemdHost> {
  const host = await bootHost()
  await install(host, deb)
  return host
}

interface JournalLine {
  readonly SYSLOG_IDENTIFIER: string
  readonly PRIORITY: string
  readonly MESSAGE: string
}

/** Returns the lines that the processes of a unit have written to the journal. */
async function journal(host: SystemdHost, unit: string): Promise<JournalLine[]> {
  const text = await host.mustRun(`journalctl --all --output=json _SYSTEMD_UNIT=${unit}.service`)
  return (text.match(/.+/g) ?? []).map(line => JSON.parse(line) as JournalLine)
}

/** Waits until the journal of a unit has a line with this text, and returns that line. */
function untilLogged(host: SystemdHost, unit: string, text: string): Promise<JournalLine> {
  const find = async () => (await journal(host, unit)).find(({ MESSAGE }) => MESSAGE.includes(text))
  return until(`${unit} logs "${text}"`, find, { everyMs: 500 })
}

describe.runIf(canBoot)('the .deb under systemd', () => {
  beforeAll(async () => {
    deb = await buildDeb(join(folder, 'made'))
  })

  test('an installation starts nothing, and its units have documentation and a sandbox', async () => {
    const host = await bootWithBaton()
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
    const host = await bootWithBaton()
    await configureHadoop(host)
    await host.mustRun(
      'systemctl start baton-client-agent; ls /run/baton-client-agent.service/ready',
    )
    const pid = await host.property('baton-client-agent', 'MainPID')
    const status = await host.mustRun(`stat -c %U /proc/${pid}; grep CapEff /proc/${pid}/status`)
    expect(status).toBe('baton\nCapEff:\t0000000000001000')
  })

  test("with the manual's drop-in, the client agent enters the namespaces of other users", async () => {
    const host = await bootWithBaton()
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

  test('a start ends when the daemon is ready or has failed, and never waits for other hosts', async () => {
    const host = await bootWithBaton()
    await configureHadoop(host, { core: { 'ha.zookeeper.session-timeout.ms': '2000' } })
    expect((await host.run('systemctl start baton-server')).exitCode).not.toBe(0)
    // A process that exits at once may be gone before journald has found its unit.
    const errors = () => host.mustRun('journalctl --identifier=baton-server --priority=err')
    await expect.poll(errors).toContain('/var/lib/baton-server/myid')

    // The server is one of three, so it has no quorum.
    await host.mustRun('echo 1 >/var/lib/baton-server/myid')
    const pages = {
      'baton-server': '8080/commands',
      'baton-journalnode': '8480/jmx',
      'baton-console': '8490/',
    }
    for (const [unit, page] of Object.entries(pages)) {
      await host.mustRun(`systemctl restart ${unit}; curl -fsS http://127.0.0.1:${page}`)
      await host.mustRun(`ls /run/${unit}.service/ready`)
    }

    // Without the coordination service, the start of a controller fails, and systemd repeats it.
    expect((await host.run('systemctl start baton-zkfc')).exitCode).not.toBe(0)
    await expect.poll(() => host.property('baton-zkfc', 'NRestarts')).not.toBe('0')

    // An unattended controller waits for the coordination service, but its start does not.
    await configureHadoop(host, { hdfs: { 'baton.zkfc.unattended': 'true' } })
    await host.mustRun('systemctl restart baton-zkfc')
    expect(await host.property('baton-zkfc', 'SubState')).toBe('running')
    const warnings = () => host.mustRun('journalctl --identifier=baton-zkfc --priority=warning')
    await expect.poll(warnings).toContain('not ready after 30 s')

    // Each line has the name of its daemon, and a JSON line has the priority of its level.
    await untilLogged(host, 'baton-server', '"level":"warn"')
    expect(await untilLogged(host, 'baton-console', 'http://')).toMatchObject({ PRIORITY: '6' })
    const priorities = { error: '3', warn: '4', info: '6' }
    for (const unit of [...Object.keys(pages), 'baton-zkfc']) {
      for (const { SYSLOG_IDENTIFIER, PRIORITY, MESSAGE } of await journal(host, unit)) {
        expect(SYSLOG_IDENTIFIER).toBe(unit)
        if (!MESSAGE.includes('"level"')) continue
        const { level } = JSON.parse(MESSAGE) as { level: keyof typeof priorities }
        expect(PRIORITY, MESSAGE).toBe(priorities[level])
      }
    }

    // The log in a file has no priorities.
    const toFile = '[Service]\nStandardError=append:/var/log/baton/server.log\n'
    await host.write('/etc/systemd/system/baton-server.service.d/log.conf', toFile)
    await host.mustRun('systemctl daemon-reload; systemctl restart baton-server')
    await expect.poll(() => host.mustRun('cat /var/log/baton/server.log')).toMatch(/^\{"level"/)
  })

  test('a cluster survives a restart, kill -9, a reboot and a power loss, and a purge keeps only its edits', async () => {
    const host = await bootWithBaton()
    const notify = { 'baton.zkfc.notify': 'echo "$BATON_NEWS_KIND" >>/home/hdfs/news' }
    await configureHadoop(host, { core: LONG_SESSION, hdfs: notify })
    await startCluster(host)
    await expectRestart(host, async () => {
      for (const unit of UNITS) await host.mustRun(`systemctl restart ${unit}`)
    })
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
    const host = await bootWithBaton()
    await expectGuardedRemoval(host, {
      installs: [`dpkg --force-unsafe-io -i ${await upload(host, deb)}`],
      remove: 'apt-get purge --yes baton-ha',
    })
  })

  test('an upgrade and a downgrade restart the daemons without a failover', async () => {
    const older = await debOfCommit(OLDER_COMMIT)
    const host = await bootHost()
    await install(host, older)
    await configureHadoop(host, { core: LONG_SESSION })
    // The older controller runs with the group hadoop, which is not the primary group of the
    // account hdfs that the older package creates. The lease must still work after the upgrade.
    await startCluster(host, 'Group=hadoop')
    await expectRestart(host, () => install(host, deb))
    await host.mustRun('ls /run/baton-zkfc.service/ready')
    await expectRestart(host, () => install(host, older))

    // systemd before version 244 does not know RestartKillSignal.
    const hide = `#!/bin/sh\n[ "$1" = show ] || exec /usr/bin/systemctl "$@"
/usr/bin/systemctl "$@" | grep -v ^RestartKillSignal=\n`
    await host.write('/usr/local/bin/systemctl', hide, 0o755)
    await expectRestart(host, () => install(host, deb))
    expect(await host.property('baton-zkfc', 'NRestarts')).not.toBe('0')

    // This package of 0.1.0 is never unpacked, so it needs no files.
    const tooOld = `mkdir "$0"; dpkg-deb --control "$1" "$0/DEBIAN"; cd "$0/DEBIAN"; rm conffiles
      sed -i "s/^Version: .*/Version: 0.1.0/; s/refuse_downgrade '.*'/refuse_downgrade 0.1.0/" *
      dpkg-deb --build "$0"`
    await mustRun(['sh', '-ec', tooOld, join(folder, 'too-old'), deb])
    await expect(install(host, join(folder, 'too-old.deb'))).rejects.toThrow(
      'writes data that 0.1.0 cannot read. Nothing was changed',
    )
    expect(await untilLease(host)).toBe('nn1')
  })

  test('the server, the JournalNode and the console use Kerberos in their sandbox', async () => {
    const host = await bootWithBaton()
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
      const { nameservices } = JSON.parse(text) as { nameservices: NameserviceStatus[] }
      return nameservices[0]?.journalNodes.map(({ silence }) => silence ?? 'answers')
    }
    await expect.poll(askConsole).toEqual(['answers'])
  })
})
