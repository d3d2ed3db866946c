import { expect, test } from 'vitest'
import { FakeCluster } from '../../test/fake-cluster.ts'
import { javaCommand } from '../../test/fake-host.ts'
import { makeOverview } from './overview.ts'
import { asPiped } from '../../../runtime/test/as-piped.ts'

const DOWN = { fault: 'is down' }
const reasons = async (cluster: FakeCluster, request = {}) =>
  (await cluster.plan(request)).refusals.map(({ text }) => text)

/** Replaces the running JournalNode. */
function restart({ host }: FakeCluster, more: object, flags = []): void {
  host.running.shift()
  host.spawn(javaCommand('journalnode', flags), more)
}

test.each<[string, (cluster: FakeCluster) => unknown]>([
  [
    'nn1 on this host is the active',
    ({ changes }) =>
      Object.assign(changes, { nn1: { state: 'active' }, nn2: { state: 'standby' } }),
  ],
  [
    'nn1 on this host is the active',
    ({ changes }) => (changes.nn1 = { controller: { holdsLock: true } }),
  ],
  ['nn1 is an observer', ({ changes }) => (changes.nn1 = { state: 'observer', observer: {} })],
  ['No NameNode says that it is active', ({ changes }) => (changes.nn2 = { state: 'standby' })],
  [
    'JournalNode, the others would be no majority of 3: host3:1 does not report its state',
    ({ changes }) => (changes.jn3 = DOWN),
  ],
  [
    'server, the others would be no majority of 3: host2:1 does not report its state',
    ({ changes }) => (changes.zk2 = DOWN),
  ],
  [
    'server, the others would be no majority of 2',
    ({ changes }) => (changes.zk2 = { isVoter: false }),
  ],
  [
    'host2 is running baton adopt now',
    cluster => (cluster.locked = { holder: 'host2', znodes: [] }),
  ],
  [
    'the lock in ZooKeeper is not available',
    cluster => (cluster.locked = { failure: 'no rights' }),
  ],
  ['is in safe mode', ({ changes }) => (changes.nn2 = { isInSafeMode: true })],
  ['upgrade of HDFS is not finalized', ({ changes }) => (changes.nn2 = { isUpgrading: true })],
  [
    'upgrade of HDFS is not finalized',
    ({ host, tried }) => {
      tried.directories = ['/data/name']
      host.directories.add('/data/name')
      host.links.set('/proc/102/fd/9', '/data/name/in_use.lock')
      host.directories.add('/data/name/previous')
    },
  ],
  [
    'has its data in /old, but its files name',
    ({ host }) => host.links.set('/proc/100/fd/9', '/old/ns/in_use.lock'),
  ],
  [
    'belongs to Cloudera Manager',
    cluster => restart(cluster, { cwd: '/run/cloudera-scm-agent/process/7' }),
  ],
  [
    'belongs to process 104 (supervisord)',
    cluster => restart(cluster, { parentPid: cluster.host.spawn(['/usr/bin/supervisord']).pid }),
  ],
  [
    'belongs to process 104 (bash)',
    cluster => restart(cluster, { parentPid: cluster.host.spawn(['bash', 'loop.sh']).pid }),
  ],
  [
    'The NameNode has its data in /name,',
    ({ host }) => host.links.set('/proc/102/fd/5', '/name/in_use.lock'),
  ],
  [
    'override.conf would override',
    ({ host }) =>
      host.put('/etc/systemd/system/baton-server.service.d/override.conf', 'ExecStart='),
  ],
  ['its directory /new does not exist', ({ tried }) => (tried.directories = ['/new'])],
  ['Several JournalNodes run', ({ host }) => host.spawn(javaCommand('journalnode'))],
  [
    '-Djava.security.manager, a protection',
    cluster => restart(cluster, {}, ['-Djava.security.manager']),
  ],
  [
    'baton-zkfc.service is missing',
    ({ host }) => host.files.delete('/lib/systemd/system/baton-zkfc.service'),
  ],
  [
    'adopted-zkfc.env exists already',
    ({ host }) => host.put('/etc/baton/adopted-zkfc.env', 'mine'),
  ],
])('an adoption refuses with "%s", and changes nothing', async (text, arrange) => {
  const cluster = new FakeCluster()
  arrange(cluster)
  cluster.host.beforeChange = what => expect.unreachable(what)
  expect(await reasons(cluster)).toEqual([expect.stringContaining(text)])
})

test('all reasons come in one list, each with a remedy', async () => {
  const cluster = new FakeCluster()
  Object.assign(cluster.changes, { jn2: DOWN, zk3: DOWN, nn2: { isInSafeMode: true } })
  cluster.tried = { problems: ['hadoop.rpc.protection is unknown'] }
  const { refusals } = await cluster.plan()
  expect(refusals.filter(({ remedy }) => remedy !== '')).toHaveLength(6)
})

test('all daemons of a host with an agent of Ambari are refused', async () => {
  const cluster = new FakeCluster()
  cluster.host.put('/etc/ambari-agent/conf/ambari-agent.ini', '')
  expect((await reasons(cluster)).filter(text => text.includes('Ambari'))).toHaveLength(4)
})

test("a daemon that runs below the operator's login shell is adopted", async () => {
  const cluster = new FakeCluster()
  restart(cluster, { parentPid: cluster.host.spawn(['-bash']).pid })
  expect(await reasons(cluster)).toEqual([])
})

test('a daemon is not stopped if systemd would stop a running service with it', async () => {
  const cluster = new FakeCluster('units')
  const { host } = cluster
  host.addUnit('zookeeper.service', javaCommand('server'), 'RequiredBy=kafka.service')
  host.addUnit('kafka.service', ['kafka'])
  expect(await reasons(cluster)).toEqual([])
  host.systemctl('start', 'kafka.service')
  expect(await reasons(cluster)).toEqual([expect.stringContaining('would stop kafka.service')])
})

test.each([
  ['runs the daemon', 'units'],
  ['is only named after the daemon', 'hand'],
] as const)('a unit that %s is refused if its stop would stop all of HDFS', async (_, how) => {
  const cluster = new FakeCluster(how)
  const stop = 'ExecStop=/opt/hadoop/sbin/stop-dfs.sh'
  cluster.host.addUnit('hadoop-hdfs-namenode.service', javaCommand('namenode'), stop)
  expect(await reasons(cluster)).toEqual([expect.stringContaining('stop-dfs.sh')])
})

test("a fencing script keeps the variables, folders and rights that Hadoop's controller gave it", async () => {
  const cluster = new FakeCluster()
  const { host } = cluster
  const kept = { IPMI_OPTS: '-I lan', SSH_AUTH_SOCK: '/run/agent', CLASSPATH: '/fence.jar' }
  const PATH = '/opt/site/bin:/usr/bin'
  host.running.pop()
  const env = { ...host.variables, ...kept, PATH, LD_PRELOAD: 'libjsig.so' }
  host.spawn(javaCommand('zkfc'), { env, gid: 77 })
  host.attributes = async () => ({ extraGroups: ['623'], umask: '0027', nice: 3 })
  expect((await cluster.plan()).warnings.join()).toContain('does not keep the variable LD_PRELOAD')
  await cluster.adopt()
  expect(host.running.at(-1).env).toMatchObject({
    ...kept,
    PATH: expect.stringMatching(`^${PATH}:`),
  })
  const linesOf = (path: string) => host.files.get(`/etc/systemd/system/${path}`).split('\n')
  const inherited = ['SupplementaryGroups=623', 'UMask=0027', 'Nice=3']
  expect(linesOf('baton-zkfc.service.d/10-baton-adopt.conf')).toEqual(
    expect.arrayContaining([
      ...inherited,
      'SupplementaryGroups=77',
      'PrivateTmp=no',
      'ProtectSystem=no',
    ]),
  )
  expect(linesOf('hadoop-hdfs-namenode.service')).toEqual(expect.arrayContaining(inherited))
})

test.each([
  ['user:[1]', true],
  ['user:[2]', false],
])(
  "a controller in %s keeps its capabilities if that is the host's namespace",
  async (namespace, isKept) => {
    const cluster = new FakeCluster()
    const { host } = cluster
    const read = host.read.bind(host)
    host.read = async path =>
      path === '/proc/103/status' ? 'CapAmb:\t0000000000003000' : read(path)
    host.links.set('/proc/1/ns/user', 'user:[1]').set('/proc/103/ns/user', namespace)
    const { steps, warnings } = await cluster.plan()
    const texts = [steps.at(-1).adoption.files[0].text, warnings.join()]
    expect(texts.map(text => text.includes('AmbientCapabilities=12 13'))).toEqual([isKept, isKept])
  },
)

test("an older node in the daemon's PATH does not run Baton", async () => {
  const cluster = new FakeCluster()
  for (const folder of ['/usr/bin', '/usr/local/bin']) cluster.host.put(`${folder}/node`, '')
  restart(cluster, { env: { ...cluster.host.variables, PATH: '/usr/bin' } })
  const [{ adoption }] = (await cluster.plan()).steps
  expect(adoption.identity.env.PATH).toMatch(/^\/usr\/local\/sbin:\/usr\/local\/bin:/)
})

test('a server listens on every interface with the ports on which ZooKeeper does', async () => {
  const cluster = new FakeCluster()
  const row = (address: string, inode: number) =>
    `   0: ${address} 00000000:0000 0A 00000000:00000000 00:00000000 00000000  1000        0 ${inode} 1\n`
  cluster.host.put('/proc/net/tcp', row('00000000:0885', 71) + row('00000000:1F90', 72))
  cluster.host.links.set('/proc/101/fd/9', 'socket:[71]')
  const narrowPorts = Object.entries({ clientPortAddress: 2181, 'admin.serverAddress': 8080 })
  cluster.tried = { narrowPorts: narrowPorts.map(([key, port]) => ({ key, port })) }
  await cluster.adopt({ parts: ['server'] })
  expect(cluster.host.running.at(-1).args.join(' ')).toBe(
    'node baton -D clientPortAddress=0.0.0.0 server /etc/zk/zoo.cfg',
  )
})

test('no controller stays with a NameNode that nothing restarts, unless a flag accepts that', async () => {
  const cluster = new FakeCluster()
  const refusal = [expect.stringContaining('nothing would restart it')]
  expect(await reasons(cluster, { parts: ['zkfc'] })).toEqual(refusal)
  const accepted = await cluster.plan({ parts: ['zkfc'], accepted: ['no-restart'] })
  expect(accepted).toMatchObject({ refusals: [], warnings: expect.arrayContaining(refusal) })
  await cluster.adopt({ parts: ['namenode'] })
  await cluster.adopt({ parts: ['zkfc'] })
  expect(await reasons(cluster, { parts: ['namenode'], isUndo: true })).toEqual(refusal)
})

test("the way back refuses if Hadoop's controller could not fence, or Java is gone", async () => {
  const cluster = new FakeCluster()
  await cluster.adopt()
  cluster.tried = { hadoopFencing: [{ text: 'no key', remedy: 'make one', isFatal: true }] }
  expect(await reasons(cluster, { isUndo: true })).toEqual(['no key'])
  cluster.host.files.delete('/usr/bin/java')
  expect(await reasons(cluster, { parts: ['server'], isUndo: true })).toEqual([
    expect.stringContaining('hadoop cannot run /usr/bin/java'),
  ])
})

test('the way back replaces a controller during an outage, and a member that is down at any time', async () => {
  const cluster = new FakeCluster()
  await cluster.adopt()
  Object.assign(cluster.changes, { nn2: { state: 'standby' }, jn2: DOWN })
  cluster.host.systemctl('stop', 'baton-journalnode.service')
  expect(await reasons(cluster, { parts: ['zkfc', 'journalnode'], isUndo: true })).toEqual([])
})

test("the next step takes the active NameNode's host last", async () => {
  const cluster = new FakeCluster()
  const next = async () => asPiped(await makeOverview(cluster.host, cluster, true)).next
  const finish = (number: number) =>
    Object.assign(cluster.changes, {
      [`jn${number}`]: { isBaton: true },
      [`zk${number}`]: { isBaton: true },
      [`nn${number}`]: { controller: { isBaton: true } },
    })
  expect(await next()).toBe('On this host, run as root: baton adopt all')
  await cluster.adopt()
  finish(1)
  expect(await next()).toBe('On host3, run as root: baton adopt all')
  finish(3)
  expect(await next()).toBe(
    `On a NameNode's host, run "sudo -u hadoop baton --conf /etc/hadoop switchover". Then, on host2, run as root: baton adopt all`,
  )
  finish(2)
  expect(await next()).toMatch(/^Nothing is left to adopt/)
  Object.assign(cluster.changes, { jn1: { isBaton: undefined }, jn3: { isBaton: undefined } })
  expect(await next()).toMatch(/^This host is done, but cannot see which software runs on host3\./)
})

const plannedParts = async (cluster: FakeCluster, request = {}) =>
  (await cluster.plan(request)).steps.map(({ adoption }) => adoption.part)

test.each([
  ['another host', { address: 'host2:1', isHere: false }],
  ['another port', { address: 'host1:2', isHere: true }],
])("all leaves this host's ZooKeeper alone if HDFS names %s", async (_, named) => {
  const cluster = new FakeCluster()
  cluster.quorum = [{ ...named, isBaton: true, isVoter: true }]
  expect(await plannedParts(cluster)).toEqual(['journalnode', 'namenode', 'zkfc'])
  await cluster.adopt()
  expect(await cluster.plan()).toMatchObject({
    steps: [],
    warnings: [expect.stringContaining('ha.zookeeper.quorum does not name it')],
  })
  expect(await plannedParts(cluster, { parts: ['server'] })).toEqual(['server'])
})

test("the next step passes over another application's ZooKeeper", async () => {
  const cluster = new FakeCluster()
  cluster.quorum = [{ address: 'host2:1', isHere: false, isBaton: true, isVoter: true }]
  await cluster.adopt()
  Object.assign(cluster.changes, { jn1: { isBaton: true }, nn1: { controller: { isBaton: true } } })
  expect(asPiped(await makeOverview(cluster.host, cluster, true)).next).toMatch(/^On host3/)
})

test("on a host with only ZooKeeper, all needs the controllers' znode", async () => {
  const cluster = new FakeCluster()
  cluster.host.running = cluster.host.running.filter(({ args }) => args.includes('/etc/zk/zoo.cfg'))
  cluster.locked = { znodes: ['brokers'] }
  expect(await plannedParts(cluster)).toEqual([])
  cluster.locked = { znodes: ['brokers', 'hadoop-ha'] }
  expect(await plannedParts(cluster)).toEqual(['server'])
})

test('an adoption refuses a shellprofile.d that is a link', async () => {
  const cluster = new FakeCluster()
  restart(cluster, {
    env: { HADOOP_CONF_DIR: '/etc/hadoop', HADOOP_LIBEXEC_DIR: '/libexec' },
    uid: 0,
  })
  const { host } = cluster
  host.put('/libexec/hadoop-functions.sh', '')
  expect(await reasons(cluster)).toEqual([])
  host.links.set('/etc/hadoop/shellprofile.d', '/etc/profile.d')
  expect(await reasons(cluster)).toEqual([expect.stringContaining('is a symbolic link')])
})

test("the plan warns of a site file that has changed since the NameNode's start", async () => {
  const cluster = new FakeCluster()
  cluster.host.modifiedAtMs.set('/etc/hadoop/hdfs-site.xml', 1)
  expect((await cluster.plan()).warnings.join()).toContain('hdfs-site.xml has changed')
})

/** The playbooks stop a daemon without `baton adopt` only after a refusal of the kind "unsupported". */
test('a supervisor is unsupported, but a service with several daemons is not', async () => {
  const kinds = async (cluster: FakeCluster) =>
    (await cluster.plan()).refusals.map(({ kind }) => kind)
  const supervised = new FakeCluster()
  restart(supervised, { parentPid: supervised.host.spawn(['/usr/bin/supervisord']).pid })
  expect(await kinds(supervised)).toEqual(['unsupported'])

  const shared = new FakeCluster()
  const cgroup = '/system.slice/hadoop.service'
  shared.host.addUnit('hadoop.service', javaCommand('journalnode'))
  restart(shared, { cgroup })
  shared.host.spawn(['java', 'org.apache.hadoop.hdfs.server.datanode.DataNode'], { cgroup })
  expect(await reasons(shared)).toEqual([expect.stringContaining('together with other daemons')])
  expect(await kinds(shared)).toEqual([undefined])
})

test.each([false, true])(
  'a plan waits only briefly for the cached metrics of a restarted JournalNode (undo: %s)',
  async isUndo => {
    const cluster = new FakeCluster()
    const { host, changes } = cluster
    if (isUndo) await cluster.adopt()
    changes.jn2 = { isJoining: true }
    expect(await reasons(cluster, { isUndo })).toEqual([expect.stringContaining('was restarted')])

    const cachedUntilMs = host.nowMs + 10_000
    host.sleep = async ms => {
      host.nowMs += ms
      if (host.nowMs > cachedUntilMs) delete changes.jn2
    }
    expect(await reasons(cluster, { isUndo })).toEqual([])
  },
)
