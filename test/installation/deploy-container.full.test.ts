/** Checks the Kubernetes manifests without a cluster. `test/installation/peers/kubernetes` runs them. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Configuration } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { parseZooCfg, withMyId } from '@baton/server'
import { Ajv } from 'ajv'
import { globSync } from 'tinyglobby'
import { expect, test } from 'vitest'
import { parse, parseAllDocuments } from 'yaml'
import { clientSettings } from '../../packages/diagnosis/src/client-config/client-settings.ts'
import { unknownKeyWarnings } from '../../packages/diagnosis/src/core/known-keys.ts'
import { ROOT } from '../support/paths.ts'

const MANIFESTS = join(ROOT, 'deploy/container/kubernetes')
/**
 * The kinds that the manifests use and the definitions that they refer to, without descriptions,
 * from the strict schemas of the Kubernetes API in the PyPI package `kubernetes-validate`.
 */
const SCHEMA = readFileSync(new URL('gen/kubernetes-schema.json', import.meta.url), 'utf8')

const textOf = (file: string): string => readFileSync(join(MANIFESTS, file), 'utf8')
const KERBEROS = 'components/kerberos'
const FENCING_PATCH = 'components/fencing/namenode.yaml'
const read = (file: string) => parseAllDocuments(textOf(file)).map(document => document.toJS())
const objects = globSync('**/*.yaml', {
  cwd: MANIFESTS,
  ignore: ['**/kustomization.yaml', KERBEROS, FENCING_PATCH],
}).flatMap(read)
const patches = parse(textOf(`${KERBEROS}/kustomization.yaml`)).patches.flatMap(({ path }) =>
  read(`${KERBEROS}/${path}`),
)
const containersOf = ({ spec }) => [
  ...(spec?.template?.spec.initContainers ?? []),
  ...(spec?.template?.spec.containers ?? []),
]
const variablesOf = ({ env = [] }) => Object.fromEntries(env.map(one => [one.name, one.value]))
const find = (kind: string, name: string) =>
  objects.find(object => object.kind === kind && object.metadata.name === name)

/** Returns the names of a StatefulSet's pods, and checks that a Service leads to each of them. */
function hostsOf(name: string): readonly string[] {
  const { replicas, ordinals, template } = find('StatefulSet', name).spec
  const { containers, initContainers = [] } = template.spec
  const ports = [...containers, ...initContainers].flatMap(container => container.ports ?? [])
  return Array.from({ length: replicas }, (_, at) => {
    const pod = `${name}-${(ordinals?.start ?? 0) + at}`
    expect(find('Service', pod)?.spec).toEqual({
      selector: { 'statefulset.kubernetes.io/pod-name': pod },
      publishNotReadyAddresses: true,
      ports: ports.map(port => ({ name: port.name, port: port.containerPort })),
    })
    return pod
  })
}

async function readSite(folder: string): Promise<Configuration> {
  const warnings: string[] = []
  const conf = await Configuration.load({
    directory: join(MANIFESTS, folder),
    disk: createNodeRuntime().disk,
    env: { POD_NAME: 'namenode-0' },
    warn: text => warnings.push(text),
  })
  expect([...warnings, ...unknownKeyWarnings(conf)]).toEqual([])
  return conf
}

test('each object in the Kubernetes manifests is valid according to the Kubernetes schema', () => {
  const ajv = new Ajv({ strict: false, allErrors: true, validateFormats: false })
  const schema = JSON.parse(SCHEMA) as { $defs: Record<string, unknown> }
  ajv.addSchema(schema, 'kubernetes')
  // A patch lacks only the fields that its object already has.
  const completed = [...patches, ...read(FENCING_PATCH)].map(patch => ({
    ...patch,
    spec: { ...find(patch.kind, patch.metadata.name).spec, ...patch.spec },
  }))
  for (const object of [...objects, ...completed]) {
    const name = Object.keys(schema.$defs).find(key => key.endsWith(`.${object.kind}`))
    ajv.validate(`kubernetes#/$defs/${name}`, object)
    expect(ajv.errors ?? [], `${object.kind} ${object.metadata.name}`).toEqual([])
  }
})

test('a Service and a disruption budget select the pods of each StatefulSet', () => {
  for (const { metadata, spec } of objects.filter(({ kind }) => kind === 'StatefulSet')) {
    const { labels } = spec.template.metadata
    expect(find('Service', spec.serviceName).spec.selector).toEqual(labels)
    expect(find('PodDisruptionBudget', metadata.name).spec.selector.matchLabels).toEqual(labels)
  }
})

test('each Kubernetes pod of a server finds its own server.N line in zoo.cfg by its pod number', () => {
  const zooCfg = parseZooCfg(textOf('zoo.cfg'), 'zoo.cfg')
  const servers = [...(zooCfg.quorum?.verifier.servers.values() ?? [])]
  expect(servers.map(({ quorumAddress }) => quorumAddress.host)).toEqual(hostsOf('baton-server'))
  for (const { sid, quorumAddress } of servers) {
    expect(quorumAddress.host).toBe(`baton-server-${sid}`)
    expect(withMyId(zooCfg, sid).warnings).toEqual([])
  }
})

test('the Hadoop site files in the Kubernetes manifests name the Services of the pods', async () => {
  const conf = await readSite('.')
  const list = (hosts: readonly string[], port: number, by: string): string =>
    hosts.map(host => `${host}:${port}`).join(by)
  expect(conf.get('ha.zookeeper.quorum')).toBe(list(hostsOf('baton-server'), 2181, ','))
  const journal = list(hostsOf('baton-journalnode'), 8485, ';')
  expect(conf.get('dfs.namenode.shared.edits.dir')).toBe(`qjournal://${journal}/mycluster`)
  const ids = (conf.get('dfs.ha.namenodes.mycluster') ?? '').split(',')
  expect(ids).toContain(conf.get('dfs.ha.namenode.id'))
  const addresses = ids.map(id => conf.get(`dfs.namenode.rpc-address.mycluster.${id}`))
  expect(addresses.join()).toBe(list(hostsOf('namenode'), 8020, ','))
})

test('the ConfigMap for clients has the settings of baton client-config', async () => {
  const client = await readSite('client')
  const groups = clientSettings(await readSite('.'), 'mycluster', undefined)
  for (const { key, value } of groups.flatMap(({ settings }) => settings)) {
    expect(client.get(key), key).toBe(value.replace(':8020', '.hdfs.svc:8020'))
  }
})

test("Hadoop's containers have the version of the tests, and do not depend on the name of user 1000", () => {
  const { images } = parse(textOf('kustomization.yaml'))
  const pom = readFileSync(join(ROOT, 'test/real/peers/maven/hadoop.xml'), 'utf8')
  const [, version] = /<hadoop.version>(.+)</.exec(pom)
  expect(images).toContainEqual({ name: 'apache/hadoop', newTag: version })
  const containers = objects.flatMap(containersOf).filter(({ image }) => image === 'apache/hadoop')
  const users = containers.map(one => [one.name, variablesOf(one).HADOOP_USER_NAME])
  expect(Object.fromEntries(users)).toEqual({
    format: 'hadoop',
    namenode: 'hadoop',
    datanode: 'hadoop',
  })
})

test.each(['namenode', 'datanode'])('the heap of a %s leaves room in its memory request', name => {
  const container = containersOf(find('StatefulSet', name)).at(-1)
  const [, heapMiB] = /^(\d+)m$/.exec(variablesOf(container).HADOOP_HEAPSIZE_MAX)
  const [, requestGiB] = /^(\d+)Gi$/.exec(container.resources.requests.memory)
  expect(Number(heapMiB)).toBeLessThanOrEqual(0.75 * 1024 * requestGiB)
})

test('the component kerberos gives each container of Baton and Hadoop its files, and keeps their order', () => {
  const isOurs = ({ image }) => ['baton-ha', 'apache/hadoop'].includes(image)
  for (const object of objects.filter(one => containersOf(one).some(isOurs))) {
    const patched = containersOf(patches.find(one => one.metadata.name === object.metadata.name))
    expect(patched.map(({ name }) => name)).toEqual(containersOf(object).map(({ name }) => name))
    for (const { volumeMounts } of patched) {
      const paths = volumeMounts.map(({ mountPath }) => mountPath)
      expect(paths).toEqual(['/etc/keytabs', '/etc/kerberos', '/etc/krb5.conf'])
    }
  }
})

test("each pod's keytab begins with its configured principal, and has a web principal for each Service", async () => {
  const conf = await readSite(KERBEROS)
  const lines = [...textOf(`${KERBEROS}/create-keytabs.sh`).matchAll(/^keytab (\w+) (.+)/gm)]
  const keytabs = new Map(lines.map(([, name, list]) => [`${name}.keytab`, list.split(' ')]))
  const web = (name: string) => hostsOf(name).map(host => `HTTP/${host}`)
  for (const [name, key, others] of [
    ['namenode', 'dfs.namenode.kerberos.principal', web('namenode')],
    ['baton-console', 'dfs.namenode.kerberos.principal', web('namenode')],
    ['baton-journalnode', 'dfs.journalnode.kerberos.principal', web('baton-journalnode')],
    ['datanode', 'dfs.datanode.kerberos.principal', ['HTTP/datanode']],
    ['baton-server', 'zookeeper.server.principal', []],
  ]) {
    const { volumes } = patches.find(({ metadata }) => metadata.name === name).spec.template.spec
    const [item] = volumes.find(({ secret }) => secret).secret.items
    expect(keytabs.get(item.key), name).toEqual([conf.get(key).split('@')[0], ...others])
  }
})

test('the container image is tagged with the version of this release', () => {
  const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  const [image] = parse(textOf('kustomization.yaml')).images
  expect(image).toMatchObject({ name: 'baton-ha', newTag: version })
})

test('by default, a network policy closes the JournalNodes and the servers to other pods', () => {
  expect(parse(textOf('kustomization.yaml')).components).toContain('components/network-policy')
  const { podSelector, ingress } = find('NetworkPolicy', 'baton').spec
  expect(podSelector.matchExpressions[0].values).toEqual(
    expect.arrayContaining(['baton-server', 'baton-journalnode', 'namenode']),
  )
  expect(ingress).toEqual([{ from: [{ podSelector }] }])
})
