import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { Teardown, until } from '../../../support/child.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { bootHadoopHosts } from '../../systemd/hadoop-hosts.ts'
import { canBoot } from '../../systemd/host.ts'
import type { SystemdHost } from '../../systemd/host.ts'
import { buildDeb, debOfCommit, OLDER_COMMIT } from '../../systemd/packages.ts'
import { untilLease } from '../../systemd/status.ts'

const AS_HDFS = 'runuser -u hdfs --'
const NAME_DIRECTORY =
  '<property><name>dfs.namenode.name.dir</name><value>file:///var/lib/hadoop/name</value></property>'

async function install(host: SystemdHost, file: string): Promise<void> {
  await host.copy(file, '/root/baton.deb')
  await host.mustRun('dpkg --force-unsafe-io -i /root/baton.deb')
}

/** Repeats a command until it succeeds. */
async function untilSucceeds(host: SystemdHost, script: string): Promise<void> {
  const succeeds = () => host.mustRun(script)
  await vi.waitFor(succeeds, { timeout: 120_000, interval: 1000 })
}

/** Follows the manual's first start by hand, with the sample files of the installed package. */
async function firstStart(hosts: readonly SystemdHost[], nameNodes: readonly SystemdHost[]) {
  for (const [at, host] of hosts.entries()) {
    // The hosts have no BMC, so only the lease allows a failover after a power loss.
    await host.mustRun(`cp /usr/lib/baton-ha/deploy/*-site.xml /etc/hadoop/conf
      sed -i 's,^<configuration>,&${NAME_DIRECTORY},' /etc/hadoop/conf/hdfs-site.xml
      echo ${at + 1} >/var/lib/baton-server/myid
      install -d -o hdfs -g hadoop -m 700 /var/lib/hadoop /var/lib/hadoop/journal
      systemctl enable --now baton-server baton-journalnode`)
  }
  const key = '/etc/baton/fencing/id_ecdsa'
  for (const [at, host] of nameNodes.entries()) {
    const publicKey = await host.mustRun(
      `ssh-keygen -q -t ecdsa -m PEM -N '' -f ${key}; chown hdfs ${key}; cat ${key}.pub`,
    )
    const allow = 'install -d -o hdfs -m 700 ~hdfs/.ssh; cat >>~hdfs/.ssh/authorized_keys'
    await nameNodes[1 - at]?.mustRun(allow, publicKey)
    const format = at === 0 ? '-format -force' : '-bootstrapStandby -force'
    await untilSucceeds(host, `${AS_HDFS} hdfs namenode ${format}`)
    await host.mustRun('systemctl enable --now hadoop-hdfs-namenode')
  }
  await nameNodes[0]?.mustRun(`${AS_HDFS} baton zkfc -formatZK`)
  for (const host of nameNodes) await host.mustRun('systemctl enable --now baton-zkfc')
}

/** Boots three hosts, and starts a cluster with the package `deb` on them. */
async function startCluster(teardown: Teardown, folder: string, file: string) {
  const hosts = await bootHadoopHosts(folder, teardown)
  const [nn1, nn2, client] = hosts as [SystemdHost, SystemdHost, SystemdHost]
  await Promise.all(hosts.map(host => install(host, file)))
  await firstStart(hosts, [nn1, nn2])
  const written: string[] = []
  return {
    hosts,
    client,
    hostOf: (id: string): SystemdHost => (id === 'nn1' ? nn1 : nn2),
    /** Creates a directory in HDFS, and checks that all earlier ones still exist. */
    async write(name: string): Promise<void> {
      await untilSucceeds(client, `${AS_HDFS} hdfs dfs -mkdir -p /${name}`)
      written.push(`/${name}`)
      const listed = await client.mustRun(`${AS_HDFS} hdfs dfs -ls -C /`)
      expect(listed.split('\n')).toEqual(written.toSorted())
    },
    /**
     * Waits until the active NameNode writes to all JournalNodes again, as the manual demands
     * before the next host is restarted.
     */
    async rollEdits(): Promise<void> {
      const open = 'ls /var/lib/hadoop/journal/mycluster/current | grep "^edits_inprogress_[0-9]*$"'
      const agree = async (): Promise<boolean> => {
        if ((await client.run(`${AS_HDFS} hdfs dfsadmin -rollEdits`)).exitCode !== 0) return false
        const names = await Promise.all(hosts.map(host => host.run(`${open} | tail -n 1`)))
        return new Set(names.map(({ stdout }) => stdout)).size === 1
      }
      await until('all JournalNodes have the open segment', agree)
      await untilSucceeds(client, 'baton ensemble --server zk3.example.com:2181')
    },
  }
}

function prepare(): { teardown: Teardown; folder: string } {
  const teardown = new Teardown()
  onTestFinished(() => teardown.run())
  const { path: folder, remove } = temporaryDirectory('three-hosts')
  teardown.add(remove)
  return { teardown, folder }
}

const LIMIT_MS = 1_800_000

const made = temporaryDirectory('deb')
afterAll(() => made.remove())
let deb = ''
beforeAll(async () => {
  if (canBoot) deb = await buildDeb(made.path)
})

test.runIf(canBoot)(
  'three hosts with real NameNodes survive a restart, kill -9, a reboot and a power loss',
  async () => {
    const { teardown, folder } = prepare()
    const cluster = await startCluster(teardown, folder, deb)
    const { client, hostOf } = cluster
    const first = await untilLease(client)
    const second = first === 'nn1' ? 'nn2' : 'nn1'
    await cluster.write('installed')

    await hostOf(first).mustRun('systemctl restart baton-zkfc')
    expect(await untilLease(client)).toBe(first)

    await hostOf(first).mustRun('systemctl kill -s KILL hadoop-hdfs-namenode')
    expect(await untilLease(client)).toBe(second)
    await cluster.write('killed')

    await hostOf(second).reboot()
    expect(await untilLease(client)).toBe(first)
    await cluster.write('rebooted')
    await cluster.rollEdits()

    await hostOf(first).powerOff()
    expect(await untilLease(client, 0)).toBe(second)
    await cluster.write('powered-off')
    await hostOf(first).powerOn()
    expect(await untilLease(client)).toBe(second)
  },
  LIMIT_MS,
)

test.runIf(canBoot)(
  'three hosts with real NameNodes are upgraded without a failover, and one of them is purged',
  async () => {
    const { teardown, folder } = prepare()
    const cluster = await startCluster(teardown, folder, await debOfCommit(OLDER_COMMIT))
    const { client, hostOf } = cluster
    await cluster.write('installed')
    const state = await client.mustRun(`${AS_HDFS} baton haadmin -getServiceState nn1`)
    const [active, standby] = state === 'active' ? ['nn1', 'nn2'] : ['nn2', 'nn1']
    const epoch = () => client.mustRun('cat /var/lib/hadoop/journal/*/current/last-promised-epoch')
    const before = await epoch()

    for (const host of cluster.hosts) {
      await cluster.rollEdits()
      await install(host, deb)
    }
    // With the older package, the controllers had another group than the NameNodes, and no lease.
    expect(await untilLease(client)).toBe(active)
    await cluster.write('upgraded')
    expect(await epoch()).toBe(before)

    await cluster.rollEdits()
    await hostOf(active).mustRun('dpkg --purge baton-ha')
    expect(await untilLease(client, 0)).toBe(standby)
    await cluster.write('purged')
  },
  LIMIT_MS,
)
