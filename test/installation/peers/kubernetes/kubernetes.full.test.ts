/*
 * Follows deploy/container/README.md on a real Kubernetes, while a client writes. It takes well over
 * an hour. With BATON_KUBERNETES=FOLDER, it uses a cluster of `npm run kubernetes -- up FOLDER`,
 * and leaves its last installation running.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import type { Child } from '../../../support/child.ts'
import { Teardown, until } from '../../../support/child.ts'
import { CHART } from '../../chart.ts'
import { installAgent, startApplication } from './client-agent.ts'
import { Client, CLIENT_NAMESPACE } from './client.ts'
import type { Cluster } from './cluster.ts'
import { useFirstChart } from './first-chart.ts'
import { NAMENODES, NAMESPACE, PATIENCE } from './installation.ts'
import type { Installation } from './installation.ts'
import { HTTPFS_HOST, Realm } from './kerberos.ts'
import { enforcePolicies } from './network-policies.ts'
import { describeSwitches, startSwitches } from './power-switches.ts'
import { findObstacle } from './programs.ts'
import { Testbed } from './testbed.ts'

const NODES = ['node1', 'node2', 'node3']
const LIMIT_MS = 1_800_000
/** The controllers' sessions expire if the coordination service has no quorum for this long. */
const SESSION_TIMEOUT_MS = 10_000
const SLOWLY = { interval: 10_000, timeout: 600_000 }
const PROMISE = /loses power or network: .* takes over in about/
const MONITORING = { console: { enabled: true }, prometheus: { enabled: true } }
/** Leaves room for a second installation on the same nodes. */
const SMALL_POD = { resources: { requests: { cpu: '10m' } } }
const SMALL = Object.fromEntries(
  ['server', 'journalnode', 'namenode', 'datanode'].map(role => [role, SMALL_POD]),
)

const obstacle = findObstacle()
const teardown = new Teardown()
let testbed: Testbed
let cluster: Cluster
let hdfs: Installation
let client: Client

beforeEach(({ skip }) => skip(obstacle !== undefined, obstacle))
afterAll(() => teardown.run())
beforeAll(async () => {
  if (obstacle !== undefined) return
  testbed = await Testbed.start(teardown)
  cluster = testbed.cluster
}, LIMIT_MS)

async function inController(pod: string, ...command: string[]): Promise<string> {
  const { exitCode, stdout, text } = await hdfs.exec(pod, ...command)
  expect(exitCode, text).toBe(0)
  return stdout
}

/** Checks what the client has seen since the last check, and prints it. */
async function expectNothingLost(): Promise<{ coordinationPauseMs: number }> {
  const report = await client.check()
  process.stdout.write(`${JSON.stringify(report)}\n`)
  expect(report, client.log).toMatchObject({ lost: 0, hdfs: { errors: 0 } })
  return { coordinationPauseMs: report.coordination.pauseMs }
}

/** Performs an operation that must harm nothing, and waits until it is over. */
async function expectRoutine(operation: () => Promise<unknown>, allowed?: string): Promise<void> {
  const crashes = await hdfs.crashesDuring(async () => {
    await operation()
    await hdfs.settle()
  })
  const { coordinationPauseMs } = await expectNothingLost()
  expect(crashes.filter(text => allowed === undefined || !text.includes(allowed))).toEqual([])
  expect(coordinationPauseMs).toBeLessThan(SESSION_TIMEOUT_MS)
}

const drain = (node: string) =>
  hdfs.kubectl('drain', node, '--ignore-daemonsets', '--delete-emptydir-data')

async function putIntoZones(...zones: string[]): Promise<void> {
  for (const [at, zone] of zones.entries()) {
    const label = `topology.kubernetes.io/zone=${zone}`
    await cluster.kubectl(['label', '--overwrite', 'node', NODES[at], label])
  }
}

const untilActive = (pod: string) => until(`${pod} is active`, () => hdfs.isActive(pod), PATIENCE)

test('no host of the cluster has a route to the outside', async () => {
  for (const name of ['control', ...NODES]) {
    const routes = await cluster.host(name).run('ip -4 route | cut -d" " -f1')
    expect(routes).toMatch(/^((192\.0\.2|10\.244\.\d|10\.96\.0)\.0\/24\n)+$/)
  }
  const ports = await cluster.control.run('ls /sys/class/net/switch/brif')
  expect(ports).toMatch(/^(node\d\n)+$/)
})

const asClient = (line: string) =>
  cluster.kubectl(['exec', 'client', '--namespace', CLIENT_NAMESPACE, '--', 'sh', '-ec', line])

const askPrometheus = (path: string) =>
  inController('namenode-0', 'curl', '-fsS', `baton-prometheus:9090/api/v1/${path}`)

const query = async (expression: string) =>
  JSON.parse(await askPrometheus(`query?query=${encodeURIComponent(expression)}`)).data.result[0]
    ?.value[1]

const countScraped = () => query('sum(up)')

async function expectServiceLeadsTo(pod: string): Promise<void> {
  const output = '--output=jsonpath={..targetRef.name}'
  const selector = '--selector=kubernetes.io/service-name=namenode-active'
  const read = () => hdfs.kubectl('get', 'endpointslices', selector, output)
  await expect.poll(read, { interval: 1000, timeout: 60_000 }).toBe(pod)
}

/** A pod is created only after its predecessor has ended. */
async function expectDataNodesRestartedLast(): Promise<void> {
  const timesOf = async (app: string) =>
    (await hdfs.fieldOfPods(app, 'metadata.creationTimestamp')).map(text => Date.parse(text))
  const [dataNodes, nameNodes] = [await timesOf('datanode'), await timesOf('namenode')]
  expect(Math.min(...dataNodes)).toBeGreaterThan(Math.max(...nameNodes))
}

const listPods = (...apps: string[]) =>
  Promise.all(apps.map(app => hdfs.fieldOfPods(app, 'metadata.uid')))

async function expectPlannedSwitchover(): Promise<void> {
  const { active, standby } = await hdfs.roles()
  await expectRoutine(() => hdfs.kubectl('delete', 'pod', active))
  const history = await inController(standby, 'baton', 'history')
  expect(history).toContain(`a failover to ${standby} (planned stop of the pod ${active})`)
  await expectServiceLeadsTo(standby)
}

async function expectTakeoverAfterPowerLoss(): Promise<void> {
  const { active, standby } = await hdfs.roles()
  const node = await hdfs.nodeOf(active)
  await cluster.switchOff(node)
  await untilActive(standby)
  await expectServiceLeadsTo(standby)
  await client.untilWrites()
  await cluster.switchOn(node)
  await hdfs.settle()
  await expectNothingLost()
}

async function expectUpgradeFromFirstChart(): Promise<void> {
  const listClaims = () => hdfs.kubectl('get', 'pvc', '--output=jsonpath={..metadata.uid}')
  const claims = await listClaims()
  hdfs.chart = CHART
  await expectRoutine(() => hdfs.upgrade({ images: { baton: testbed.image } }))
  await expectDataNodesRestartedLast()
  expect(await listClaims()).toBe(claims)
  expect(await hdfs.fieldOfPods('namenode', 'spec.initContainers[0].image')).toEqual(
    NAMENODES.map(() => testbed.image),
  )
  expect(await asClient('hdfs dfs -cat /first-file')).toBe('namenode-0\n')
}

describe('an installation of release 0.13.0 without Kerberos', { timeout: LIMIT_MS }, () => {
  beforeAll(async () => {
    if (obstacle !== undefined) return
    hdfs = await testbed.prepare()
    await useFirstChart(testbed, hdfs)
    await hdfs.install()
    await hdfs.storeFirstFile()
    await hdfs.settle()
    client = await Client.start(cluster)
  }, LIMIT_MS)

  test('upgrades with its volumes, while a writer continues', expectUpgradeFromFirstChart)
})

describe('an installation of release 0.13.0 with Kerberos', { timeout: LIMIT_MS }, () => {
  let realm: Realm

  beforeAll(async () => {
    if (obstacle !== undefined) return
    hdfs = await testbed.prepare()
    realm = await Realm.start(cluster)
    await realm.admit(hdfs)
    await useFirstChart(testbed, hdfs)
    hdfs.set(SMALL)
    await hdfs.install()
    await hdfs.storeFirstFile()
    await hdfs.settle()
    client = await Client.start(cluster, realm.login)
  }, LIMIT_MS)

  test('upgrades with its volumes, while a writer continues', expectUpgradeFromFirstChart)

  test('a second installation with a name prefix shares the cluster and the realm', async () => {
    const second = await testbed.prepare('lake')
    await realm.admit(second, 'lake-')
    second.set({ ...SMALL, nameservice: 'lake' })
    await second.install()
    expect(await second.test()).toContain('HDFS has stored a file')
    await testbed.deleteNamespace(second.namespace)
    await expectNothingLost()
  })
})

describe('a new installation with Kerberos and TLS', { timeout: LIMIT_MS }, () => {
  let realm: Realm

  beforeAll(async () => {
    if (obstacle !== undefined) return
    hdfs = await testbed.prepare()
    realm = await Realm.start(cluster)
    await realm.admit(hdfs)
    await realm.certify(hdfs)
    hdfs.set({ ...SMALL, ...MONITORING, httpfs: { enabled: true, type: 'NodePort' } })
    hdfs.set({ securityContext: { runAsUser: 1_000_670_000, fsGroup: 1_000_670_000 } })
    hdfs.set({ datanode: { disks: { fast: { storage: '1Gi', type: 'SSD' } } } })
    hdfs.set({ namenode: { busy: true }, defaultLimits: { cpu: 2, memory: '3Gi' } })
    await hdfs.kubectl('create', 'quota', 'limits', '--hard=limits.cpu=60,limits.memory=60Gi')
    await hdfs.install()
    await hdfs.storeFirstFile()
    await hdfs.settle()
    client = await Client.start(cluster, realm.login)
  }, LIMIT_MS)

  test('passes helm test', async () => {
    expect(await hdfs.test()).toContain('HDFS has stored a file')
  })

  test('the pods have the chosen user, and a file goes to the disks of its storage type', async () => {
    const script = `hdfs dfs -mkdir /fast; hdfs org.apache.hadoop.hdfs.tools.StoragePolicyAdmin -setStoragePolicy -path /fast -policy ALL_SSD >&2
      hdfs dfs -put /etc/hostname /fast`
    await hdfs.inNameNode('namenode-0', script)
    const look = `id -u; find /var/lib/disks/fast -name 'blk_*' ! -name '*.meta' -exec cat {} +`
    expect(await hdfs.kubectl('exec', 'datanode-0', '--', 'sh', '-ec', look)).toBe(
      '1000670000\nnamenode-0\n',
    )
  })

  test('only a client with a ticket reads a file, the image or the edit log', async () => {
    expect(await asClient('hdfs dfs -cat /first-file')).toBe('namenode-0\n')
    await expect(
      asClient('unset KRB5KEYTAB KRB5PRINCIPAL; hdfs dfs -cat /first-file'),
    ).rejects.toThrow('Client cannot authenticate')
    for (const url of ['namenode-1:9871/imagetransfer', 'baton-journalnode-0:8481/getJournal']) {
      const curl = 'curl -s --cacert /etc/tls/ca.crt -o /dev/null -w %{http_code}'.split(' ')
      expect(await inController('namenode-0', ...curl, `https://${url}?user.name=hadoop`)).toBe(
        '401',
      )
    }
  })

  test('a client that does not encrypt its calls is refused', () =>
    expect(asClient('hdfs dfs -D hadoop.rpc.protection=authentication -ls /')).rejects.toThrow(
      'No common protection layer',
    ))

  test('WebHDFS stores and reads a file through the Service of the active NameNode', async () => {
    const url = `https://namenode-active.${NAMESPACE}.svc:9871/webhdfs/v1/by-webhdfs`
    const script = `export KRB5_CONFIG=/etc/hdfs-client/krb5.conf
      export KRB5_CLIENT_KTNAME=/etc/login/keytab KRB5CCNAME=MEMORY:
      web() { curl -fsSL --negotiate --user : --cacert /etc/login/ca.crt "$@"; }
      web --upload-file /etc/hostname '${url}?op=CREATE'; web '${url}?op=OPEN'`
    expect(await asClient(script)).toBe('client\n')
  })

  test('HttpFS serves a client outside Kubernetes, but only with a ticket', async () => {
    const port = await hdfs.kubectl('get', 'service/httpfs', '--output=jsonpath={..nodePort}')
    const curl = `curl -fsS --cacert login/ca.crt \
      --resolve ${HTTPFS_HOST}:${port}:${cluster.host('node1').address} \
      'https://${HTTPFS_HOST}:${port}/webhdfs/v1/first-file?op=OPEN&user.name=hadoop'`
    expect(await realm.run(`${curl} --negotiate --user :`)).toBe('namenode-0\n')
    await expect(realm.run(curl)).rejects.toThrow('error: 401')
  })

  test('the servers log in to each other, and ignore none of their settings', async () => {
    const tickets = readFileSync(join(cluster.control.folder, 'kdc/kdc.log'), 'utf8')
    expect(tickets).toMatch(/zookeeper\/\S+ for zookeeper\//)
    expect(await hdfs.kubectl('logs', 'baton-server-1')).not.toContain('WARN:')
  })

  test('a DataNode sends the block report that the removal of another one asks for', async () => {
    const [address] = await hdfs.fieldOfPods('datanode', 'status.podIP')
    const command = `hdfs dfsadmin -triggerBlockReport ${address}:9867`
    expect(await hdfs.inNameNode('namenode-0', command)).toContain('Triggering a full block report')
  })

  test('with the value busy, the edit log is rolled several times a minute', async () => {
    const list = 'ls /var/lib/hadoop/journal/mycluster/current/edits_0* | wc -l'
    const count = async () =>
      Number(await hdfs.kubectl('exec', 'baton-journalnode-0', '--', 'sh', '-c', list))
    const before = await count()
    await expect.poll(count, { interval: 3000, timeout: 60_000 }).toBeGreaterThan(before + 1)
  })

  test('Prometheus reaches the controllers, the NameNodes, the servers and the console', () =>
    expect.poll(countScraped, { interval: 5000 }).toBe('8'))

  test("deleting the active NameNode's pod is a planned switchover", expectPlannedSwitchover)

  test('the standby takes over from a node that has lost its power', expectTakeoverAfterPowerLoss)
})

describe('a new installation without Kerberos', { timeout: LIMIT_MS }, () => {
  let firstFileMs: number
  let switches: Child

  beforeAll(async () => {
    if (obstacle !== undefined) return
    hdfs = await testbed.prepare()
    await hdfs.kubectl('create', 'quota', 'all', '--hard=requests.cpu=20,requests.memory=40Gi')
    await putIntoZones('a', 'a', 'b')
    const beganMs = performance.now()
    hdfs.set(MONITORING)
    await hdfs.install()
    await hdfs.storeFirstFile()
    firstFileMs = performance.now() - beganMs
    await hdfs.settle()
    client = await Client.start(cluster)
  }, LIMIT_MS)

  test('stores a file within ten minutes, which another namespace can read', async () => {
    process.stdout.write(`the first file took ${Math.round(firstFileMs / 1000)} s\n`)
    expect(firstFileMs).toBeLessThan(600_000)
    expect(await asClient('hdfs dfs -cat /first-file')).toBe('namenode-0\n')
  })

  test('passes helm test', async () => {
    const log = await hdfs.test()
    expect(log).toMatch(PROMISE)
    expect(log).toContain('HDFS has stored a file')
  })

  test('the NameNodes run in different zones', async () => {
    expect(await Promise.all(NAMENODES.map(pod => hdfs.nodeOf(pod)))).toContain('node3')
  })

  test('baton status promises a takeover after the loss of a node', async () => {
    expect(await inController('namenode-0', 'baton', 'status')).toMatch(PROMISE)
  })

  test('baton bug-report writes its archive in a pod', async () => {
    await inController('namenode-0', 'baton', 'bug-report')
    const list = 'tar -tf /dev/shm/baton-report-*.tar.gz'
    expect(await inController('namenode-0', 'sh', '-c', list)).toContain('hdfs-site.xml')
  })

  test('Prometheus reaches every part, and has the alert rules', async () => {
    await expect.poll(countScraped, { interval: 5000 }).toBe('11')
    expect(await askPrometheus('rules')).toContain('BatonNoActiveNameNode')
  })

  test("Prometheus has the series of Hadoop's alerts", async () => {
    const { groups } = JSON.parse(await askPrometheus('rules')).data
    const { rules } = groups.find(({ name }) => name === 'hdfs')
    expect(rules).toHaveLength(3)
    for (const rule of rules) {
      // Without its threshold, the expression has a value at all times.
      const expression = rule.query.replace(/ [<>] [\d.]+$/, '')
      await expect.poll(() => query(expression), { interval: 5000 }).toMatch(/^[\d.]+$/)
      expect(await query(rule.query), rule.name).toBeUndefined()
    }
  })

  test.for([
    [{ nameservice: 'other' }, 'Set nameservice=mycluster'],
    [{ namePrefix: 'other-' }, 'The prefix cannot change'],
    [{ journalnode: { replicas: 5 } }, 'Set journalnode.replicas=3'],
    [{ namenode: { replicas: 3 } }, 'namenode.listed=3'],
    [{ datanode: { storage: '60Gi' } }, 'cannot change the storage of datanode'],
    [{ tls: { secret: 'tls' } }, 'old pods could not talk to new ones'],
  ] as const)('the unsafe change %j is refused', ([changes, text]) =>
    expect(hdfs.upgrade(changes)).rejects.toThrow(text),
  )

  test("an Observer's pod becomes ready", async () => {
    const { standby } = await hdfs.roles()
    const moveTo = (state: string) =>
      inController(
        standby,
        'sh',
        '-c',
        `echo Y | baton haadmin -transitionTo${state} --forcemanual ${standby}`,
      )
    const waitFor = (field: string, value: string) =>
      hdfs.kubectl(
        'wait',
        `pod/${standby}`,
        `--for=jsonpath={.status.${field}}=${value}`,
        '--timeout=5m',
      )
    await moveTo('Observer')
    // A restarted container is not ready until its probe succeeds. The NameNode keeps its state.
    const count = 'initContainerStatuses[0].restartCount'
    const before = await hdfs.kubectl('get', 'pod', standby, `--output=jsonpath={.status.${count}}`)
    await hdfs.exec(standby, 'sh', '-c', 'kill $(pidof tini)')
    await waitFor(count, String(Number(before) + 1))
    await waitFor('initContainerStatuses[0].ready', 'true')
    await hdfs.kubectl('wait', `pod/${standby}`, '--for=condition=Ready', '--timeout=5m')
    expect(await inController(standby, 'curl', '-fs', 'localhost:9872/health/ready')).toBe(
      'observer\n',
    )
    await moveTo('Standby')
    await hdfs.settle()
    await expectNothingLost()
  })

  test('the NetworkPolicies keep other pods out, and let HDFS work', async () => {
    const ports = [
      'baton-server-1:2181',
      'baton-journalnode-0:8485',
      'namenode-0:8019',
      'namenode-0:8020',
    ]
    const script = `for to in ${ports.join(' ')}; do timeout 5 bash -c "</dev/tcp/$(echo $to | tr : /)" && echo $to; done; true`
    const reached = () => hdfs.kubectl('exec', 'datanode-0', '--', 'bash', '-c', script)
    expect(await reached()).toBe(`${ports.join('\n')}\n`)
    const stranger = ['stranger', '--namespace=default']
    const program = ['--image=apache/hadoop:3.4.3', '--', 'sleep', 'infinity']
    await cluster.kubectl([
      'run',
      ...stranger,
      '--overrides={"spec":{"nodeName":"control"}}',
      ...program,
    ])
    await cluster.kubectl(['wait', 'pod', ...stranger, '--for=condition=Ready', '--timeout=5m'])
    const connect = (host: string, port: number) =>
      cluster.kubectl([
        'exec',
        ...stranger,
        '--',
        'timeout',
        '5',
        'bash',
        '-c',
        `</dev/tcp/${host}.${NAMESPACE}.svc/${port}`,
      ])
    await connect('datanode', 9866)
    const end = await enforcePolicies(cluster, hdfs, NODES)
    try {
      expect(await reached()).toBe('namenode-0:8020\n')
      await expect(connect('namenode-0', 8020)).rejects.toThrow('exit code 124')
      await expect(connect('datanode', 9866)).rejects.toThrow('exit code 124')
      await inController('namenode-0', 'baton', 'switchover')
      await client.untilWrites()
      await hdfs.settle()
    } finally {
      await end()
      await cluster.kubectl(['delete', 'pod', ...stranger, '--now'])
    }
    // The policies have also kept this client from the coordination service.
    await expectNothingLost()
  })

  test("deleting the active NameNode's pod is a planned switchover", expectPlannedSwitchover)

  test('a new image', () =>
    expectRoutine(async () => {
      await cluster.control.run(`podman push ${testbed.image} ${testbed.image}-next`)
      await hdfs.upgrade({ images: { baton: `${testbed.image}-next` } })
    }))

  test('a key for the NameNodes restarts no other role', async () => {
    const listOthers = () => listPods('baton-server', 'baton-journalnode', 'datanode')
    const others = await listOthers()
    await expectRoutine(() => hdfs.upgrade({ namenode: { coreSite: { 'fs.trash.interval': 66 } } }))
    expect(await listOthers()).toEqual(others)
  })

  test('a key for all roles restarts the DataNodes after the NameNodes', async () => {
    const common = { coreSite: { 'fs.trash.checkpoint.interval': 7 } }
    const namenode = { coreSite: { 'fs.trash.interval': 77 } }
    await expectRoutine(() => hdfs.upgrade({ common, namenode }))
    await expectDataNodesRestartedLast()
    for (const pod of NAMENODES) {
      const url = 'localhost:9870/conf?name=fs.trash.interval'
      expect(await inController(pod, 'curl', '-fsS', url)).toContain('>77<')
    }
  })

  test.for(['baton-server', 'baton-journalnode', 'namenode', 'datanode'])(
    'a rolling restart of %s',
    name => expectRoutine(() => hdfs.kubectl('rollout', 'restart', `statefulset/${name}`)),
  )

  test('a rolling restart of all StatefulSets at once', async () => {
    await expectRoutine(() => hdfs.kubectl('rollout', 'restart', 'statefulset'))
    await expectDataNodesRestartedLast()
  })

  test("a stuck rollout of the NameNodes delays a DataNode's deletion by only a minute", () =>
    expectRoutine(async () => {
      await hdfs.upgrade({ namenode: { nodeSelector: { 'kubernetes.io/os': 'none' } } })
      await hdfs.kubectl('delete', 'pod', 'datanode-0', '--timeout=90s')
      await hdfs.upgrade({ namenode: { nodeSelector: undefined } })
    }))

  test('a second rollout does not stop the only running NameNode', () =>
    expectRoutine(async () => {
      await hdfs.kubectl('delete', 'pod', 'namenode-0')
      const [, serving] = await hdfs.fieldOfPods('namenode', 'metadata.uid')
      await hdfs.kubectl('rollout', 'restart', 'statefulset/namenode')
      const hasEnded = async () =>
        !(await hdfs.fieldOfPods('namenode', 'metadata.uid')).includes(serving)
      await until('namenode-1 has ended', hasEnded, { ...PATIENCE, everyMs: 500 })
      await hdfs.kubectl('wait', 'pod/namenode-0', '--for=condition=Ready', '--timeout=0')
    }))

  // No budget keeps a JournalNode running while a NameNode starts, and that NameNode may exit. The
  // likely cause is that it asks only a majority for their segments, so a segment can have one source.
  test('draining each node in turn, as fast as the disruption budgets allow', () =>
    expectRoutine(async () => {
      for (const node of NODES) {
        await drain(node)
        await hdfs.kubectl('uncordon', node)
      }
    }, 'namenode exited with 1 while starting'))

  test("NameNodes take over and start while a JournalNode's pod is pending", async () => {
    const { active, standby } = await hdfs.roles()
    const taken = await Promise.all(NAMENODES.map(pod => hdfs.nodeOf(pod)))
    const node = NODES.find(name => !taken.includes(name)) ?? ''
    await drain(node)
    // This wait is for the caches of CoreDNS and the JVM, which must not hide a missing name.
    await hdfs.exec(standby, 'sleep', '65')
    const pending = await hdfs.kubectl('get', 'pods', '--field-selector=status.phase=Pending')
    expect(pending).toContain('baton-journalnode')
    const { text } = await hdfs.exec(standby, 'baton', 'status')
    expect.soft(text).not.toMatch(PROMISE)
    expect.soft(text).toContain('kubectl')
    expect.soft(text).not.toMatch(/hdfs --daemon|systemctl/)

    const crashes = await hdfs.crashesDuring(async () => {
      await inController(active, 'sh', '-c', 'kill -9 $(pidof java)')
      await untilActive(standby)
      await client.untilWrites()
      const canTakeOver = async () =>
        (await hdfs.exec(active, 'curl', '-fs', 'localhost:9872/health/ready')).exitCode === 0
      await until(`${active} can take over`, canTakeOver, PATIENCE)
      await hdfs.kubectl('uncordon', node)
      await hdfs.settle()
    })
    await expectNothingLost()
    expect(crashes).toEqual([expect.stringContaining(`${active}/namenode exited with 137`)])
  })

  test('a copy of the image that has failed is repeated at the next start', async () => {
    const { active, standby } = await hdfs.roles()
    const host = cluster.host(await hdfs.nodeOf(active))
    await host.run(`nft 'table ip test { chain forward {
      type filter hook forward priority 0; tcp dport 9870 reject with tcp reset; }; }'`)
    await hdfs.kubectl('delete', `persistentvolumeclaim/data-${standby}`, `pod/${standby}`)
    const hasVersion = async () =>
      (await hdfs.exec(standby, 'ls', '/var/lib/hadoop/name/current/VERSION')).exitCode === 0
    await until('Hadoop has begun to copy', hasVersion, PATIENCE)
    await hdfs.kubectl('delete', 'pod', standby)
    await expectRoutine(() => host.run('nft delete table ip test'))
  })

  test('a JournalNode refills a new volume', async () => {
    const pod = 'baton-journalnode-1'
    await expectRoutine(() => hdfs.kubectl('delete', `pvc/data-${pod}`, `pod/${pod}`))
    const journal = '/var/lib/hadoop/journal/mycluster/current'
    expect(await hdfs.kubectl('exec', pod, '--', 'ls', journal)).toMatch(/^edits_/m)
  })

  test('the NameNodes find a Service that has a new address', async () => {
    const name = 'baton-journalnode-2'
    await hdfs.kubectl('delete', 'service', name)
    await hdfs.upgrade()
    const ip = await hdfs.kubectl('get', 'service', name, '--output=jsonpath={.spec.clusterIP}')
    for (const pod of NAMENODES) {
      const isFound = async () =>
        (await hdfs.inNameNode(pod, `getent ahosts ${name}`)).startsWith(`${ip} `)
      await until(`${pod} finds ${ip}`, isFound, PATIENCE)
    }
    await hdfs.settle()
    await expectNothingLost()
  })

  test('a NameNode survives a controller that hangs and is killed, and no watchdog is left over', async () => {
    const { active, standby } = await hdfs.roles()
    const host = cluster.host(await hdfs.nodeOf(active))
    const watchdog = Number(await host.run(`pgrep -f 'watchdog[.]js'`))
    const controller = Number(await host.run(`ps -o ppid= -p ${watchdog}`))
    const crashes = await hdfs.crashesDuring(async () => {
      await host.run(`kill -STOP ${controller}`)
      await untilActive(standby)
      await host.run(`kill -KILL ${controller}`)
      await hdfs.settle()
    })
    await expectNothingLost()
    expect(crashes).toEqual([expect.stringContaining(`${active}/controller exited with 137`)])
    // This list includes zombies.
    expect((await host.run('ps -e -o pid=')).split('\n').map(Number)).not.toContain(watchdog)
  })

  test('the standby takes over from a node that is cut off', async () => {
    const { active, standby } = await hdfs.roles()
    const node = await hdfs.nodeOf(active)
    await cluster.cutOff(node)
    await untilActive(standby)
    const state = await cluster.host(node).run(`ps -o state= -p $(pgrep -f 'namenode[.]NameNode')`)
    await client.untilWrites()
    await cluster.reconnect(node)
    await hdfs.settle()
    await client.rollLog()
    await expectNothingLost()
    expect(state, 'the old NameNode is frozen').toBe('T\n')
  })

  test('the standby takes over from a node that has lost its power', expectTakeoverAfterPowerLoss)

  test('a node that is lost with a DNS pod is replaced within 30 s, and a restricted pod follows with the agent', async ({
    onTestFinished,
  }) => {
    const { active, standby } = await hdfs.roles()
    const node = await hdfs.nodeOf(active)
    const inApplication = await startApplication(testbed)
    onTestFinished(await installAgent(testbed, SMALL_POD), LIMIT_MS)
    const writing = inApplication('hdfs dfs -mkdir /many $(seq -f /many/%g 2000)')
    const count = (pod: string) =>
      hdfs.exec(pod, 'curl', '-fs', 'localhost:9870/webhdfs/v1/many?op=GETFILESTATUS')
    await until('the client writes', async () => (await count(active)).exitCode === 0)
    const beganMs = performance.now()
    await cluster.withLostDnsPod(async () => {
      await cluster.switchOff(node)
      await until(`${standby} is active`, () => hdfs.isActive(standby), { everyMs: 500 })
    })
    expect.soft(performance.now() - beganMs).toBeLessThan(30_000)
    const countFolders = async () =>
      Number(/"childrenNum":(\d+)/.exec((await count(standby)).stdout)?.[1])
    const atTakeover = await countFolders()
    expect(atTakeover).toBeLessThan(2000)
    await until('the pod writes again', async () => (await countFolders()) > atTakeover, PATIENCE)
    process.stdout.write(
      `the pod wrote again after ${Math.round(performance.now() - beganMs)} ms\n`,
    )
    await writing
    // Without the agent, the client would wait for its RPC timeout.
    expect.soft(performance.now() - beganMs).toBeLessThan(120_000)
    await cluster.switchOn(node)
    await hdfs.settle()
    await client.rollLog()
    await expectNothingLost()
  })

  test('with fencing, a rollout, deletions with a short grace period and an eviction switch off no node', async () => {
    switches = startSwitches(cluster, teardown)
    await hdfs.kubectl('create', 'secret', 'generic', 'power-switches', ...describeSwitches(NODES))
    const namenode = {
      volumes: [{ name: 'small', emptyDir: { sizeLimit: '1Mi' } }],
      volumeMounts: [{ name: 'small', mountPath: '/small' }],
    }
    await expectRoutine(() => hdfs.upgrade({ fencing: { enabled: true }, namenode }))
    await expectRoutine(() => hdfs.kubectl('rollout', 'restart', 'statefulset/namenode'))
    for (const options of [['--grace-period=1'], ['--grace-period=0', '--force']]) {
      const { active } = await hdfs.roles()
      await hdfs.kubectl('delete', 'pod', active, ...options)
      await client.untilWrites()
      await hdfs.settle()
    }
    // The kubelet evicts a pod with an overfull volume as it does under node pressure.
    const { active, standby } = await hdfs.roles()
    const log = join(cluster.host(await hdfs.nodeOf(active)).folder, 'kubelet.log')
    await hdfs.inNameNode(active, 'head -c 2M /dev/zero >/small/file')
    await untilActive(standby)
    const evicted = `evicted successfully" pod="${NAMESPACE}/${active}"`
    await until(`${active} is evicted`, () => readFileSync(log, 'utf8').includes(evicted), PATIENCE)
    await client.untilWrites()
    await hdfs.settle()
    await expectNothingLost()
    expect(switches.log).toBe('')
  })

  test('the sample fencing script switches off a node that is cut off, and its check does not', async () => {
    const { active, standby } = await hdfs.roles()
    const node = await hdfs.nodeOf(active)
    const checked = await hdfs.exec(standby, 'baton', 'fence', 'test')
    expect.soft(checked.stdout).toContain(`the power switch of ${node} answers`)
    expect(switches.log).toBe('')

    await cluster.cutOff(node)
    await until('a switch gets a request', () => switches.log !== '', { watch: [switches] })
    await cluster.switchOff(node)
    await untilActive(standby)
    expect(switches.log).toBe(`ForceOff ${node}\n`)
    await cluster.switchOn(node)
    await hdfs.settle()
    await client.rollLog()
    await expectNothingLost()
  })

  test('a stop and an uninstallation end promptly beside broken pods, and the old volumes are checked', async () => {
    const place = (nodeSelector: object | undefined) => ({
      namenode: { nodeSelector },
      journalnode: { nodeSelector },
    })
    await hdfs.upgrade(place({ 'kubernetes.io/os': 'none' }))
    const isPending = async () =>
      (await hdfs.fieldOfPods('namenode', 'status.phase')).includes('Pending')
    await until("a NameNode's pod is pending", isPending, PATIENCE)
    await hdfs.upgrade({ stop: ['datanode', 'namenode'] })
    await hdfs.untilGone('datanode', 'namenode')
    await hdfs.uninstall()

    hdfs.set({ stop: [], ...place(undefined) })
    await expect(hdfs.upgrade({ nameservice: 'other' })).rejects.toThrow(
      'Set nameservice=mycluster',
    )
    await hdfs.install()
    await hdfs.settle()
    expect(await asClient('hdfs dfs -cat /first-file')).toBe('namenode-0\n')
  })
})

describe('an installation with racks that grows and shrinks', { timeout: LIMIT_MS }, () => {
  const readReport = (kind: string) => asClient(`hdfs dfsadmin -report ${kind}`)
  const readRemovalLog = () => hdfs.kubectl('logs', '--selector=job-name=baton-decommission')

  beforeAll(async () => {
    if (obstacle !== undefined) return
    hdfs = await testbed.prepare()
    await putIntoZones('a', 'b', 'c')
    // A silent DataNode counts as dead after a minute.
    const hdfsSite = { 'dfs.namenode.heartbeat.recheck-interval': 15_000 }
    hdfs.set(SMALL)
    hdfs.set({ racks: { enabled: true }, namenode: { busy: true, hdfsSite } })
    await hdfs.install()
    await hdfs.storeFirstFile()
    await hdfs.settle()
    client = await Client.start(cluster)
  }, LIMIT_MS)

  test('a third NameNode is added, takes over, and is removed', async () => {
    // `baton status` reports a fault while a listed NameNode does not run.
    await hdfs.upgrade({ namenode: { listed: 3 } })
    await hdfs.kubectl('rollout', 'status', 'statefulset', '--timeout=15m')
    await expectRoutine(() => hdfs.upgrade({ namenode: { replicas: 3 } }))
    // The writer has not restarted, so it waits until a NameNode that it knows is active again.
    await inController('namenode-0', 'baton', 'switchover', 'namenode-2')
    expect(await asClient('hdfs dfs -cat /first-file')).toBe('namenode-0\n')
    await hdfs.upgrade({ namenode: { replicas: 2 } })
    await hdfs.kubectl('wait', '--for=delete', 'pod/namenode-2', '--timeout=5m')
    expect((await hdfs.exec('namenode-0', 'baton', 'status')).text).not.toContain('pod is up')
    await expectRoutine(() => hdfs.upgrade({ namenode: { listed: 0 } }))
  })

  test('it takes a rolling upgrade to the image of Hadoop in which hadoop is user 1001', async () => {
    const rollingUpgrade = (action: string) =>
      hdfs.inNameNode('namenode-0', `hdfs dfsadmin -rollingUpgrade ${action}`)
    await rollingUpgrade('prepare')
    await expect
      .poll(() => rollingUpgrade('query'), SLOWLY)
      .toContain('Proceed with rolling upgrade')
    const images = { hadoop: 'apache/hadoop:3.5.0' }
    const args = ['-rollingUpgrade', 'started']
    await expectRoutine(() => hdfs.upgrade({ images, namenode: { args } }))
    await expectDataNodesRestartedLast()
    expect(await rollingUpgrade('finalize')).toContain('Rolling upgrade is finalized')
    await expectRoutine(() => hdfs.upgrade({ namenode: { args: [] } }))
    expect(await hdfs.inNameNode('namenode-0', 'id -un; id -u hadoop')).toBe('ubuntu\n1001\n')
    expect(await hdfs.inNameNode('namenode-0', 'hdfs dfs -cat /first-file')).toBe('namenode-0\n')
    await expectRoutine(() => inController('namenode-0', 'baton', 'switchover'))
  })

  test("the DataNodes' racks are still the zones of their nodes", async () => {
    const topology = await asClient('hdfs dfsadmin -printTopology')
    const racks = [...topology.matchAll(/^Rack: (.*)\n +10\.244\.(\d)/gm)]
    expect(racks.map(([, rack, node]) => `${rack} node${node}`)).toEqual([
      '/a node1',
      '/b node2',
      '/c node3',
    ])
  })

  test('a DataNode is removed only when its blocks are elsewhere, also those of open files', async () => {
    await cluster.switchOn('node4')
    await expectRoutine(() => hdfs.upgrade({ datanode: { replicas: 4 } }))
    // The first replica of a block is on the writer's own DataNode.
    const inLast = (script: string) => hdfs.kubectl('exec', 'datanode-3', '--', 'sh', '-ec', script)
    await inLast('hdfs dfs -D dfs.replication=1 -put /etc/hostname /only-replica')
    const writing = inLast(`{ seq 100000; until [ -e /tmp/close ]; do sleep 1; done; } |
      hdfs dfs -D dfs.replication=2 -put -d - /open-file`)
    const hasBlock = async () =>
      /Under Construction Block/.test(
        await asClient('hdfs fsck / -openforwrite -files -blocks | grep -A3 ^/open-file || true'),
      )
    await until('the open file has a block', hasBlock, PATIENCE)

    const shrinking = hdfs.upgrade({ datanode: { replicas: 3 } })
    await expect
      .poll(readRemovalLog, SLOWLY)
      .toContain('the open file /open-file has a block on a DataNode that leaves')
    await inLast('touch /tmp/close')
    await Promise.all([writing, shrinking])
    await hdfs.kubectl('wait', '--for=delete', 'pod/datanode-3', '--timeout=5m')
    expect(await asClient('hdfs dfs -cat /only-replica')).toBe('datanode-3\n')
    expect(await asClient('hdfs dfs -cat /open-file | tail -n 1')).toBe('100000\n')
    // When the DataNode returns, the NameNode may keep its replica and delete the copy.
    await asClient('hdfs dfs -rm /only-replica')
    await expectNothingLost()
    // Otherwise the next DataNode with that address would be decommissioned.
    await expect.poll(() => readReport('-dead'), SLOWLY).toContain('Decommission Status : Normal')
  })

  test('a removed DataNode returns, and a dead one is removed only if no block is missing', async () => {
    await expectRoutine(() => hdfs.upgrade({ datanode: { replicas: 4 } }))
    expect((await readReport('-live')).match(/Status : Normal/g)).toHaveLength(4)
    const put = 'hdfs dfs -D dfs.replication=1 -put /etc/hostname /lost-replica'
    await hdfs.kubectl('exec', 'datanode-3', '--', ...put.split(' '))
    await hdfs.kubectl('cordon', 'node4')
    await hdfs.kubectl('delete', 'pod', 'datanode-3')

    const shrinking = hdfs.upgrade({ datanode: { replicas: 3 } })
    await expect.poll(readRemovalLog, SLOWLY).toContain('is dead, and blocks are missing')
    await asClient('hdfs dfs -rm /lost-replica')
    await shrinking
    await hdfs.kubectl('uncordon', 'node4')
    await hdfs.settle()
    await expectNothingLost()
  })

  test('the ensemble grows to five servers', async () => {
    await cluster.switchOn('node5')
    await expectRoutine(() => hdfs.upgrade({ server: { replicas: 5 } }))
    expect(await inController('namenode-0', 'baton', 'status')).toContain('5 of 5')
  })
})
