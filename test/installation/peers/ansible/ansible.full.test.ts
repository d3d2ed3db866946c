/** The playbooks replace the three servers of an ensemble while a client writes. */
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Teardown } from '../../../support/child.ts'
import { jarsOf } from '../../../support/java.ts'
import type { Namespace } from '../../../support/namespace.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { SMALL_JVM } from '../../systemd/hadoop-hosts.ts'
import { canBoot, hostAddress, type SystemdHost } from '../../systemd/host.ts'
import { buildDeb } from '../../systemd/packages.ts'
import { Ansible, bootHosts } from './ansible.ts'

const NUMBERS = [1, 2, 3]
const ZOO_CFG = '/etc/zookeeper/conf/zoo.cfg'
const JAVA = `/usr/bin/java -Xmx128m ${SMALL_JVM} -cp "/opt/zookeeper/*" org.apache.zookeeper.server.quorum.QuorumPeerMain ${ZOO_CFG}`
/** The last host has no unit for ZooKeeper. */
const COMMANDS = {
  start: `runuser -u zookeeper -- sh -c 'setsid -f ${JAVA} >/dev/null 2>&1'`,
  stop: `sh -c 'while pkill java; do sleep 0.2; done'`,
}
const ON_JAVA = ['java zookeeper.service', 'java zookeeper.service', 'java hand']
const ON_BATON = NUMBERS.map(() => 'baton baton-server.service')

const teardown = new Teardown()
afterAll(() => teardown.run())
const { path: folder, remove } = temporaryDirectory('ansible')
teardown.add(remove)

let hosts: readonly SystemdHost[]
let networkSwitch: Namespace
let ansible: Ansible

async function startZooKeeper(host: SystemdHost, index: number): Promise<void> {
  const settings = [
    ...['tickTime=2000', 'initLimit=10', 'syncLimit=5', 'admin.enableServer=false'],
    ...['dataDir=/var/lib/zookeeper', 'clientPort=2181'],
    ...NUMBERS.map(number => `server.${number}=host${number}:2888:3888`),
  ]
  await host.write('/etc/hosts', NUMBERS.map(one => `${hostAddress(one)} host${one}\n`).join(''))
  await host.write(ZOO_CFG, `${settings.join('\n')}\n`)
  await host.copy(jarsOf('zookeeper'), '/opt/zookeeper')
  await host.mustRun(`useradd --system --user-group zookeeper
    install -d -o zookeeper -g zookeeper /var/lib/zookeeper
    echo ${NUMBERS[index]} >/var/lib/zookeeper/myid`)
  if (host === hosts.at(-1)) await host.mustRun(COMMANDS.start)
  else {
    const unit = `[Service]\nUser=zookeeper\nExecStart=${JAVA}\n[Install]\nWantedBy=multi-user.target\n`
    await host.write('/usr/lib/systemd/system/zookeeper.service', unit)
    await host.mustRun('systemctl enable --now zookeeper')
  }
  const srvr = `bash -c 'exec 3<>/dev/tcp/${host.name}/2181; printf srvr >&3; cat <&3'`
  await host.mustRun(`until ${srvr} | grep Mode:; do sleep 1; done`)
}

/** Returns whose server runs on each host, and what has started that server. */
function running(): Promise<string[]> {
  const list = `baton adopt --json | jq -r '.daemons[] | .software + " " + .startedBy'`
  return Promise.all(hosts.map(host => host.mustRun(list)))
}

/** Checks that `task` stops one server at a time, loses no write, and ends as it has begun. */
async function expectRoundTrip(task: () => Promise<void>): Promise<void> {
  const list = 'find /etc/systemd/system /var/lib/baton-adopt ! -type d | sort'
  const files = () => Promise.all(hosts.map(host => host.mustRun(list)))
  const before = await files()
  const node = [process.execPath, '--conditions=source', '--import=tsx']
  const program = fileURLToPath(new URL('exchange-writer.ts', import.meta.url))
  const writer = teardown.start({
    name: 'writer',
    command: networkSwitch.command([...node, program, ...NUMBERS.map(hostAddress)]),
    logFile: join(folder, 'writer.log'),
    stdin: 'pipe',
  })
  await task().finally(() => writer.type('stop'))
  expect(await writer.exited, writer.log).toBe(0)
  const result = JSON.parse(writer.log.trim().split('\n').at(-1))
  expect(result).toMatchObject({ runningMin: 2, missing: [[], [], []] })
  expect(result.acknowledgedCount).toBeGreaterThan(100)
  expect([await running(), await files()]).toEqual([ON_JAVA, before])
}

describe.runIf(canBoot)('an ensemble of ZooKeeper', () => {
  beforeAll(async () => {
    ;({ hosts, networkSwitch } = await bootHosts(folder, teardown, NUMBERS))
    await networkSwitch.run(['ip', 'address', 'add', `${hostAddress(9)}/24`, 'dev', 'switch'])
    await Promise.all(hosts.map(startZooKeeper))
    const vars = {
      baton_package: await buildDeb(folder),
      commands: { zookeeper: COMMANDS },
      baton_java_commands: "{{ commands if inventory_hostname == 'host3' else {} }}",
    }
    ansible = await Ansible.create(folder, { zookeeper: hosts }, vars)
  })

  test('--check succeeds before Baton is installed, and installs nothing', async () => {
    await ansible.mustPlay('from-java.yml', '--check')
    await hosts[0].mustRun('! command -v baton')
  })

  test('the playbooks stop at a server that fails, continue there, and go back', () =>
    expectRoundTrip(async () => {
      const broken = '/etc/systemd/system/baton-server.service.d/zz.conf'
      await hosts[1].write(broken, '[Service]\nExecStartPre=/bin/false\n')
      const stopped = await ansible.play('from-java.yml')
      await hosts[1].mustRun(`rm ${broken}`)
      expect(stopped.exitCode, stopped.text).not.toBe(0)
      expect(stopped.text).toContain('journalctl -u baton-server')
      // The third host has been replaced too if the second is the leader.
      expect((await running()).slice(0, 2), stopped.text).toEqual([ON_BATON[0], ON_JAVA[1]])

      expect(await ansible.mustPlay('from-java.yml')).toMatch(/host1 .* changed=0 /)
      expect(await running()).toEqual(ON_BATON)
      await ansible.mustPlay('to-java.yml')
    }))

  test.each(['0.6.0', '0.7.0'] as const)(
    'the playbooks accept and take back the servers that those of release %s have moved',
    release =>
      expectRoundTrip(async () => {
        await ansible.mustPlay(join(await ansible.olderPlaybooks(release), 'from-java.yml'))
        expect(await ansible.mustPlay('from-java.yml')).not.toMatch(/changed=[1-9]/)
        await ansible.mustPlay('to-java.yml', '--check')
        expect(await running()).toEqual(ON_BATON)
        await ansible.mustPlay('to-java.yml')
      }),
    1_800_000,
  )

  test('a stop command does not stop a server that the majority needs', async () => {
    await hosts[0].mustRun('systemctl stop zookeeper')
    const { exitCode, text } = await ansible.play('from-java.yml', '--limit=host3')
    expect([exitCode, text]).toEqual([2, expect.stringContaining('baton adopt refuses')])
    expect(await running()).toEqual(['', ...ON_JAVA.slice(1)])
  })
})
