/**
 * Types the commands that `baton init` prints, on hosts with systemd and real Hadoop. They have
 * Hadoop's own scripts if BATON_TEST_HADOOP_HOME names a release, and otherwise a stand-in.
 */
import { expect, test, vi } from 'vitest'
import { HADOOP_HOME, isHadoop2 } from '../../../support/hadoop-release.ts'
import { canBoot, type SystemdHost } from '../../systemd/host.ts'
import { addPrincipal, NAMES } from './single-namenode.ts'
import {
  startFromInitScripts,
  startFromTarball,
  startFromUnits,
  startWithKerberos,
  type Hadoop,
} from './single-namenode.ts'
import { clientOn, describeHosts, hostsWithPackage, init, type } from './typed-steps.ts'
import { withoutChecks, type Step } from './typed-steps.ts'

const LIMIT_MS = 1_800_000
const PATIENTLY = { timeout: 180_000, interval: 2000 }
const NO_PERMISSIONS =
  '<property><name>dfs.permissions.enabled</name><value>false</value></property>'
/** Interrupts a step while the NameNode, which this script holds back for 3 s, is still exiting. */
const interrupting = (command: string) => `${command} >/tmp/said 2>&1 & step=$!
  until grep -q 'Stopping the namenode' /tmp/said || ! kill -0 $step; do sleep 0.02; done
  pkill -STOP -f [D]proc_namenode || true; kill $step; sleep 3; pkill -CONT -f [D]proc_namenode || true
  wait $step || { cat /tmp/said; exit 1; }`

/** Sends a signal to a step as soon as a shell command succeeds. */
function interruptedWhen(condition: string, { host, command }: Step): Step {
  const script = `: >/tmp/said; ${command} >/tmp/said 2>&1 & step=$!
    until ${condition} || ! kill -0 $step; do sleep 0.1; done
    kill $step; wait $step || { cat /tmp/said; exit 1; }`
  return { host, command: script }
}

const boot = hostsWithPackage()

async function expectRefusal({ host, command }: Step, ...reasons: string[]): Promise<void> {
  const { exitCode, text } = await host.run(command)
  for (const reason of reasons) expect(text).toContain(reason)
  expect(exitCode).not.toBe(0)
}

async function expectCleanCheck(hosts: readonly SystemdHost[], { asSuperuser }: Hadoop) {
  for (const host of hosts) {
    await host.mustRun(`${asSuperuser} baton check ${host === hosts[0] ? '' : '--offline'}`)
  }
}

/** Kills nn1, and waits until nn2 is active and nn1 has returned as a standby. */
async function failOver(status: Step, { asSuperuser }: Hadoop): Promise<void> {
  await status.host.mustRun('systemctl kill -s KILL hadoop-hdfs-namenode')
  await vi.waitFor(async () => {
    const states = await status.host.mustRun(`${asSuperuser} baton haadmin -getAllServiceState`)
    expect(states).toMatch(/nn1\S+ +standby\s+nn2\S+ +active/)
    await type(status)
  }, PATIENTLY)
}

test.runIf(canBoot)(
  'the printed steps convert a NameNode from a tarball and go back, and survive mistakes',
  async () => {
    const hosts = await boot()
    const [first, second, third] = hosts
    const hadoop = await startFromTarball(hosts)
    const client = clientOn(second, hadoop)
    await client.write('single')
    const before = await describeHosts(hosts, hadoop)
    const { steps, wayBack } = await init(hosts)
    const [copy2, copy3, , , , prepare2, prepare3, convert, standby, status] = steps
    expect(steps).toHaveLength(10)
    expect(await describeHosts(hosts, hadoop)).toEqual(before)
    const expectAdvice = async (host: SystemdHost, next: string): Promise<void> => {
      const { text } = await host.run(status.command)
      expect.soft(text).toContain(next)
      expect.soft(text).not.toMatch(/namenode -format/)
    }
    await expectAdvice(first, 'baton init')

    await type(copy2, copy3, prepare2)
    await expectRefusal(
      { host: first, command: `~/baton-init/${NAMES[1]}/step prepare` },
      'this host needs the folder',
    )
    await expectRefusal(convert, `No JournalNode answers at ${NAMES[2]}`)
    await expectAdvice(second, 'step prepare')
    await expectRefusal(standby, 'nn1 is not active')
    await type(prepare3)
    await expectAdvice(second, 'step convert')

    // The backup fails when the NameNode has stopped already.
    await first.write(
      '/usr/local/bin/cp',
      '#!/bin/sh\n[ "$1" != -a ] && exec /bin/cp "$@"\n',
      0o755,
    )
    await expectRefusal(convert, 'Returning to the single NameNode')
    await first.mustRun('rm /usr/local/bin/cp')
    expect(await describeHosts([first], hadoop)).toEqual([before[0]])

    // A signal ends the step while the NameNode is still exiting.
    await expectRefusal(
      { ...convert, command: interrupting(convert.command) },
      'Starting the namenode',
    )
    await client.write('interrupted')

    // While the edits are being copied, it is too late to return, so nn1 must start.
    const copying = interruptedWhen('pgrep -f [i]nitializeSharedEdits', convert)
    await expectRefusal(copying, 'Starting the controller')
    await type(convert)
    await first.mustRun('ls /var/lib/baton-init/backup-*/srv/hadoop/dfs/name/current/fsimage_*')
    await expectAdvice(first, 'step standby')
    await type(standby, status)
    await expectCleanCheck(hosts, hadoop)
    expect(await third.mustRun(`cat ${hadoop.conf}/hdfs-site.xml`)).toMatch(
      /Of host3.*\/disk\/blocks/s,
    )

    await failOver(status, hadoop)
    await client.write('on-nn2')
    await type(...steps)
    await expectRefusal(wayBack[1], 'Run "step undo" there first')
    await expectRefusal(wayBack[2], 'Run "step undo" there first')
    await client.readAll()

    await second.mustRun(`echo >>${hadoop.conf}/hdfs-site.xml`)
    await expectRefusal(wayBack[0], 'was edited after the conversion')
    await second.mustRun(`touch /var/lib/baton-init/before${hadoop.conf}/hdfs-site.xml`)
    await type(wayBack[0])
    const stopping = interruptedWhen('grep -q "Stopping the namenode" /tmp/said', wayBack[1])
    await expectRefusal(stopping, 'Starting the namenode')
    await type(...wayBack, ...wayBack)
    expect(await describeHosts(hosts, hadoop)).toEqual(before)
    await client.write('single-again')
    await client.readAll()
  },
  LIMIT_MS,
)

test.runIf(canBoot)(
  'with Kerberos and units, the printed principals and steps are enough',
  async () => {
    const hosts = await boot()
    const hadoop = await startWithKerberos(hosts)
    const client = clientOn(hosts[0], hadoop)
    await client.write('single')
    const { printed, steps, wayBack } = await init(hosts)
    await type(...steps.slice(0, 2))
    await expectRefusal(steps[3], 'hdfs.keytab')
    for (const [, principal, host, keytab, reader] of printed.matchAll(
      /(\S+) +(\S+):(\S+) +readable by (\S+)/g,
    )) {
      await addPrincipal(hosts, { principal, host, keytab, reader })
    }
    const before = await describeHosts(hosts, hadoop)
    await type(...steps.slice(5))
    await expectCleanCheck(hosts, hadoop)
    const stranger = `baton zkcli -server ${NAMES[2]}:2181 ls /hadoop-ha/mycluster`
    await expectRefusal({ host: hosts[2], command: stranger }, 'Insufficient permission')

    // nn1 returns without permission checks, so the way back needs the operator's consent.
    const file = `${hadoop.conf}/hdfs-site.xml`
    await hosts[0].mustRun(`sed -i '1a ${NO_PERMISSIONS}' ${file}`)
    await failOver(steps.at(-1), hadoop)
    await hosts[0].mustRun(`sed -i 2d ${file}`)
    await client.write('on-nn2')
    const [undo2, ...rest] = wayBack
    await expectRefusal(undo2, 'permission checks', 'step undo --allow-differences')
    await type({ ...undo2, command: `${undo2.command} --allow-differences` }, ...rest)
    expect(await describeHosts(hosts, hadoop)).toEqual(before)
    await client.readAll()
  },
  LIMIT_MS,
)

test.runIf(canBoot)(
  'the printed steps start a new cluster, and repeating its format loses nothing',
  async () => {
    const hosts = await boot()
    const hadoop = { conf: '/etc/hadoop/conf', asSuperuser: 'runuser -u hdfs --' }
    const { steps } = await init(hosts)
    await type(...steps)
    await expectCleanCheck(hosts, hadoop)
    const client = clientOn(hosts[2], hadoop)
    await client.write('new')
    await expectRefusal(
      steps.find(({ command }) => command.includes('-format')),
      // Hadoop 3's script refuses before the JVM can.
      HADOOP_HOME === '' || isHadoop2 ? 'Not formatting' : 'namenode is running as process',
    )
    await client.readAll()
  },
  LIMIT_MS,
)

test.runIf(canBoot)(
  'the way back also works if no NameNode has become active, with linked units, and on a worker',
  async () => {
    const hosts = await boot(4)
    for (const host of hosts) {
      await host.mustRun(`mv /usr/lib/systemd/system/hadoop-hdfs-* /opt
        systemctl link /opt/hadoop-hdfs-*`)
    }
    const client = clientOn(hosts[0], await startFromUnits(hosts))
    await client.write('single')
    const { steps, wayBack } = await init(hosts)
    await hosts[0].write(
      '/etc/systemd/system/baton-zkfc.service.d/fail.conf',
      '[Service]\nExecStartPre=false\n',
    )
    await type(...withoutChecks(steps).slice(0, -3))
    await hosts[3].mustRun('hdfs dfs -ls hdfs://mycluster/single')
    await expectRefusal(steps.at(-3), 'HDFS MAY STILL BE DOWN')
    await type(...wayBack)
    expect(await hosts[0].property('hadoop-hdfs-namenode', 'UnitFileState')).toBe('enabled')
    expect(await hosts[1].property('hadoop-hdfs-namenode', 'UnitFileState')).toBe('linked')
    await client.readAll()
  },
  LIMIT_MS,
)

test.runIf(canBoot)(
  'a DataNode that fails with an inherited key returns with its earlier files',
  async () => {
    const hosts = await boot()
    const [first, second] = hosts
    const hadoop = await startFromUnits([first, second])
    const client = clientOn(second, hadoop)
    await client.write('single')
    const key = '<name>hadoop.security.group.mapping</name><value>only.OnHost1</value>'
    await first.mustRun(`sed -i '1a <property>${key}</property>' ${hadoop.conf}/core-site.xml`)
    const before = await describeHosts([second], hadoop)
    const [copy2, , prepare2] = withoutChecks((await init(hosts)).steps)
    await type(copy2)
    await expectRefusal(prepare2, 'The DataNode runs with its earlier files')
    expect(await describeHosts([second], hadoop)).toEqual(before)
    await client.readAll()
    await second.mustRun(`sed -i /OnHost1/d ~/${NAMES[1]}/core-site.xml`)
    await type(prepare2)
  },
  LIMIT_MS,
)

/** Checks the heap, environment, web port and log files that `startFromTarball` gives a NameNode. */
async function expectSameNameNode(host: SystemdHost, account = 'hadoop'): Promise<void> {
  const pid = await host.mustRun('pgrep -f [D]proc_namenode')
  const read = async name => (await host.mustRun(`cat /proc/${pid}/${name}`)).split('\0')
  expect.soft((await read('cmdline')).findLast(flag => flag.startsWith('-Xmx'))).toBe('-Xmx300m')
  expect.soft(await read('environ')).toContain('SITE_PASSWORD=hush $1 "%"')
  expect
    .soft(await host.mustRun(`ss -Hltnp sport ${isHadoop2 ? 50070 : 9870}`))
    .toContain(`pid=${pid},`)
  expect.soft(await host.mustRun('cat /var/log/baton-init.log')).not.toContain('hush')
  if (HADOOP_HOME === '') return
  const open = await host.mustRun(
    `find /proc/${pid}/fd -ignore_readdir_race -lname '*.log' -printf '%l\\n'`,
  )
  expect.soft(open).toContain(`/opt/hadoop/logs/hadoop-${account}-namenode-${host.name}.log`)
  expect.soft(open).toContain('/opt/hadoop/logs/hdfs-audit.log')
}

test.runIf(canBoot)(
  'on five hosts, the standby is like the first NameNode, and the quorums are on the other three',
  async () => {
    const hosts = await boot(5)
    const [first, second, third] = hosts
    const hadoop = await startFromTarball(hosts)
    const client = clientOn(third, hadoop)
    await client.write('single')
    const before = await describeHosts(hosts, hadoop)
    const { steps, wayBack } = await init(hosts, 5)

    await type(...steps.slice(0, 4))
    // Like SELinux, this drop-in keeps only systemd from running Hadoop.
    const forbid = '/run/systemd/system/baton-init-.service.d/forbid.conf'
    await first.write(forbid, '[Service]\nInaccessiblePaths=/opt/hadoop/bin\n')
    await first.mustRun('systemctl daemon-reload; mkdir /srv/hadoop/dfs/name/previous')
    await expectRefusal(steps[4], 'systemd cannot run', 'is not finalized')
    await first.mustRun(`rm -r ${forbid} /srv/hadoop/dfs/name/previous; systemctl daemon-reload`)
    await third.mustRun('chmod -x /opt/hadoop/bin/hdfs /usr/bin/hdfs')
    await expectRefusal(steps[10], 'the datanode could not be started again')
    await third.mustRun('chmod +x /opt/hadoop/bin/hdfs /usr/bin/hdfs')
    await type(...steps.slice(4, 9))
    expect(await describeHosts(hosts, hadoop)).toEqual(before)

    await type(...steps.slice(9))
    const units = (await describeHosts(hosts, hadoop)).map(text =>
      text.match(/\w+(?=\.service +loaded)/g).join(),
    )
    expect(units).toEqual(['zkfc', 'zkfc', ...Array(3).fill('journalnode,server')])
    for (const host of [first, second]) {
      await expectSameNameNode(host)
      await host.mustRun('runuser -u hadoop -- baton fence test')
      expect(await host.mustRun('baton status')).toContain('sudo -u hadoop baton')
    }
    for (const host of [first, second])
      expect(await host.property('hadoop-hdfs-namenode', 'NRestarts')).toBe('0')
    await failOver(steps.at(-1), hadoop)
    await client.write('on-nn2')

    await second.mustRun('systemctl stop baton-zkfc hadoop-hdfs-namenode')
    await expectRefusal(wayBack[1], 'nn2 is only stopped')
    await type(wayBack[0])
    await first.mustRun('systemctl stop baton-zkfc')
    await expectRefusal(wayBack[2], `${NAMES[0]} still runs its daemons`)
    await first.mustRun('systemctl start baton-zkfc')
    await client.write('on-nn1')
    await type(wayBack[1])
    expect(await third.mustRun(`baton zkcli -server ${NAMES[2]} ls /hadoop-ha`)).toBe('[]')
    await type(...wayBack.slice(2))
    expect(await describeHosts(hosts, hadoop)).toEqual(before)
    await expectSameNameNode(first)
    await client.readAll()
  },
  LIMIT_MS,
)

test.runIf(canBoot)(
  'the conversion and the way back work with init scripts, and a weaker standby is refused',
  async () => {
    const hosts = await boot()
    const hadoop = await startFromInitScripts(hosts)
    const client = clientOn(hosts[0], hadoop)
    const before = await describeHosts(hosts, hadoop)
    const { steps, wayBack } = await init(hosts)
    await type(...withoutChecks(steps).slice(0, -2))
    const file = `${hadoop.conf}/hdfs-site.xml`
    await hosts[1].mustRun(`sed -i '1a ${NO_PERMISSIONS}' ${file}`)
    await expectRefusal(steps.at(-2), 'permission checks', 'its controller was not started')
    await hosts[1].mustRun(`sed -i 2d ${file}; systemctl restart hadoop-hdfs-namenode`)
    await type(...steps.slice(-2))
    await expectSameNameNode(hosts[1], 'hdfs')
    await hosts[0].mustRun(`${hadoop.asSuperuser} baton switchover nn2`)
    await client.write('on-nn2')
    await type(...wayBack)
    expect(await describeHosts(hosts, hadoop)).toEqual(before)
    await client.readAll()
  },
  LIMIT_MS,
)
