/** Checks the chart without a cluster. `test/installation/peers/kubernetes` runs it. */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { Configuration } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { parseZooCfg, withMyId } from '@baton/server'
import { Ajv } from 'ajv'
import { afterAll, expect, test } from 'vitest'
import { parse } from 'yaml'
import { clientSettings } from '../../packages/diagnosis/src/client-config/client-settings.ts'
import { unknownKeyWarnings } from '../../packages/diagnosis/src/core/known-keys.ts'
import { mustRun } from '../support/child.ts'
import { ROOT, temporaryDirectory } from '../support/paths.ts'
import { CHART, find, IMAGE, parseObjects, readOldManifest, render } from './chart.ts'
import { helmProgram } from './helm.ts'

/**
 * The kinds that the chart uses and the definitions that they refer to, without descriptions, from
 * the strict schemas of the Kubernetes API in the PyPI package `kubernetes-validate`.
 */
const SCHEMA = readFileSync(new URL('gen/kubernetes-schema.json', import.meta.url), 'utf8')
const KERBEROS = { enabled: true, realm: 'EXAMPLE.COM', kdcs: ['kdc.example.com'] }
const EVERYTHING = {
  namePrefix: 'lake-',
  nameservice: 'lake',
  common: { storageClass: 'fast', nodeSelector: { disk: 'ssd' }, podAnnotations: { a: 'b' } },
  namenode: { replicas: 3, busy: true },
  journalnode: { replicas: 5 },
  server: { replicas: 5 },
  datanode: {
    nodeSelector: { disk: 'large' },
    podLabels: { team: 'disks' },
    disks: { a: { storage: '1Ti' }, b: { storage: '2Ti', storageClass: 'nvme', type: 'SSD' } },
  },
  images: { baton: IMAGE, pullPolicy: 'Always' },
  labels: { team: 'lake' },
  securityContext: { runAsUser: 1_000_670_000, fsGroup: 5 },
  defaultLimits: { cpu: 2, memory: '4Gi' },
  kerberos: KERBEROS,
  tls: { secret: 'tls' },
  backup: { claim: 'backups', restore: '20270101T021500Z' },
  monitoring: { podMonitor: true, prometheusRule: true },
  ...Object.fromEntries(
    ['fencing', 'httpfs', 'console', 'prometheus', 'racks', 'rolloutPolicy'].map(name => [
      name,
      { enabled: true },
    ]),
  ),
}

const scratch = temporaryDirectory('chart')
afterAll(scratch.remove)
/** Adds the Jobs that the check before a change would create. */
function withCreatedJobs(objects) {
  const { metadata, data } = objects.find(one => one.data?.['wanted.json'])
  const { decommissionPod, restorePod = [] } = JSON.parse(data['wanted.json'])
  const jobOf = template => ({ apiVersion: 'batch/v1', kind: 'Job', metadata, spec: { template } })
  return [...objects, ...[decommissionPod, restorePod].flat().map(jobOf)]
}

const [plain, complete] = (await Promise.all([render(), render(EVERYTHING)])).map(withCreatedJobs)
const INSTALLATIONS = [
  { objects: plain, prefix: '', nameservice: 'mycluster' },
  { objects: complete, prefix: 'lake-', nameservice: 'lake' },
]

const podOf = ({ kind, spec }) =>
  kind === 'Pod' ? spec : (spec?.jobTemplate?.spec ?? spec)?.template?.spec
const containersOf = object => [
  ...(podOf(object)?.initContainers ?? []),
  ...(podOf(object)?.containers ?? []),
]
const variablesOf = ({ env = [] }) => Object.fromEntries(env.map(one => [one.name, one.value]))

/** Returns the files that the pods of a StatefulSet read. */
function filesOf(objects, name: string): Record<string, string> {
  const [{ configMap }] = podOf(find(objects, 'StatefulSet', name)).volumes
  return find(objects, 'ConfigMap', configMap.name).data
}

/** Returns the names of a StatefulSet's pods, and checks that a Service leads to each of them. */
function hostsOf(objects, name: string): readonly string[] {
  const set = find(objects, 'StatefulSet', name)
  const ports = containersOf(set).flatMap(container => container.ports ?? [])
  return Array.from({ length: set.spec.replicas }, (_, at) => {
    const pod = `${name}-${(set.spec.ordinals?.start ?? 0) + at}`
    expect(find(objects, 'Service', pod)?.spec).toEqual({
      selector: { 'statefulset.kubernetes.io/pod-name': pod },
      publishNotReadyAddresses: true,
      ports: expect.arrayContaining(
        ports.map(one => ({ name: expect.stringContaining(one.name), port: one.containerPort })),
      ),
    })
    return pod
  })
}

function writeFiles(files: Record<string, string>): string {
  const directory = mkdtempSync(join(scratch.path, 'files-'))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text)
  return directory
}

async function readSite(files: Record<string, string>, POD_NAME = ''): Promise<Configuration> {
  const warnings: string[] = []
  const conf = await Configuration.load({
    directory: writeFiles(files),
    disk: createNodeRuntime().disk,
    env: { POD_NAME },
    warn: text => warnings.push(text),
  })
  expect([...warnings, ...unknownKeyWarnings(conf)]).toEqual([])
  return conf
}

test('helm lint accepts the chart', async () => {
  await mustRun([await helmProgram(), 'lint', '--strict', CHART, `--set=images.baton=${IMAGE}`])
})

test('the chart has the version of this release', () => {
  const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  const chart = parse(readFileSync(join(CHART, 'Chart.yaml'), 'utf8'))
  expect(chart).toMatchObject({ version, appVersion: version })
})

test('each object is valid according to the Kubernetes schema', () => {
  const ajv = new Ajv({ strict: false, allErrors: true, validateFormats: false })
  const schema = JSON.parse(SCHEMA) as { $defs: Record<string, unknown> }
  ajv.addSchema(schema, 'kubernetes')
  for (const object of [...plain, ...complete]) {
    if (object.apiVersion.startsWith('monitoring.coreos.com/')) continue
    // The schema knows a Job only as the template in a CronJob.
    const { metadata, spec } = object
    const [kind, value] =
      object.kind === 'Job' ? ['JobTemplateSpec', { metadata, spec }] : [object.kind, object]
    const name = Object.keys(schema.$defs).find(key => key.endsWith(`.${kind}`))
    ajv.validate(`kubernetes#/$defs/${name}`, value)
    expect(ajv.errors ?? [], `${object.kind} ${object.metadata.name}`).toEqual([])
  }
})

test('every container passes a ResourceQuota and the level restricted, and has its volumes', () => {
  for (const object of [...plain, ...complete].filter(podOf)) {
    const { securityContext, volumes } = podOf(object)
    expect(securityContext).toMatchObject({
      runAsNonRoot: true,
      seccompProfile: { type: 'RuntimeDefault' },
    })
    const claims = object.spec.volumeClaimTemplates ?? []
    const names = [...volumes, ...claims.map(claim => claim.metadata)].map(({ name }) => name)
    for (const container of containersOf(object)) {
      expect(container, container.name).toMatchObject({
        resources: { requests: { cpu: expect.any(String), memory: expect.any(String) } },
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
      })
      expect(names).toEqual(expect.arrayContaining(container.volumeMounts.map(({ name }) => name)))
    }
  }
})

test('with defaultLimits, every container passes a ResourceQuota on limits, and keeps its own', () => {
  const ownMemory = {
    controller: '512Mi',
    console: '512Mi',
    service: '64Mi',
    journalnode: '1Gi',
    server: '1Gi',
  }
  for (const { name, resources } of complete.flatMap(containersOf)) {
    expect(resources.limits, name).toEqual({ cpu: 2, memory: ownMemory[name] ?? '4Gi' })
  }
})

test("every pod runs the chosen image of Baton, or Hadoop's with the version of the tests", () => {
  const pom = readFileSync(join(ROOT, 'test/real/peers/maven/hadoop.xml'), 'utf8')
  const hadoop = `apache/hadoop:${/<hadoop.version>(.+)</.exec(pom)[1]}`
  const containers = complete.flatMap(containersOf)
  expect(new Set(containers.map(({ image }) => image))).toEqual(
    new Set([IMAGE, hadoop, 'prom/prometheus:v3.5.0']),
  )
  // The name of user 1000 differs between Hadoop's images.
  for (const container of containers.filter(({ image }) => image === hadoop)) {
    expect(variablesOf(container).HADOOP_USER_NAME).toBe('hadoop')
  }
})

test.each(['namenode', 'datanode'])('the heap of a %s leaves room in its memory request', name => {
  const [container] = podOf(find(plain, 'StatefulSet', name)).containers
  const [, heapMiB] = /^(\d+)m$/.exec(variablesOf(container).HADOOP_HEAPSIZE_MAX)
  const [, requestGiB] = /^(\d+)Gi$/.exec(container.resources.requests.memory)
  expect(Number(heapMiB)).toBeLessThanOrEqual(0.75 * 1024 * requestGiB)
})

test('a role takes the common values, and its own value wins', () => {
  const [nameNode, dataNode] = ['lake-namenode', 'lake-datanode'].map(name =>
    find(complete, 'StatefulSet', name),
  )
  expect(podOf(nameNode).nodeSelector).toEqual({ disk: 'ssd' })
  expect(podOf(dataNode).nodeSelector).toEqual({ disk: 'large' })
  expect(dataNode.spec.volumeClaimTemplates[0].spec.storageClassName).toBe('fast')
})

test("every object and pod has the standard labels and the user's", () => {
  const standard = { 'app.kubernetes.io/name': 'baton-ha', 'app.kubernetes.io/instance': 'hdfs' }
  for (const { kind, metadata, spec } of complete) {
    expect(metadata.labels, `${kind} ${metadata.name}`).toMatchObject({ ...standard, team: 'lake' })
    const template = (spec?.jobTemplate?.spec ?? spec)?.template
    const team = metadata.name === 'lake-datanode' ? 'disks' : 'lake'
    if (template) expect(template.metadata.labels).toMatchObject({ ...standard, team })
  }
})

test('every pod takes the pull policy and the user, who gets a name', async () => {
  for (const object of complete.filter(podOf)) {
    expect(podOf(object).securityContext).toMatchObject(EVERYTHING.securityContext)
    for (const { imagePullPolicy } of containersOf(object)) expect(imagePullPolicy).toBe('Always')
  }
  expect(filesOf(complete, 'lake-datanode').passwd).toMatch(/^hadoop:x:1000670000:0:/)
  const unchosen = await render({ securityContext: { runAsNonRoot: true } })
  expect(JSON.stringify(unchosen)).not.toMatch(/runAsUser|runAsGroup|"fsGroup"/)
})

test('each disk of a DataNode has a claim, a mount and a storage type', async () => {
  const set = find(complete, 'StatefulSet', 'lake-datanode')
  const describeClaim = ({ metadata, spec }) => {
    const { mountPath } = containersOf(set)[0].volumeMounts.find(one => one.name === metadata.name)
    return `${mountPath} ${spec.resources.requests.storage} ${spec.storageClassName}`
  }
  expect(set.spec.volumeClaimTemplates.map(describeClaim)).toEqual([
    '/var/lib/hadoop 50Gi fast',
    '/var/lib/disks/a 1Ti fast',
    '/var/lib/disks/b 2Ti nvme',
  ])
  const conf = await readSite(filesOf(complete, 'lake-datanode'))
  expect(conf.get('dfs.datanode.data.dir')).toBe(
    'file:///var/lib/hadoop/data,[DISK]file:///var/lib/disks/a/data,[SSD]file:///var/lib/disks/b/data',
  )
})

test('a name prefix begins the name of every object', () => {
  const names = complete.map(({ metadata }) => metadata.name)
  expect(names.filter(name => !/^(hdfs\.)?lake-/.test(name))).toEqual([])
})

test.for(INSTALLATIONS)('each server of $nameservice finds its line in zoo.cfg', one => {
  const name = `${one.prefix}baton-server`
  const zooCfg = parseZooCfg(filesOf(one.objects, name)['zoo.cfg'], 'zoo.cfg')
  const servers = [...(zooCfg.quorum?.verifier.servers.values() ?? [])]
  expect(servers.map(({ quorumAddress }) => quorumAddress.host)).toEqual(hostsOf(one.objects, name))
  for (const { sid, quorumAddress } of servers) {
    expect(quorumAddress.host).toBe(`${name}-${sid}`)
    if (one.objects === plain) expect(withMyId(zooCfg, sid).warnings).toEqual([])
  }
})

test.for(INSTALLATIONS)(
  'the site files of $nameservice name the Services of the pods',
  async one => {
    const { objects, prefix, nameservice } = one
    const conf = await readSite(filesOf(objects, `${prefix}namenode`), `${prefix}namenode-0`)
    const list = (name: string, port: number, by: string): string =>
      hostsOf(objects, prefix + name)
        .map(host => `${host}:${port}`)
        .join(by)
    expect(conf.get('ha.zookeeper.quorum')).toBe(list('baton-server', 2181, ','))
    const journal = `qjournal://${list('baton-journalnode', 8485, ';')}/${nameservice}`
    expect(conf.get('dfs.namenode.shared.edits.dir')).toBe(journal)
    const ids = (conf.get(`dfs.ha.namenodes.${nameservice}`) ?? '').split(',')
    expect(ids).toContain(conf.get('dfs.ha.namenode.id'))
    const addresses = ids.map(id => conf.get(`dfs.namenode.rpc-address.${nameservice}.${id}`))
    expect(addresses.join()).toBe(list('namenode', 8020, ','))
  },
)

test("the commands in a JournalNode's pod know the coordination servers", async () => {
  const conf = await readSite(filesOf(plain, 'baton-journalnode'))
  expect(conf.get('ha.zookeeper.quorum')).toBe(
    'baton-server-1:2181,baton-server-2:2181,baton-server-3:2181',
  )
})

test.for(INSTALLATIONS)(
  'the clients of $nameservice get what baton client-config prints',
  async one => {
    const client = await readSite(find(one.objects, 'ConfigMap', `${one.prefix}hdfs-client`).data)
    const nameNode = await readSite(filesOf(one.objects, `${one.prefix}namenode`))
    const groups = clientSettings(nameNode, one.nameservice, undefined)
    for (const { key, value } of groups.flatMap(({ settings }) => settings)) {
      expect(client.get(key), key).toBe(value.replace(':8020', '.hdfs.svc:8020'))
    }
  },
)

test("a user's keys reach the site files as they were written", async () => {
  const keys = { 'dfs.blocksize': 268_435_456, 'a.text': '<b> & "{{ c }}"\n#d', 'a.flag': true }
  const objects = await render({
    common: { hdfsSite: keys },
    namenode: { hdfsSite: { 'a.flag': false } },
  })
  const conf = await readSite(filesOf(objects, 'namenode'))
  expect(Object.keys(keys).map(key => conf.get(key))).toEqual([
    '268435456',
    keys['a.text'],
    'false',
  ])
})

test.for([
  [{ namenode: { hdfsSite: { 'dfs.namenode.handler.count': 20 } } }, ['namenode']],
  [{ datanode: { coreSite: { 'io.file.buffer.size': 8192 } } }, ['datanode']],
  [{ journalnode: { env: { TZ: 'UTC' } } }, ['baton-journalnode']],
  [{ server: { zooCfg: { maxClientCnxns: 200 } } }, ['baton-server']],
  [{ common: { coreSite: { a: 'b' } } }, ['baton-journalnode', 'datanode', 'namenode']],
  [{ images: { baton: 'other/baton:2' } }, ['baton-journalnode', 'baton-server', 'namenode']],
  [{ fencing: { enabled: true } }, ['namenode']],
  [{ namenode: { hdfsSite: { 'dfs.ha.fencing.methods': 'shell(ssh pdu off)' } } }, ['namenode']],
  [{ datanode: { replicas: 5 }, backup: { claim: 'b' }, console: { enabled: true } }, []],
] as const)('the change %j restarts the pods of %j', async ([values, restarted]) => {
  const changed = (await render(values)).filter(
    ({ kind, metadata, spec }) =>
      kind === 'StatefulSet' &&
      !isDeepStrictEqual(spec.template, find(plain, kind, metadata.name).spec.template),
  )
  expect(changed.map(({ metadata }) => metadata.name).sort()).toEqual(restarted)
})

test.for([
  [{ images: {} }, 'Set images.baton'],
  [{ images: { baton: IMAGE, hadoop: 'apache/hadoop' } }, '/images/hadoop'],
  [{ namenode: { replica: 3 } }, "'replica' not allowed"],
  [{ journalnode: { replicas: 4 } }, 'must be one of 3, 5'],
  [{ nameservice: 'my_cluster' }, '/nameservice'],
  [{ common: { hdfsSite: { dfs: { replication: 2 } } } }, '/common/hdfsSite/dfs'],
  [{ namenode: { hdfsSite: { 'dfs.namenode.name.dir': '/tmp' } } }, 'Remove dfs.namenode.name.dir'],
  [{ common: { coreSite: { 'fs.permissions.umask-mode': 0o77 } } }, 'want string'],
  [{ common: { coreSite: { 'a.limit': 2 ** 63 } } }, '/common/coreSite/a.limit'],
  [{ namenode: { hdfsSite: { 'baton.zkfc.notify': '/opt/page' } } }, 'can carry a password'],
  [{ client: { coreSite: { 'baton.events.redis.url.a': 'redis://r' } } }, 'can carry a password'],
  [{ kerberos: { enabled: true } }, 'needs kerberos.realm'],
  [{ kerberos: { ...KERBEROS, enabled: false } }, 'would run without Kerberos'],
  [{ fencing: { enabled: true, scripts: { 'poweroff.sh': 'true' } } }, 'Name them power-off.sh'],
  [{ httpfs: { enabled: true }, kerberos: KERBEROS }, 'HttpFS needs'],
  [{ namenode: { heap: '4g', resources: { limits: { memory: '4200M' } } } }, 'heap (4g) does not'],
  [{ datanode: { heap: '2560m' }, defaultLimits: { memory: '2.5Gi' } }, 'pods of datanode'],
  [{ common: { env: { HADOOP_HEAPSIZE_MAX: 5000 } }, defaultLimits: { memory: '4Gi' } }, '(5000)'],
  [{ defaultLimits: { cpu: '500m' } }, 'request for cpu (1) is above their limit (500m)'],
  [{ defaultLimits: { memory: '4GB' } }, '4GB is not an amount'],
  [{ nameservice: null }, "missing property 'nameservice'"],
  [{ networkPolicy: { enabled: null } }, "missing property 'enabled'"],
  [{ namenode: { resources: { requests: { cpu: null } } } }, "missing property 'cpu'"],
  [{ datanode: { resources: { requests: { memory: '' } } } }, '/datanode/resources/requests'],
  [{ server: { resources: { limits: null } } }, "missing property 'limits'"],
  [{ journalnode: { resources: { limits: { memory: null } } } }, "missing property 'memory'"],
  [{ client: { namespaces: [''] } }, '/client/namespaces/0'],
  [{ networkPolicy: { from: [{}] } }, '/networkPolicy/from/0'],
  [{ datanode: { nodeSelector: null } }, '/datanode/nodeSelector'],
  [{ common: { hdfsSite: { 'dfs.replication': null } } }, 'dfs.replication'],
  [{ stop: ['journalnode'] }, 'Add namenode to stop'],
] as const)('the mistake %j is refused', ([values, text]) =>
  expect(render(values)).rejects.toThrow(text),
)

test.for([CHART, join(CHART, '../client-agent-chart')])(
  'every key of %s must have a value',
  async chart => {
    const read = (file: string) => parse(readFileSync(join(chart, file), 'utf8'))
    const [defaults, schema] = [read('values.yaml'), read('values.schema.json')]
    // With --reuse-values, the upgrade from 0.13.0 has no defaults for these keys.
    const newer = [
      'labels',
      'securityContext',
      'images.pullPolicy',
      'common.podLabels',
      'datanode.disks',
    ]
    const keysOf = (values: object, path = '') =>
      Object.keys(values).filter(key => !newer.includes(path + key))
    expect(schema.required).toEqual(keysOf(defaults))
    for (const key of schema.required) {
      const { properties, required } = schema.properties[key]
      if (properties !== undefined) expect(required, key).toEqual(keysOf(defaults[key], `${key}.`))
    }
  },
)

test('yes and no mean in zooCfg what they mean in zoo.cfg', async () => {
  const text = 'server: { zooCfg: { skipACL: yes, leaderServes: no, digest.enabled: false } }'
  const file = join(writeFiles({ 'values.yaml': text }), 'values.yaml')
  const zooCfg = filesOf(await render({}, `--values=${file}`), 'baton-server')['zoo.cfg']
  const lines = ['skipACL=yes', 'leaderServes=no', 'digest.enabled=false']
  expect(zooCfg.split('\n')).toEqual(expect.arrayContaining(lines))
})

test('a site may name its own exclude file only if the chart has no DataNodes', async () => {
  const namenode = { hdfsSite: { 'dfs.hosts.exclude': '/var/lib/hadoop/exclude' } }
  await expect(render({ namenode })).rejects.toThrow('Remove dfs.hosts.exclude')
  const objects = await render({ namenode, datanode: { replicas: 0 } })
  const conf = await readSite(filesOf(objects, 'namenode'))
  expect(conf.get('dfs.hosts.exclude')).toBe('/var/lib/hadoop/exclude')
})

test.for([
  [{}, undefined],
  [{ prometheus: { enabled: true } }, '/prom'],
  [{ monitoring: { podMonitor: true } }, '/prom'],
] as const)("with Kerberos and %j, the NameNodes' open web page is %s", async ([values, page]) => {
  const conf = await readSite(filesOf(await render({ kerberos: KERBEROS, ...values }), 'namenode'))
  expect(conf.get('hadoop.http.authentication.kerberos.endpoint.whitelist')).toBe(page)
})

test('the objects of release 0.12.0 keep their names, their selectors and their volumes', async () => {
  const files = ['addresses', 'server', 'journalnode', 'namenode', 'components/datanodes/datanode']
  const texts = await Promise.all(files.map(file => readOldManifest(`${file}.yaml`)))
  const mountsOfData = set =>
    containersOf(set).flatMap(({ name, volumeMounts }) =>
      volumeMounts.filter(mount => mount.name === 'data').map(mount => [name, mount.mountPath]),
    )
  for (const old of texts.flatMap(parseObjects)) {
    const now = find(plain, old.kind, old.metadata.name)
    const { template, ports = [], ...fixed } = old.spec
    expect(now.spec).toMatchObject(fixed)
    expect(new Set(now.spec.ports)).toEqual(new Set(ports))
    expect(now.spec.template?.metadata ?? {}).toMatchObject(template?.metadata ?? {})
    expect(mountsOfData(now)).toEqual(mountsOfData(old))
  }
})

// Helm merges the ports of a Service by their numbers, and leaves those that kubectl has set.
test.for([{ kerberos: KERBEROS }, { tls: { secret: 'tls' } }])(
  'with %j, no port of a Service keeps its name and changes its number',
  async values => {
    const objects = await render(values)
    for (const { metadata, spec } of plain.filter(({ kind }) => kind === 'Service')) {
      const { ports } = find(objects, 'Service', metadata.name).spec
      const renumbered = ports.filter(({ name, port }) =>
        spec.ports.some(old => old.name === name && old.port !== port),
      )
      expect(renumbered, metadata.name).toEqual([])
    }
  },
)

test('every key of release 0.12.0 keeps its value for the roles that get it', async () => {
  const site = async (name: string) => [name, await readOldManifest(name)]
  const old = Object.fromEntries(await Promise.all(['core-site.xml', 'hdfs-site.xml'].map(site)))
  const before = await readSite(old, 'namenode-0')
  const roles = ['namenode', 'baton-journalnode', 'datanode']
  const now = await Promise.all(roles.map(name => readSite(filesOf(plain, name), 'namenode-0')))
  for (const [, key] of Object.values(old)
    .join()
    .matchAll(/<name>(.+)</g)) {
    const values = now.filter(conf => conf.has(key)).map(conf => conf.get(key))
    expect(values, key).toContain(before.get(key))
  }
  const lines = (text: string) => new Set(text.match(/^[^#\n].*/gm))
  expect(lines(filesOf(plain, 'baton-server')['zoo.cfg'])).toEqual(
    lines(await readOldManifest('zoo.cfg')),
  )
})

test("each pod's keytab begins with its configured principal, and has a web principal for each Service", async () => {
  const folder = writeFiles({ 'kadmin.local': '#!/bin/sh\n[ $1 != ktadd ] || echo "$@"' })
  const script = `cd $0; chmod +x kadmin.local; PATH=$0:$PATH sh $1 hdfs lake-`
  const creator = join(CHART, '../create-keytabs.sh')
  const lines = (await mustRun(['sh', '-ec', script, folder, creator])).trim().split('\n')
  const keytabs = new Map(
    lines.map(line => line.split(' ')).map(([, , file, ...rest]) => [file, rest]),
  )
  const conf = await readSite(filesOf(complete, 'lake-namenode'))
  const web = (name: string) => hostsOf(complete, name).map(host => `HTTP/${host}`)
  for (const [name, key, others] of [
    ['lake-namenode', 'dfs.namenode.kerberos.principal', web('lake-namenode')],
    ['lake-baton-console', 'dfs.namenode.kerberos.principal', []],
    ['lake-baton-journalnode', 'dfs.journalnode.kerberos.principal', web('lake-baton-journalnode')],
    ['lake-datanode', 'dfs.datanode.kerberos.principal', ['HTTP/lake-datanode']],
    ['lake-baton-server', 'zookeeper.server.principal', []],
  ]) {
    const { volumes } = podOf(complete.find(one => one.metadata.name === name && podOf(one)))
    const [item] = volumes.find(volume => volume.name === 'keytab').secret.items
    const [first, ...rest] = keytabs.get(`keytabs/${item.key}`)
    expect(`${first}@EXAMPLE.COM`).toBe(conf.get(key))
    expect(rest).toEqual(expect.arrayContaining(others))
  }
  expect([...keytabs.values()].flat().filter(name => !name.includes('/lake-'))).toEqual([])
})

test('by default, a network policy closes the JournalNodes and the servers to other pods', () => {
  const { podSelector, ingress } = find(plain, 'NetworkPolicy', 'baton').spec
  expect(podSelector.matchExpressions[0].values).toEqual(
    expect.arrayContaining(['baton-server', 'baton-journalnode', 'namenode']),
  )
  expect(ingress).toEqual([{ from: [{ podSelector }] }])
})

test('only the listed namespaces and peers reach the NameNodes and the DataNodes', async () => {
  const peer = { ipBlock: { cidr: '192.0.2.0/24' } }
  const objects = await render({ client: { namespaces: ['a'] }, networkPolicy: { from: [peer] } })
  const isListed = { key: 'kubernetes.io/metadata.name', operator: 'In', values: ['hdfs', 'a'] }
  const clients = { namespaceSelector: { matchExpressions: [isListed] } }
  const policyOf = (name: string) => find(objects, 'NetworkPolicy', name).spec
  expect(policyOf('namenode').ingress).toEqual([
    { from: [clients], ports: [{ port: 8020 }, { port: 9870 }] },
  ])
  expect(policyOf('datanode')).toEqual({
    podSelector: { matchLabels: { app: 'datanode' } },
    ingress: [{ from: [clients, peer] }],
  })
  expect(policyOf('baton').ingress[0].from).toContainEqual(peer)
})

test('each PodMonitor names a port of the pods that it selects', () => {
  const monitors = complete.filter(({ kind }) => kind === 'PodMonitor')
  expect(monitors).toHaveLength(4)
  for (const { spec } of monitors) {
    const { app } = spec.selector.matchLabels
    const owner = complete.find(one => one.spec?.template?.metadata.labels.app === app)
    const ports = containersOf(owner).flatMap(container => container.ports ?? [])
    expect(ports.map(({ name }) => name)).toContain(spec.podMetricsEndpoints[0].port)
  }
})

test("the alerts for Hadoop's series and for backups fire, but not for a DataNode that was removed on purpose", async () => {
  const series = (values: Record<string, number>) =>
    Object.entries(values).map(([name, value]) => ({
      series: name.startsWith('last_')
        ? `kube_cronjob_status_${name}{namespace="hdfs",cronjob="lake-baton-backup"}`
        : `fs_namesystem_${name}{cluster="hdfs/lake-lake",hastate="active"}`,
      values: `${value}x70`,
    }))
  const well = {
    capacity_total: 100,
    capacity_remaining: 20,
    missing_blocks: 0,
    num_live_data_nodes: 3,
    num_decom_live_data_nodes: 0,
    num_dead_data_nodes: 1,
    last_schedule_time: 100,
    last_successful_time: 110,
  }
  const cases = [
    [{}, []],
    [{ capacity_remaining: 10 }, ['HdfsNearlyFull']],
    [{ missing_blocks: 1 }, ['HdfsBlocksMissing']],
    [{ num_live_data_nodes: 2 }, ['HdfsDataNodesDead']],
    [{ last_schedule_time: 200 }, ['HdfsBackupFailed']],
  ] as const
  const tests = cases.map(([changes, alerts]) => ({
    interval: '1m',
    input_series: series({ ...well, ...changes }),
    promql_expr_test: [
      {
        expr: 'count by (alertname) (ALERTS{alertstate="firing"})',
        eval_time: '65m',
        exp_samples: alerts.map(name => ({ labels: `{alertname="${name}"}`, value: 1 })),
      },
    ],
  }))
  const folder = writeFiles({
    'rules.yml': JSON.stringify(find(complete, 'PrometheusRule', 'lake-baton').spec),
    'tests.yml': JSON.stringify({ rule_files: ['rules.yml'], tests }),
  })
  await mustRun(['promtool', 'test', 'rules', join(folder, 'tests.yml')])
})
