/*
 * Follows deploy/container/README.md on a real Kubernetes, while a client writes. It takes about
 * 50 minutes. With BATON_KUBERNETES=FOLDER, it uses a cluster of `npm run kubernetes -- up FOLDER`,
 * and leaves its last installation running.
 */
import { cpSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { mustRun, Teardown, until } from '../../../support/child.ts'
import { ROOT } from '../../../support/paths.ts'
import { debOfCommit, PREVIOUS_RELEASE } from '../../systemd/packages.ts'
import { Client, CLIENT_NAMESPACE } from './client.ts'
import type { Cluster } from './cluster.ts'
import { pushBaton } from './images.ts'
import { Installation, NAMENODES, PATIENCE } from './installation.ts'
import { prepareKerberos } from './kerberos.ts'
import { enforcePolicies } from './network-policies.ts'
import { describeSwitches, startSwitches } from './power-switches.ts'
import { findObstacle } from './programs.ts'
import { Testbed } from './testbed.ts'

const NODES = ['node1', 'node2', 'node3']
const LIMIT_MS = 1_800_000
/** The controllers' sessions expire if the coordination service has no quorum for this long. */
const SESSION_TIMEOUT_MS = 10_000
const PROMISE = /loses power or network: .* takes over in about/
/** An operator's changes of the controller's container, in both forms that Kustomize has. */
const OWN_PATCHES = `patches:
  - target: { kind: StatefulSet, name: namenode }
    patch: |
      - { op: add, path: /spec/template/spec/initContainers/0/env/-, value: { name: BY_INDEX, value: a } }
  - patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: { name: namenode }
      spec: { template: { spec: { initContainers: [{ name: controller, env: [{ name: BY_NAME, value: b }] }] } } }
`

const obstacle = findObstacle()
const teardown = new Teardown()
const previousTag = `commit-${PREVIOUS_RELEASE}`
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

/** Starts the shipped sample on the control host. Returns a function that runs a command in it. */
async function startSamplePod(): Promise<(line: string) => Promise<string>> {
  const file = 'client/sample-pod.yaml'
  hdfs.edit(file, ':TAG', `:${testbed.tag}`)
  hdfs.edit(file, /^spec:/m, '$&\n  nodeName: control')
  const kubectl = (...args: string[]) => cluster.kubectl(['--namespace', CLIENT_NAMESPACE, ...args])
  await kubectl('apply', '--filename', join(hdfs.folder, file))
  await kubectl('wait', '--for=condition=Ready', 'pod/hdfs-application', '--timeout=5m')
  return line => kubectl('exec', 'hdfs-application', '--', 'sh', '-ec', line)
}

const askPrometheus = (path: string) =>
  inController('namenode-0', 'curl', '-fsS', `baton-prometheus:9090/api/v1/${path}`)

const countScraped = async () =>
  JSON.parse(await askPrometheus('query?query=sum(up)')).data.result[0]?.value[1]

async function expectPlannedSwitchover(): Promise<void> {
  const { active, standby } = await hdfs.roles()
  await expectRoutine(() => hdfs.kubectl('delete', 'pod', active))
  const history = await inController(standby, 'baton', 'history')
  expect(history).toContain(`a failover to ${standby} (planned stop of the pod ${active})`)
}

async function expectTakeoverAfterPowerLoss(): Promise<void> {
  const { active, standby } = await hdfs.roles()
  const node = await hdfs.nodeOf(active)
  await cluster.switchOff(node)
  await untilActive(standby)
  await client.untilWrites()
  await cluster.switchOn(node)
  await hdfs.settle()
  await expectNothingLost()
}

test(
  'an installation of the previous release is updated with its own patches, and then to the image in which hadoop is user 1001',
  { timeout: LIMIT_MS },
  async () => {
    const older = join(testbed.scratch, 'older')
    mkdirSync(older)
    const unpack = `git -C "$0" archive ${PREVIOUS_RELEASE} deploy | tar -xC "$1"`
    await mustRun(['sh', '-ec', unpack, ROOT, older])
    const packages = join(older, 'packages')
    cpSync(await debOfCommit(PREVIOUS_RELEASE), join(packages, 'baton-ha_previous_amd64.deb'))
    const dockerfile = join(older, 'deploy/container/Dockerfile')
    await pushBaton(cluster, { dockerfile, packages, tag: previousTag })
    const newer = testbed.copyManifests('updated')
    await testbed.emptyNamespace()
    hdfs = new Installation(cluster, join(older, 'deploy'))
    hdfs.useImage(previousTag)
    hdfs.enable('datanodes')
    hdfs.edit('kustomization.yaml', /$/, OWN_PATCHES)
    await hdfs.installAndStoreFile()
    await hdfs.settle()
    client = await Client.start(cluster, join(hdfs.folder, 'client'))

    hdfs = newer
    hdfs.enable('datanodes')
    hdfs.edit('kustomization.yaml', /$/, OWN_PATCHES)
    const listDataNodes = () =>
      hdfs.kubectl('get', 'pods', '--selector=app=datanode', '--output=jsonpath={..metadata.uid}')
    const dataNodes = await listDataNodes()
    await expectRoutine(() => hdfs.apply())
    // A restart of DataNodes together with NameNodes can make an open file unreadable.
    expect(await listDataNodes()).toBe(dataNodes)
    expect(await inController('namenode-0', 'printenv', 'BY_INDEX', 'BY_NAME')).toBe('a\nb\n')
    const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
    expect(await inController('namenode-0', 'baton', '--version')).toContain(version)

    hdfs.useHadoop('3.5.0')
    await expectRoutine(() => hdfs.apply())
    expect(await hdfs.inNameNode('namenode-0', 'id -un; id -u hadoop')).toBe('ubuntu\n1001\n')
    expect(await hdfs.inNameNode('namenode-0', 'hdfs dfs -cat /first-file')).toBe('namenode-0\n')
    await expectRoutine(() => inController('namenode-0', 'baton', 'switchover'))
  },
)

describe('a new installation with Kerberos', { timeout: LIMIT_MS }, () => {
  beforeAll(async () => {
    if (obstacle !== undefined) return
    hdfs = testbed.copyManifests('kerberos')
    await testbed.emptyNamespace()
    hdfs.enable('datanodes', 'monitoring', 'busy')
    const login = await prepareKerberos(cluster, hdfs)
    await hdfs.installAndStoreFile()
    await hdfs.settle()
    client = await Client.start(cluster, join(hdfs.folder, 'client'), login)
  }, LIMIT_MS)

  test('only a client with a ticket reads a file, the image or the edit log', async () => {
    expect(await asClient('hdfs dfs -cat /first-file')).toBe('namenode-0\n')
    await expect(
      asClient('unset KRB5KEYTAB KRB5PRINCIPAL; hdfs dfs -cat /first-file'),
    ).rejects.toThrow('Client cannot authenticate')
    for (const url of ['namenode-1:9870/imagetransfer', 'baton-journalnode-0:8480/getJournal']) {
      const curl = ['curl', '-s', '-o', '/dev/null', '-w', '%{http_code}']
      expect(await inController('namenode-0', ...curl, `${url}?user.name=hadoop`)).toBe('401')
    }
  })

  test('the servers log in to each other, and ignore none of their settings', async () => {
    const tickets = readFileSync(join(cluster.control.folder, 'kdc/kdc.log'), 'utf8')
    expect(tickets).toMatch(/zookeeper\/\S+ for zookeeper\//)
    expect(await hdfs.kubectl('logs', 'baton-server-1')).not.toContain('WARN:')
  })

  test('with the component busy, the edit log is rolled several times a minute', async () => {
    const list = 'ls /var/lib/hadoop/journal/mycluster/current/edits_0* | wc -l'
    const count = async () =>
      Number(await hdfs.kubectl('exec', 'baton-journalnode-0', '--', 'sh', '-c', list))
    const before = await count()
    await expect.poll(count, { interval: 3000, timeout: 60_000 }).toBeGreaterThan(before + 1)
  })

  test('Prometheus reaches the controllers, the servers and the console', () =>
    expect.poll(countScraped, { interval: 5000 }).toBe('6'))

  test("deleting the active NameNode's pod is a planned switchover", expectPlannedSwitchover)

  test('the standby takes over from a node that has lost its power', expectTakeoverAfterPowerLoss)
})

describe('a new installation without Kerberos', { timeout: LIMIT_MS }, () => {
  let firstFileMs: number

  beforeAll(async () => {
    if (obstacle !== undefined) return
    hdfs = testbed.copyManifests('new')
    await testbed.emptyNamespace()
    await hdfs.kubectl('label', 'node', 'node1', 'node2', 'topology.kubernetes.io/zone=a')
    await hdfs.kubectl('label', 'node', 'node3', 'topology.kubernetes.io/zone=b')
    const beganMs = performance.now()
    hdfs.enable('datanodes', 'monitoring')
    await hdfs.installAndStoreFile()
    firstFileMs = performance.now() - beganMs
    await hdfs.settle()
    client = await Client.start(cluster, join(hdfs.folder, 'client'))
  }, LIMIT_MS)

  test('stores a file within ten minutes, which another namespace can read', async () => {
    process.stdout.write(`the first file took ${Math.round(firstFileMs / 1000)} s\n`)
    expect(firstFileMs).toBeLessThan(600_000)
    expect(await asClient('hdfs dfs -cat /first-file')).toBe('namenode-0\n')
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
    await expect.poll(countScraped, { interval: 5000 }).toBe('9')
    expect(await askPrometheus('rules')).toContain('BatonNoActiveNameNode')
  })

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
    const end = await enforcePolicies(cluster, hdfs, NODES)
    try {
      expect(await reached()).toBe('namenode-0:8020\n')
      await inController('namenode-0', 'baton', 'switchover')
      await client.untilWrites()
      await hdfs.settle()
    } finally {
      await end()
    }
    // The policies have also kept this client from the coordination service.
    await expectNothingLost()
  })

  test("deleting the active NameNode's pod is a planned switchover", expectPlannedSwitchover)

  test('a new image', () =>
    expectRoutine(async () => {
      const image = 'registry.example.com/baton-ha'
      await cluster.control.run(`podman push ${image}:${testbed.tag} ${image}:${testbed.tag}-next`)
      hdfs.useImage(`${testbed.tag}-next`)
      await hdfs.apply()
    }))

  test('a changed site file', async () => {
    const property = '<property><name>fs.trash.interval</name><value>77</value></property>'
    hdfs.edit('core-site.xml', '</configuration>', `${property}$&`)
    await expectRoutine(() => hdfs.apply())
    for (const pod of NAMENODES) {
      const url = 'localhost:9870/conf?name=fs.trash.interval'
      expect(await inController(pod, 'curl', '-fsS', url)).toContain('>77<')
    }
  })

  test.for(['baton-server', 'baton-journalnode', 'namenode', 'datanode'])(
    'a rolling restart of %s',
    name => expectRoutine(() => hdfs.kubectl('rollout', 'restart', `statefulset/${name}`)),
  )

  test('a rolling restart of all StatefulSets at once', () =>
    expectRoutine(() => hdfs.kubectl('rollout', 'restart', 'statefulset')))

  test('a second rollout does not stop the only running NameNode', () =>
    expectRoutine(async () => {
      await hdfs.kubectl('delete', 'pod', 'namenode-0')
      await hdfs.kubectl('rollout', 'restart', 'statefulset/namenode')
      const format = '--output=jsonpath={.metadata.deletionTimestamp}'
      const isStopping = async () => (await hdfs.kubectl('get', 'pod/namenode-1', format)) !== ''
      await until('namenode-1 stops', isStopping, { ...PATIENCE, everyMs: 500 })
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
    await hdfs.apply()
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

  test('a node that is lost with a DNS pod is replaced within 30 s, and a client with the agent follows', async () => {
    const { active, standby } = await hdfs.roles()
    const node = await hdfs.nodeOf(active)
    const inApplication = await startSamplePod()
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
    expect.soft((await count(standby)).stdout).not.toContain('"childrenNum":2000')
    await writing
    // Without the agent, the client would wait for its RPC timeout.
    expect.soft(performance.now() - beganMs).toBeLessThan(120_000)
    await cluster.switchOn(node)
    await hdfs.settle()
    await client.rollLog()
    await expectNothingLost()
  })

  test('the sample fencing script switches off a node that is cut off, and its check does not', async () => {
    const switches = startSwitches(cluster, teardown)
    await hdfs.kubectl('create', 'secret', 'generic', 'power-switches', ...describeSwitches(NODES))
    hdfs.enable('fencing')
    await expectRoutine(() => hdfs.apply())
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

  test('the ensemble grows to five servers', async () => {
    await Promise.all(['node4', 'node5'].map(node => cluster.switchOn(node)))
    hdfs.edit('server.yaml', 'replicas: 3', 'replicas: 5')
    hdfs.edit('zoo.cfg', /^#(server\.)/gm, '$1')
    hdfs.edit('core-site.xml', 'baton-server-3:2181', '$&,baton-server-4:2181,baton-server-5:2181')
    await expectRoutine(() => hdfs.apply())
    expect(await inController('namenode-0', 'baton', 'status')).toContain('5 of 5')
  })
})
