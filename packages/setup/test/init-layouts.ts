/** Simulated clusters with their folders from `baton init`, before the first step. */
import assert from 'node:assert'
import { CONF, DATA, HA_LINE, HDFS, JOURNAL, NAME, ZNODE, type HadoopHost } from './hadoop-host.ts'
import { FOLDER, PORTS, SimulatedHdfs } from './simulated-hdfs.ts'
import { HDFS_USER } from './step-host.ts'

export interface Layout {
  /** The hosts that `baton init` has got. A further one, h9, is a worker. */
  readonly hosts: readonly string[]
  readonly quorum: readonly string[]
  readonly start: 'by hand' | 'in units' | 'not at all'
  readonly hasOwnZooKeeper?: true
  /** The plan. `h1 format` and `h1 failover` are what the operator does between the steps. */
  readonly steps: readonly string[]
  readonly wayBack: readonly string[]
}

const THREE = ['h1', 'h2', 'h3']
const FIVE = [...THREE, 'h4', 'h5']
const each = (hosts: readonly string[], step: string) => hosts.map(host => `${host} ${step}`)

function conversion(hosts: readonly string[], start: Layout['start']): Layout {
  const further = [...hosts.slice(2), 'h9']
  const steps = [...each(['h2', ...further], 'prepare'), 'h1 convert', 'h2 standby', 'h1 failover']
  const wayBack = each(['h2', 'h1', ...further], 'undo')
  return { hosts, quorum: hosts.slice(-3), start, steps, wayBack }
}

export const BY_HAND = conversion(THREE, 'by hand')
export const IN_UNITS: Layout = { ...conversion(FIVE, 'in units'), hasOwnZooKeeper: true }
export const NEW_CLUSTER: Layout = {
  hosts: THREE,
  quorum: THREE,
  start: 'not at all',
  steps: [
    ...each([...THREE, 'h9'], 'prepare'),
    ...['h1 format', 'h1 start', 'h2 standby', 'h9 datanode'],
  ],
  wayBack: [],
}

export function setUp(layout: Layout): SimulatedHdfs {
  const cluster = new SimulatedHdfs()
  cluster.journalHosts = layout.quorum
  cluster.serverHosts = layout.hasOwnZooKeeper ? [] : layout.quorum
  for (const name of [...layout.hosts, 'h9']) {
    const host = cluster.addHost(name)
    installHadoop(host, layout)
    writeFolder(host, layout)
  }
  if (layout.start === 'not at all') return cluster
  cluster.host('h1').format(0)
  const daemons = {
    namenode: ['h1'],
    secondarynamenode: ['h2'],
    datanode: ['h1', 'h2', 'h3', 'h9'],
  }
  for (const [kind, names] of Object.entries(daemons)) {
    for (const host of names.map(name => cluster.host(name))) {
      if (layout.start === 'in units') host.tellSystemd(['enable', '--now', `hadoop-hdfs-${kind}`])
      else startByHand(host, kind)
    }
  }
  cluster.settle()
  return cluster
}

/** The daemon has a flag and a umask that only its shell has given to it. */
export function startByHand(host: HadoopHost, kind: string): void {
  const env = kind === 'namenode' ? {} : { [`HDFS_${kind.toUpperCase()}_OPTS`]: '-Dof.shell=1' }
  host.spawn([HDFS, kind], { env, attributes: { umask: '0077' } })
}

function installHadoop(host: HadoopHost, { start }: Layout): void {
  host.create(HDFS, '', 0o755)
  host.makeDirectory('/home/hdfs', 0o755, HDFS_USER)
  host.makeDirectory('/data', 0o755, HDFS_USER)
  if (host.name === 'h1')
    host.create('/home/hdfs/.ssh/authorized_keys', 'ssh-rsa of-ada\n', 0o600, HDFS_USER)
  host.create('/lib/systemd/system/bystander.service', 'ExecStart=/usr/bin/bystander')
  host.tellSystemd(['enable', '--now', 'bystander'])
  if (start === 'not at all') return
  if (start === 'in units') {
    host.link(CONF, '/etc/hadoop/conf.site')
    for (const kind of ['namenode', 'secondarynamenode', 'datanode']) {
      const lines = `User=hdfs\nExecStart=${HDFS} ${kind}\n`
      host.create(`/lib/systemd/system/hadoop-hdfs-${kind}.service`, lines)
    }
  }
  host.create(`${CONF}/hdfs-site.xml`, `<name>of.${host.name}</name>\n`, 0o640, HDFS_USER)
  host.create(`${CONF}/hadoop-env.sh`, '-Xmx1g\n', 0o755)
}

function writeFolder(host: HadoopHost, layout: Layout): void {
  const { hosts, quorum, hasOwnZooKeeper } = layout
  const role = { h1: 'nn1', h2: 'nn2', h9: 'other' }[host.name] ?? 'quorum'
  const plan = {
    ...{ PLAN: 'one', ACCOUNT: 'hdfs', CONF, HDFS, NAMESERVICE: 'ns', ZNODE },
    KIND: layout.start === 'not at all' ? 'new' : 'conversion',
    FOLDER: role === 'other' ? 'others' : host.name,
    ...{ ROLE: role, HOST1: 'h1', HOST2: 'h2', HOSTS: hosts.join(' ') },
    JOURNAL_HOSTS: quorum.join(' '),
    SERVER_HOSTS: hasOwnZooKeeper ? '' : quorum.join(' '),
    QUORUM: hasOwnZooKeeper ? 'z7:2181' : quorum.join(),
    ...{ NEEDS_SSH_KEYS: true, OWNS_FENCING: true, OLD_ADDRESS: `h1:${PORTS.namenode}` },
    ...{ RPC_PORT: PORTS.namenode, JOURNAL_PORT: PORTS.journalnode },
    ...{ CONTROLLER_HOST1: 'h1', CONTROLLER_PORT: PORTS.zkfc },
  }
  const steps = ['check', 'prepare', 'convert', 'start', 'standby', 'datanode', 'undo']
  const lines = [...Object.entries(plan), ...steps.map(step => ['NEXT', `${step}=Go on.`])]
  const files = {
    'plan.sh': lines.map(pair => `${pair.join('=')}\n`).join(''),
    ...{ 'zoo.cfg': 'server.1=h1\n', myid: '1\n', id_ecdsa: 'private\n' },
    authorized_key: 'ecdsa public baton-init\n',
    'added/hdfs-site.xml': HA_LINE,
    ...{ 'merged/name-directories': NAME, 'merged/data-directories': DATA },
    'merged/journal-directories': JOURNAL,
    ...(role.startsWith('nn') && { 'added/hadoop-env.sh': '# For the NameNode.\n' }),
    ...(role.startsWith('nn') && { 'merged/namenode.env': 'export SECRET="hush"\n' }),
  }
  for (const [name, text] of Object.entries(files)) host.create(`${FOLDER}/${name}`, text)
  if (role === 'nn2') host.create(`${FOLDER}/added/private.properties`, 'hush\n', 0o600)
}

/** Does these lines of a plan, which must succeed. */
export async function type(cluster: SimulatedHdfs, lines: readonly string[]): Promise<void> {
  for (const line of lines) {
    if (line === 'h1 format')
      assert(cluster.host('h1').format(0) && cluster.shareEdits(cluster.host('h1'), false))
    else if (line === 'h1 failover') assert(cluster.baton(['switchover', 'nn2']))
    else {
      const { isDone, text } = await cluster.run(line)
      assert(isDone, `"${line}" has failed:\n${text}`)
    }
    cluster.settle()
  }
}

/** Returns a cluster on which the plan was followed up to this line, without it. */
export async function before(layout: Layout, line: string): Promise<SimulatedHdfs> {
  const cluster = setUp(layout)
  const all = [...layout.steps, ...layout.wayBack]
  await type(cluster, all.slice(0, Math.max(0, all.indexOf(line))))
  return cluster
}

/** Returns a function like `before` that follows each plan only once. */
export function remembering(): typeof before {
  const known = new Map<string, Promise<SimulatedHdfs>>()
  return async (layout, line) => {
    const key = JSON.stringify([layout, line])
    if (!known.has(key)) known.set(key, before(layout, line))
    return (await known.get(key)).copy()
  }
}

/** The steps keep their records there, and a killed step leaves its temporary files behind. */
const OF_STEPS = /^\/(?:var\/lib\/baton-init|tmp\/)/

/** Lists each file with its owner, mode and text, and each daemon with its flags and its umask. */
export function describeHosts({ hosts }: SimulatedHdfs): readonly string[] {
  return hosts.flatMap(host => [
    ...[...host.files]
      .filter(([path]) => !OF_STEPS.test(path))
      .map(([path, text]) => {
        const { uid, gid, mode } = host.rights.get(path)
        // A unit has the number of a group whose name could not be looked up, which means the same.
        const named = text.replace(`Group=${HDFS_USER.gid}\n`, 'Group=hdfs\n')
        const content = path.endsWith('/fsimage') ? '' : named
        return `${host.name} ${path} ${uid}:${gid} ${mode.toString(8)} ${content}`
      }),
    ...[...host.links].map(([path, target]) => `${host.name} ${path} -> ${target}`),
    ...host.running.map(
      ({ kind, args, cgroup, attributes, isHa }) =>
        `${host.name} runs ${kind} ${isHa && args[0].endsWith('java') ? 'for two ' : ''}in ${cgroup}, umask ${attributes.umask}: ${args.join(' ')}`,
    ),
  ])
}

/** Lists what only one of two descriptions has. */
export function differences(old: readonly string[], now: readonly string[]): readonly string[] {
  const [had, has] = [new Set(old), new Set(now)]
  return [
    ...old.filter(line => !has.has(line)).map(line => `- ${line}`),
    ...now.filter(line => !had.has(line)).map(line => `+ ${line}`),
  ]
}
