/** Hosts with systemd, on which the tests install Baton's packages and run a small cluster. */
import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { Teardown, until } from '../support/child.ts'
import { ROOT, temporaryDirectory } from '../support/paths.ts'
import { writeSite } from '../support/site.ts'
import { createSwitch, singleHostDebian, SystemdHost } from './systemd/host.ts'
import { untilLease } from './systemd/status.ts'

/** Boots Debian hosts without Node.js, which are switched off at the end of the current test. */
export async function bootHosts(count: number): Promise<SystemdHost[]> {
  const teardown = new Teardown()
  onTestFinished(() => teardown.run())
  const { path: folder, remove } = temporaryDirectory('host')
  teardown.add(remove)
  const networkSwitch = await createSwitch()
  teardown.add(() => networkSwitch.close())
  const root = await singleHostDebian()
  const hosts = Array.from(
    { length: count },
    (_, at) => new SystemdHost({ number: at + 1, networkSwitch, root, folder }),
  )
  for (const host of hosts) teardown.add(() => host.powerOff())
  await Promise.all(hosts.map(host => host.powerOn()))
  return hosts
}

/** Boots one host that has the names of a whole cluster. */
export async function bootHost(): Promise<SystemdHost> {
  const [host] = await bootHosts(1)
  const parts = ['zk1', 'zk2', 'zk3', 'nn1', 'nn2']
  const names = parts.map((part, at) => `127.0.0.${at + 2} ${part}.example.com\n`)
  await host.write('/etc/hosts', `127.0.0.1 localhost ${host.name}\n${names.join('')}`)
  return host
}

/** Copies a package to the host, and returns its path there. */
export async function upload(host: SystemdHost, file: string): Promise<string> {
  const path = `/root/${basename(file)}`
  await host.copy(file, path)
  return path
}

export async function installDeb(host: SystemdHost, file: string): Promise<string> {
  return host.mustRun(`dpkg --force-unsafe-io -i ${await upload(host, file)}`)
}

export async function bootWithDeb(file: string): Promise<SystemdHost> {
  const host = await bootHost()
  await installDeb(host, file)
  return host
}

/** The edits are below /home, to show that the sandbox accepts them anywhere. */
export const EDITS = '/home/hdfs/journal'

type Properties = Readonly<Record<string, string>>

/** Writes the sample site files, adapted to two NameNodes and one JournalNode on this host. */
export async function configureHadoop(
  host: SystemdHost,
  { core = {}, hdfs = {} }: { core?: Properties; hdfs?: Properties } = {},
): Promise<void> {
  const { path, remove } = temporaryDirectory('site')
  writeSite(path, {
    core: { 'ha.zookeeper.quorum': 'zk1.example.com:2181', ...core },
    hdfs: {
      'dfs.ha.namenode.id': 'nn1',
      'dfs.namenode.shared.edits.dir': 'qjournal://localhost:8485/mycluster',
      'dfs.journalnode.edits.dir': EDITS,
      'dfs.ha.fencing.methods': 'shell(/bin/false)',
      // A controller finds its NameNode's process by the port.
      'dfs.namenode.rpc-address.mycluster.nn2': 'nn2.example.com:8021',
      'dfs.namenode.name.dir.mycluster.nn1': 'file:///home/hdfs/nn1',
      'dfs.namenode.name.dir.mycluster.nn2': 'file:///home/hdfs/nn2',
      ...hdfs,
    },
  })
  await host.copy(path, '/etc/hadoop/conf')
  remove()
  await host.mustRun('install -d -o hdfs /home/hdfs')
}

/** Baton's units in the cluster. The last one is an operator's copy of `baton-zkfc`. */
export const UNITS = ['baton-server', 'baton-journalnode', 'baton-zkfc', 'baton-zkfc-nn2']

/** The command of a reference NameNode, which its id must follow. */
export const NAME_NODE = 'baton reference-namenode --conf /etc/hadoop/conf --id'

/** Writes the unit `namenode@ID`, with further `settings`. */
export async function writeNameNodeUnit(host: SystemdHost, settings = ''): Promise<void> {
  const unit = `[Service]\nUser=hdfs\n${settings}\nExecStart=${NAME_NODE} %i\nRestart=always
[Unit]\nStartLimitIntervalSec=0\n[Install]\nWantedBy=multi-user.target\n`
  await host.write('/etc/systemd/system/namenode@.service', unit)
}

/**
 * Enables and starts a cluster with the units and accounts of the installed package, and waits
 * until nn1 is active with a lease. `nameNodeSettings` are added to the units of the NameNodes.
 */
export async function startCluster(host: SystemdHost, nameNodeSettings = ''): Promise<void> {
  await host.write('/etc/baton/zoo.cfg', readFileSync(join(ROOT, 'deploy/conf/zoo.cfg'), 'utf8'))
  await writeNameNodeUnit(host, nameNodeSettings)
  await host.mustRun(`
    sed -E '/^ExecStart=/s/$/-nn2 -D dfs.ha.namenode.id=nn2/; /^StateDirectory=/s/$/-nn2/' \\
      /usr/lib/systemd/system/baton-zkfc.service >/etc/systemd/system/baton-zkfc-nn2.service
    touch /var/lib/baton-server/initialize
    systemctl enable --now baton-server baton-journalnode`)
  // The units of older packages count as started before their ports are open.
  for (const command of ['baton zkfc -formatZK -nonInteractive', `${NAME_NODE} nn1 --format`]) {
    const succeeds = async () => (await host.run(`runuser -u hdfs -- ${command}`)).exitCode === 0
    await until(command, succeeds, { everyMs: 500 })
  }
  await host.mustRun('systemctl enable --now namenode@nn1 namenode@nn2 baton-zkfc')
  const isActive = async () =>
    (await host.run('runuser -u hdfs -- baton haadmin -getServiceState nn1')).stdout === 'active\n'
  await until('nn1 is active', isActive, { everyMs: 500 })
  await host.mustRun('systemctl enable --now baton-zkfc-nn2')
  await untilLease(host)
}

/** Returns the zxid that created the election lock. It changes whenever the lock is released. */
export async function lockZxid(host: SystemdHost): Promise<string> {
  const stat = 'stat /hadoop-ha/mycluster/ActiveStandbyElectorLock'
  return host.mustRun(`baton zkcli -server zk1.example.com:2181 ${stat} | grep cZxid`)
}

/** With this timeout, a restart keeps the session of a controller even on a very busy machine. */
export const LONG_SESSION = { 'ha.zookeeper.session-timeout.ms': '40000' }

/** Runs `change`, and checks that it restarts all units without a failover. */
export async function expectRestart(
  host: SystemdHost,
  change: () => Promise<unknown>,
): Promise<void> {
  const pids = () => Promise.all(UNITS.map(unit => host.property(unit, 'MainPID')))
  const [lock, before] = [await lockZxid(host), await pids()]
  await change()
  const areNew = async () => (await pids()).every(pid => pid !== '0' && !before.includes(pid))
  await until('all units run again', areNew, { everyMs: 500 })
  expect(await untilLease(host)).toBe('nn1')
  expect(await lockZxid(host)).toBe(lock)
}

interface PackageCommands {
  /** Each of these installs the same or another version over the installed one. */
  readonly installs: readonly string[]
  readonly remove: string
}

/** Adopts a coordination server, and checks that only a removal without force is refused. */
export async function expectGuardedRemoval(
  host: SystemdHost,
  { installs, remove }: PackageCommands,
): Promise<void> {
  await host.write('/opt/zoo.cfg', 'dataDir=/var/lib/baton-server\nclientPort=2181\n')
  await host.mustRun(`systemctl stop baton-server; install -d -o baton /var/lib/baton-server; cd /
    runuser -u baton -- setsid -f baton server /opt/zoo.cfg >/dev/null 2>&1
    until baton zkcli ls /; do sleep 1; done; baton adopt server --yes`)
  for (const install of installs) await host.mustRun(install)

  const pid = await host.property('baton-server', 'MainPID')
  const { exitCode, text } = await host.run(remove)
  expect(exitCode, text).not.toBe(0)
  expect(text).toMatch(/baton adopt all --undo[^]*BATON_FORCE_REMOVAL=1/)
  await host.mustRun('systemctl is-enabled baton-server; baton zkcli ls /')
  expect(await host.property('baton-server', 'MainPID')).toBe(pid)

  await host.mustRun(`BATON_FORCE_REMOVAL=1 ${remove}; ! test -e /usr/bin/baton`)
  expect(await runningUnits(host)).toEqual([])
}

/** Returns the names of Baton's units that are running or starting, in alphabetical order. */
export async function runningUnits(host: SystemdHost): Promise<string[]> {
  const list = "systemctl list-units --plain --no-legend --state=active,activating 'baton-*'"
  return (await host.mustRun(list)).match(/^[\w-]+/gm) ?? []
}
