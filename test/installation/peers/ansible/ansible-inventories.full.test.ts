/** The playbooks replace a ZooKeeper that `baton adopt` cannot serve. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { jarsOf } from '../../../support/java.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { upload } from '../../package-host.ts'
import { SMALL_JVM } from '../../systemd/hadoop-hosts.ts'
import { canBoot, type SystemdHost } from '../../systemd/host.ts'
import { buildDeb } from '../../systemd/packages.ts'
import { Ansible, bootHosts } from './ansible.ts'

const javaOn = (port: number, flags = ''): string =>
  `/usr/bin/java -Xmx128m ${SMALL_JVM} ${flags} -cp "/opt/zookeeper/*" org.apache.zookeeper.server.quorum.QuorumPeerMain /opt/${port}.cfg`
/** Restarts ZooKeeper whenever that exits. */
const KEEPER = `#!/bin/bash
case $1 in
  run) echo $$ >/run/keeper.pid; while :; do runuser -u zookeeper -- ${javaOn(2181)}; sleep 1; done ;;
  start) setsid -f /opt/keeper run </dev/null >/dev/null 2>&1 ;;
  stop) kill -- -$(</run/keeper.pid) && while pgrep -f '[j]ava .*2181.cfg'; do sleep 0.2; done ;;
esac
`
const COMMANDS = { zookeeper: { start: '/opt/keeper start', stop: '/opt/keeper stop' } }
const WITH_COMMANDS = `--extra-vars=${JSON.stringify({ baton_java_commands: COMMANDS })}`

const teardown = new Teardown()
afterAll(() => teardown.run())
const { path: folder, remove } = temporaryDirectory('ansible')
teardown.add(remove)

let host: SystemdHost
let ansible: Ansible

/** Waits until a server answers on the port, and returns the program that listens there. */
function serving(port = 2181): Promise<string> {
  const srvr = `timeout 5 bash -c 'exec 3<>/dev/tcp/localhost/${port}; printf srvr >&3; cat <&3'`
  return host.mustRun(`until ${srvr} 2>&1 | grep -q Mode:; do sleep 1; done
    pid=$(ss -Hltnp sport ${port} | sed -n '1s/.*pid=\\([0-9]*\\).*/\\1/p')
    basename "$(readlink /proc/$pid/exe)"`)
}

async function startUnit(name = 'zookeeper', port = 2181): Promise<void> {
  onTestFinished(async () => void (await host.mustRun(`systemctl disable --now ${name}`)))
  await host.mustRun(`systemctl enable --now ${name}`)
  await serving(port)
}

async function expectRoundTrip(...options: readonly string[]): Promise<void> {
  await ansible.mustPlay('from-java.yml', ...options)
  expect(await serving()).toBe('node')
  await host.mustRun(`systemctl is-enabled baton-server; baton zkcli stat /kept
    if pgrep -f '[j]ava .*2181.cfg' || systemctl is-enabled zookeeper; then exit 1; fi`)
  await ansible.mustPlay('to-java.yml', ...options)
  expect(await serving()).toBe('java')
  expect(
    await host.mustRun("find /etc/systemd/system /var/lib -path '*baton-[sa]*' ! -type d"),
  ).toBe('')
}

async function expectRefusal(playbook: string, reason: string): Promise<void> {
  const listeners = () => host.mustRun('ss -Hltnp sport 2181 | grep -o "pid=[0-9]*"')
  const before = await listeners()
  const { exitCode, text } = await ansible.play(playbook)
  expect([exitCode, text]).toEqual([2, expect.stringContaining(reason)])
  expect(await listeners()).toBe(before)
}

async function expectSupervisedRoundTrip(): Promise<void> {
  onTestFinished(async () => void (await host.run(COMMANDS.zookeeper.stop)))
  await host.mustRun(COMMANDS.zookeeper.start)
  await serving()
  await expectRoundTrip(WITH_COMMANDS)
  await host.mustRun('kill -0 $(cat /run/keeper.pid)')
}

describe.runIf(canBoot)('a single ZooKeeper', () => {
  beforeAll(async () => {
    ;[host] = (await bootHosts(folder, teardown, [1])).hosts
    await host.write('/etc/hosts', `127.0.0.1 localhost ${host.name}\n`)
    await host.copy(jarsOf('zookeeper'), '/opt/zookeeper')
    await host.write('/opt/keeper', KEEPER, 0o755)
    for (const [name, port] of Object.entries({ zookeeper: 2181, other: 2182 })) {
      await host.write(
        `/opt/${port}.cfg`,
        `tickTime=2000\ndataDir=/srv/zk/${port}\nclientPort=${port}\nclientPortAddress=0.0.0.0\nadmin.enableServer=false\n`,
      )
      await host.write(
        `/usr/lib/systemd/system/${name}.service`,
        `[Service]\nUser=zookeeper\nExecStart=${javaOn(port)}\n[Install]\nWantedBy=multi-user.target\n`,
      )
    }
    await host.mustRun(`useradd --system --user-group zookeeper; install -d -o zookeeper /srv/zk
      dpkg --force-unsafe-io -i ${await upload(host, await buildDeb(folder))}
      systemctl start zookeeper`)
    await serving()
    await host.mustRun('baton zkcli create /kept; systemctl stop zookeeper')
    ansible = await Ansible.create(
      folder,
      { zookeeper: [host] },
      { baton_zoo_cfg: '/opt/2181.cfg' },
    )
  })

  test(
    'the commands of the inventory stop and start a supervised server',
    expectSupervisedRoundTrip,
  )

  test('a server keeps its flags, and loses a protection only if the inventory names it', async () => {
    const flags = '-Dzookeeper.4lw.commands.whitelist=ruok -Djdk.tls.server.protocols=TLSv1.3'
    const dropIn = '/etc/systemd/system/zookeeper.service.d/flags.conf'
    await host.write(dropIn, `[Service]\nExecStart=\nExecStart=${javaOn(2181, flags)}\n`)
    onTestFinished(async () => void (await host.mustRun(`rm ${dropIn}; systemctl daemon-reload`)))
    await startUnit()
    await expectRefusal('from-java.yml', 'cannot honor: jdk.tls.server.protocols')
    await ansible.mustPlay('from-java.yml', '-e', 'baton_ignored_flags=jdk.tls.server.protocols')
    expect(await serving()).toBe('node')
    const ruok = "bash -c 'exec 3<>/dev/tcp/localhost/2181; printf ruok >&3; cat <&3'"
    expect(await host.mustRun(ruok)).toBe('imok')
    expect(await host.mustRun('stat -c %a /etc/baton/from-java-server.env')).toBe('600')
    await ansible.mustPlay('to-java.yml')
    await host.mustRun('test ! -e /etc/baton/from-java-server.env')
  })

  test('a stopped server is replaced only if the inventory has its flags', async () => {
    await startUnit()
    await host.mustRun('systemctl stop zookeeper')
    expect((await ansible.play('from-java.yml')).text).toContain('in baton_jvm_flags')
    await expectRoundTrip(`--extra-vars=${JSON.stringify({ baton_jvm_flags: { zookeeper: [] } })}`)
  })

  test('baton_zoo_cfg selects one of two servers, and the other keeps running', async () => {
    await Promise.all([startUnit(), startUnit('other', 2182)])
    const pid = await host.property('other', 'MainPID')
    await expectRoundTrip()
    expect(await host.property('other', 'MainPID')).toBe(pid)
  })

  test('a unit that would stop the whole cluster is not stopped, also beside a second server', async () => {
    const dropIn = '/etc/systemd/system/zookeeper.service.d/stop.conf'
    await host.write('/opt/stop-dfs.sh', '#!/bin/sh\n', 0o755)
    await host.write(dropIn, '[Service]\nExecStop=/opt/stop-dfs.sh\n')
    onTestFinished(async () => void (await host.mustRun(`rm ${dropIn}; systemctl daemon-reload`)))
    await startUnit()
    await expectRefusal('from-java.yml', 'baton adopt refuses')
    await startUnit('other', 2182)
    await expectRefusal('from-java.yml', 'would stop other daemons too')
  })

  test("to-java.yml fails if Baton's server runs outside its unit", async () => {
    const start = 'runuser -u zookeeper -- setsid -f baton server /opt/2181.cfg >/dev/null 2>&1'
    onTestFinished(
      async () => void (await host.run('while pkill -u zookeeper; do sleep 0.2; done')),
    )
    await host.mustRun(`cd /; ${start}`)
    await serving()
    await expectRefusal('to-java.yml', 'runs outside baton-server.service')
  })
})
