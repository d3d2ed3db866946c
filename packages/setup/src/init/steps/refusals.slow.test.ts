/** What the steps refuse before their first change, and what they only do after a refusal's remedy. */
import { describe, expect, test } from 'vitest'
import { CONF, HDFS, JOURNAL, NAME, ZNODE, type HadoopHost } from '../../../test/hadoop-host.ts'
import { BY_HAND, describeHosts, differences, remembering } from '../../../test/init-layouts.ts'
import {
  IN_UNITS,
  NEW_CLUSTER,
  startByHand,
  type,
  type Layout,
} from '../../../test/init-layouts.ts'
import { FOLDER, type SimulatedHdfs } from '../../../test/simulated-hdfs.ts'
import { HDFS_USER } from '../../../test/step-host.ts'
import { STATE_DIRECTORY } from './step.ts'

type Change = (host: HadoopHost, cluster: SimulatedHdfs) => unknown
type Row = readonly [words: string, layout: Layout, line: string, change: Change]

const before = remembering()
const UNITS = '/etc/systemd/system'
const ENV = `${CONF}/hadoop-env.sh`
const OWN_ZOOKEEPER: Layout = { ...BY_HAND, hasOwnZooKeeper: true }

function append(host: HadoopHost, path: string, text: string): void {
  host.nowMs += 5000
  const { mode, ...owner } = host.rights.get(host.real(path))
  host.create(path, host.text(path) + text, mode, owner)
}

const inPlan = (line: string): Change => {
  return host => host.create(`${FOLDER}/plan.sh`, `${line}\n${host.text(`${FOLDER}/plan.sh`)}`)
}
const inUnit = (kind: string, line: string): Change => {
  return host => {
    append(host, `/lib/systemd/system/hadoop-hdfs-${kind}.service`, `${line}\n`)
    host.systemctl('daemon-reload')
  }
}
const mask = (unit: string): Change => {
  return host => host.link(`${UNITS}/${unit}.service`, '/dev/null')
}
const runs = (kind: string): Change => {
  return host => host.running.push({ ...host.daemon('/usr/bin/bystander'), pid: 7, kind })
}
const ends = (name: string, ...kinds: readonly string[]): Change => {
  return (_, cluster) => {
    const host = cluster.host(name)
    host.running = host.running.filter(({ kind }) => !kinds.includes(kind))
  }
}
const both = (...changes: readonly Change[]): Change => {
  return async (host, cluster) => {
    for (const change of changes) await change(host, cluster)
  }
}
const safeMode: Change = host => (host.daemon('namenode').isInSafeMode = true)
const STOPS_ALL = 'ExecStop=/opt/hadoop/sbin/stop-dfs.sh'

async function expectRefusal([words, layout, line, change]: Row, typed = line): Promise<void> {
  const cluster = await before(layout, line)
  await change(cluster.host(line.split(' ')[0]), cluster)
  cluster.settle()
  const pids = () => cluster.hosts.map(({ running }) => running.map(({ pid }) => pid))
  const [old, oldPids, served] = [describeHosts(cluster), pids(), cluster.serves()]
  const { isDone, text } = await cluster.run(typed)
  expect(text).toContain(words)
  expect(isDone).toBe(false)
  expect(differences(old, describeHosts(cluster))).toEqual([])
  expect([pids(), cluster.serves()]).toEqual([oldPids, served])
}

// oxfmt-ignore
const OF_FIRST_STEPS: readonly Row[] = [
  ['this host needs the folder h2', BY_HAND, 'h2 prepare', inPlan('FOLDER=h3')],
  ['has no user ada', BY_HAND, 'h2 prepare', inPlan('ACCOUNT=ada')],
  ['hdfs was not found', BY_HAND, 'h2 prepare', host => host.delete(HDFS)],
  ['for a new cluster', NEW_CLUSTER, 'h3 prepare', host => startByHand(host, 'datanode')],
  ['for a new cluster', NEW_CLUSTER, 'h1 prepare', host => host.format(0) && startByHand(host, 'namenode')],
  ['A NameNode runs on this host', BY_HAND, 'h3 prepare', host => host.format(0) && startByHand(host, 'namenode')],
  ['/elsewhere does not exist', BY_HAND, 'h9 prepare', inPlan('CONF=/elsewhere')],
  ['not /data. Correct CONF', BY_HAND, 'h9 prepare', inPlan('CONF=/data')],
  ['hdfs cannot read /key', BY_HAND, 'h3 prepare', both(inPlan('READER=hdfs:/key'), host => host.create('/key', '', 0o600))],
  ['ada cannot read /key', BY_HAND, 'h3 prepare', both(inPlan('READER=ada:/key'), host => host.create('/key', ''))],
  ['already has a JournalNode', BY_HAND, 'h3 prepare', runs('journalnode')],
  ['already has a ZooKeeper server', BY_HAND, 'h3 prepare', runs('server')],
  ['need port 8019', BY_HAND, 'h2 prepare', runs('zkfc')],
  ['need port 8020', BY_HAND, 'h2 prepare', runs('namenode')],
  ['the data of a JournalNode', BY_HAND, 'h3 prepare', host => host.makeDirectory(`${JOURNAL}/ns`)],
  ['the data of a ZooKeeper server', BY_HAND, 'h3 prepare', host => host.makeDirectory('/var/lib/baton-server/version-2')],
  ['needs a login shell', BY_HAND, 'h2 prepare', host => (host.login = host.login.replace('bash', 'nologin'))],
  ['has a ForceCommand', BY_HAND, 'h1 convert', host => (host.sshdSettings = 'port 22\nforcecommand /bin/menu\n')],
  ['The DataNode uses /data/blocks', BY_HAND, 'h9 prepare', host => host.create(`${FOLDER}/merged/data-directories`, '/new')],
  ['is not empty', BY_HAND, 'h2 prepare', host => host.makeDirectory(`${NAME}/current`)],
  ['is not empty', NEW_CLUSTER, 'h1 prepare', host => host.create(NAME, 'a file in its place')],
  ['No NameNode runs', BY_HAND, 'h1 convert', ends('h1', 'namenode')],
  ['runs as root, not as hdfs', BY_HAND, 'h1 convert', host => (host.daemon('namenode').uid = 0)],
  ['web port is not 9870', BY_HAND, 'h1 convert', inPlan('WEB_PORT=9870')],
  ['is in safe mode', BY_HAND, 'h1 convert', safeMode],
  ['The NameNode uses /data/name', BY_HAND, 'h1 convert', host => host.create(`${FOLDER}/merged/name-directories`, '/data/new')],
  ['is not finalized', BY_HAND, 'h1 convert', host => host.makeDirectory(`${NAME}/previous`)],
  ['is not finalized', BY_HAND, 'h1 convert', host => host.create(`${NAME}/current/fsimage_rollback_1`, '')],
  ['needs up to 20 MB', BY_HAND, 'h1 convert', host => (host.freeMb = 20)],
  ['edits from an earlier attempt', IN_UNITS, 'h1 convert', (_, cluster) => cluster.host('h4').create(`${JOURNAL}/ns/current/VERSION`, '')],
  [`already has ${ZNODE}`, OWN_ZOOKEEPER, 'h1 convert', (_, cluster) => cluster.znodes.add(ZNODE)],
  ['No ZooKeeper answers', IN_UNITS, 'h1 convert', (_, cluster) => cluster.silent.add('z7')],
  ['systemd cannot run', BY_HAND, 'h2 prepare', host => host.create(HDFS, '', 0o644)],
  ['does not start here', BY_HAND, 'h2 prepare', host => append(host, `${FOLDER}/added/hadoop-env.sh`, 'broken')],
  ['would not get the flags', BY_HAND, 'h1 convert', host => append(host, `${FOLDER}/added/hadoop-env.sh`, '-Xmx9g')],
  ['both NameNodes must run as hdfs', IN_UNITS, 'h2 prepare', inUnit('namenode', 'User=ada')],
  ['runs outside', IN_UNITS, 'h1 convert', both(ends('h1', 'namenode'), host => startByHand(host, 'namenode'))],

  // Nothing shows that a daemon would start again.
  ['could not be started again', BY_HAND, 'h9 prepare', host => host.create(HDFS, '', 0o644)],
  ['-XX:UseZGC would be added', BY_HAND, 'h9 prepare', host => append(host, ENV, '-XX:+UseZGC')],
  ['-XX:UseZGC would be added', IN_UNITS, 'h2 prepare', both(ends('h2', 'datanode'), host => append(host, ENV, '-XX:+UseZGC'))],
  ['has changed since the datanode started', IN_UNITS, 'h9 prepare', host => append(host, ENV, 'broken')],
  ['has changed since the namenode started', IN_UNITS, 'h1 convert', host => append(host, ENV, 'broken')],
  ['are both a datanode', BY_HAND, 'h9 prepare', host => startByHand(host, 'datanode')],
  ['belongs to Ambari', BY_HAND, 'h9 prepare', host => host.create('/etc/ambari-agent/conf/ambari-agent.ini', '')],
  ['hadoop-hdfs-namenode.service is masked', BY_HAND, 'h2 prepare', mask('hadoop-hdfs-namenode')],
  ['hadoop-hdfs-namenode.service is masked', IN_UNITS, 'h2 prepare', mask('hadoop-hdfs-namenode')],
  ['baton-zkfc.service is masked', BY_HAND, 'h1 convert', mask('baton-zkfc')],
  ['baton-journalnode.service is masked', BY_HAND, 'h3 prepare', mask('baton-journalnode')],
  ['baton-server.service is masked', BY_HAND, 'h3 prepare', mask('baton-server')],
  ['could not be started again', IN_UNITS, 'h9 prepare', host => host.create(HDFS, '', 0o644)],
  ['could not be started again', IN_UNITS, 'h9 prepare', inUnit('datanode', 'RefuseManualStart=yes')],
  ['systemd could not start the namenode', IN_UNITS, 'h2 prepare', inUnit('namenode', 'ExecStart=/gone')],

  // A step touches only what its plan names, and root lends no rights.
  ['stop-dfs.sh', IN_UNITS, 'h9 prepare', inUnit('datanode', STOPS_ALL)],
  ['stop-dfs.sh', IN_UNITS, 'h2 prepare', inUnit('secondarynamenode', STOPS_ALL)],
  ['stop-dfs.sh', IN_UNITS, 'h2 prepare', inUnit('namenode', STOPS_ALL)],
  ['stop-dfs.sh', IN_UNITS, 'h1 convert', inUnit('namenode', STOPS_ALL)],
  ['does not own its target', BY_HAND, 'h2 prepare', host => host.link(`${CONF}/private.properties`, '/usr/bin/java', HDFS_USER)],
  ['install -d -m 700 -o hdfs /etc/cron.d/x', BY_HAND, 'h3 prepare', host => host.create(`${FOLDER}/merged/journal-directories`, '/etc/cron.d/x')],
  ['install -d -m 700 -o hdfs /data/name', BY_HAND, 'h2 prepare', host => host.link(NAME, '/srv/x', HDFS_USER)],
]

// oxfmt-ignore
const OF_LATER_STEPS: readonly Row[] = [
  ['No JournalNode answers at h3', BY_HAND, 'h1 convert', ends('h3', 'journalnode')],
  ['No coordination server answers at h2', BY_HAND, 'h1 convert', ends('h2', 'server')],
  ['another run of baton init', BY_HAND, 'h2 standby', inPlan('PLAN=two')],
  ['nn1 is not active', BY_HAND, 'h2 standby', ends('h1', 'zkfc')],
  ['is not empty', BY_HAND, 'h2 standby', host => host.format(0)],
  ['Run "step prepare" on this host first', BY_HAND, 'h2 standby', host => host.delete(`${STATE_DIRECTORY}/done/prepare`)],
  ['"step undo" has begun', BY_HAND, 'h2 standby', host => host.create(`${STATE_DIRECTORY}/done/retired`, '')],
  ['is not formatted yet', NEW_CLUSTER, 'h1 start', host => host.delete(`${NAME}/current`)],
  ['nn1 does not run', NEW_CLUSTER, 'h9 datanode', ends('h1', 'namenode')],
  ['hadoop-hdfs-datanode.service is masked', NEW_CLUSTER, 'h9 datanode', mask('hadoop-hdfs-datanode')],
  ['stop-dfs.sh', NEW_CLUSTER, 'h9 datanode', host => host.create(`${UNITS}/datanode.service`, `ExecStart=${HDFS} datanode\n${STOPS_ALL}`)],
  ['install -d -m 700 -o hdfs /etc/x', NEW_CLUSTER, 'h9 datanode', host => host.create(`${STATE_DIRECTORY}/merged/data-directories`, '/etc/x')],
]

const undone =
  (line: string): Change =>
  (_, cluster) =>
    type(cluster, [line])
const silent =
  (name: string): Change =>
  (_, cluster) =>
    cluster.silent.add(name)
const NN2 = ['namenode', 'zkfc', 'journalnode', 'server']

// Each row changes the cluster from before the first step of the way back, and names the refused step.
// oxfmt-ignore
const OF_THE_WAY_BACK: readonly Row[] = [
  ['was edited after the conversion', BY_HAND, 'h2 undo', host => append(host, `${CONF}/hdfs-site.xml`, 'a new disk')],
  ['No JournalNode answers at h3', BY_HAND, 'h2 undo', ends('h3', 'journalnode')],
  ['stop-dfs.sh', IN_UNITS, 'h2 undo', inUnit('namenode', STOPS_ALL)],
  ['stop-dfs.sh', IN_UNITS, 'h2 undo', both(ends('h2', 'namenode'), inUnit('namenode', STOPS_ALL))],
  ['would stop bystander.service', BY_HAND, 'h2 undo', host => host.create(`${UNITS}/baton-server.service.d/a.conf`, 'RequiredBy=bystander.service') ?? host.systemctl('daemon-reload')],
  ['the secondarynamenode could not be started again', IN_UNITS, 'h2 undo', host => host.delete('/lib/systemd/system/hadoop-hdfs-secondarynamenode.service')],
  ['--allow-differences', BY_HAND, 'h2 undo', ends('h1', 'namenode')],
  ['h2 still runs its daemons', BY_HAND, 'h1 undo', () => {}],
  ['h2 still runs its daemons', BY_HAND, 'h1 undo', ends('h2', 'zkfc', 'journalnode', 'server')],
  ['h2 still runs its daemons', BY_HAND, 'h1 undo', ends('h2', 'namenode', 'journalnode', 'server')],
  ['h2 still runs its daemons', BY_HAND, 'h1 undo', ends('h2', 'namenode', 'zkfc', 'server')],
  ['h2 still runs its daemons', BY_HAND, 'h1 undo', ends('h2', 'namenode', 'zkfc', 'journalnode')],
  ['h2 still runs its daemons', BY_HAND, 'h1 undo', both(undone('h2 undo'), silent('h2'))],
  ['nn2 is only stopped', BY_HAND, 'h1 undo', ends('h2', ...NN2)],
  ['may lack the latest changes', BY_HAND, 'h1 undo', both(undone('h2 undo'), ends('h1', 'namenode'))],
  ['may lack the latest changes', IN_UNITS, 'h1 undo', both(undone('h2 undo'), ends('h1', 'zkfc'), ends('h3', 'journalnode'))],
  ['is in safe mode', BY_HAND, 'h1 undo', both(undone('h2 undo'), safeMode)],
  ['the namenode could not be started again', BY_HAND, 'h1 undo', both(undone('h2 undo'), host => host.create(HDFS, '', 0o644))],
  ['h1 still runs its daemons', BY_HAND, 'h3 undo', undone('h2 undo')],
  ['h1 still runs its daemons', IN_UNITS, 'h3 undo', both(undone('h2 undo'), ends('h1', 'zkfc'))],
  ['h1 still runs its daemons', IN_UNITS, 'h3 undo', both(undone('h2 undo'), ends('h1', 'zkfc'), inPlan('OLD_ADDRESS=localhost:8020'))],
  ['has changed since the datanode started', IN_UNITS, 'h9 undo', both(undone('h2 undo'), undone('h1 undo'), host => append(host, ENV, '-XX:+UseZGC'))],
]

const titled = (rows: readonly Row[]) => rows.map(row => [row[2], row[0], row] as const)

describe('before its first change,', () => {
  test.each(titled(OF_FIRST_STEPS))('"%s" and its check say: %s', async (line, _, row) => {
    await expectRefusal(row, line.replace(/ .*/, ' check'))
    await expectRefusal(row)
  })

  test.each(titled(OF_LATER_STEPS))('"%s" says: %s', (_, __, row) => expectRefusal(row))

  test.each(titled(OF_THE_WAY_BACK))('"%s" says: %s', (line, words, [, layout, , change]) => {
    const onHost: Change = (_, cluster) => change(cluster.host(line.split(' ')[0]), cluster)
    return expectRefusal([words, layout, 'h2 undo', onHost], line)
  })

  test.each(['h1 convert', 'h2 prepare'])(
    '"%s" refuses a device in the place of any of its files',
    async line => {
      const cluster = await before(BY_HAND, line)
      const old = describeHosts(cluster)
      await type(cluster, [line])
      const written = differences(old, describeHosts(cluster))
        .flatMap(one => /^\+ h\d (\/(?:etc|var\/lib\/baton)\S+)/.exec(one)?.[1] ?? [])
        .filter(path => !path.includes('.wants/'))
      expect(written.length).toBeGreaterThan(8)
      for (const path of written) {
        const words = path.endsWith('.service') ? 'is masked' : `${path} is not a regular file`
        await expectRefusal([words, BY_HAND, line, host => host.link(path, '/dev/null')])
      }
    },
  )
})

test('a DataNode is refused if its files name only some of its directories', async () => {
  const cluster = await before(BY_HAND, 'h9 prepare')
  const host = cluster.host('h9')
  host.links.set(`/proc/${host.daemon('datanode').pid}/fd/8`, '/second/in_use.lock')
  expect((await cluster.run('h9 check')).text).toContain('The DataNode uses /data/blocks /second')
})

test("a readable keytab passes, and so does a host without a NameNode whatever its account's shell", async () => {
  const cluster = await before(IN_UNITS, 'h3 prepare')
  const host = cluster.host('h3')
  inPlan('READER=hdfs:/key')(host, cluster)
  host.create('/key', '', 0o600, HDFS_USER)
  host.login = host.login.replace('bash', 'nologin')
  expect(await cluster.run('h3 check')).toMatchObject({ isDone: true })
})

test.each([
  ['h1', 'host=h2,addr=192.0.2.2'],
  ['h2', 'host=h1,addr=192.0.2.1'],
])("%s asks sshd about a login from the other NameNode's host", async (name, peer) => {
  const { operations } = await (await before(BY_HAND, 'h2 prepare')).run(`${name} check`)
  expect(operations).toContain(`sshd -T -C user=hdfs,${peer}`)
})
