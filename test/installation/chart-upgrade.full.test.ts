/** Renders the chart against a mock API server that shows a running installation. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { temporaryDirectory } from '../support/paths.ts'
import { find, parseObjects, readOldManifest, render } from './chart.ts'

const GROUPS = {
  v1: ['Pod', 'ConfigMap', 'Service', 'ServiceAccount', 'PersistentVolumeClaim'],
  'apps/v1': ['StatefulSet'],
  'batch/v1': ['Job', 'CronJob'],
  'policy/v1': ['PodDisruptionBudget'],
  'networking.k8s.io/v1': ['NetworkPolicy'],
  'rbac.authorization.k8s.io/v1': ['Role', 'RoleBinding', 'ClusterRole', 'ClusterRoleBinding'],
}
const ALL_ROLES = ['datanode', 'namenode', 'journalnode', 'server']

const scratch = temporaryDirectory('chart-upgrade')
const kubeconfig = join(scratch.path, 'kubeconfig')
let running = []

const plural = (kind: string) => `${kind.toLowerCase()}s`

function answer(path: string): object | undefined {
  if (path === '/version') return { major: '1', minor: '34', gitVersion: 'v1.34.0' }
  if (path === '/api') return { kind: 'APIVersions', versions: ['v1'] }
  if (path === '/apis') {
    const groups = Object.keys(GROUPS)
      .filter(groupVersion => groupVersion !== 'v1')
      .map(groupVersion => ({
        name: groupVersion.split('/')[0],
        versions: [{ groupVersion, version: 'v1' }],
      }))
    return { kind: 'APIGroupList', groups }
  }
  const [, groupVersion, resource, name] =
    /^\/apis?\/(.*?v1)(?:\/namespaces\/hdfs\/(\w+)(?:\/(.+))?)?$/.exec(path) ?? []
  if (groupVersion === undefined) return undefined
  if (resource === undefined) {
    const describeKind = kind => ({ name: plural(kind), kind, namespaced: true, verbs: ['get'] })
    return { groupVersion, resources: GROUPS[groupVersion].map(describeKind) }
  }
  const items = running.filter(({ kind }) => plural(kind) === resource)
  if (name === undefined) return { apiVersion: groupVersion, kind: 'List', items }
  return items.find(({ metadata }) => metadata.name === name)
}

const server = createServer((request, response) => {
  const body = answer(request.url.split('?')[0])
  response.writeHead(body === undefined ? 404 : 200, { 'content-type': 'application/json' })
  response.end(JSON.stringify(body))
})

beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const cluster = { server: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }
  const settings = {
    clusters: [{ name: 'mock', cluster }],
    contexts: [{ name: 'mock', context: { cluster: 'mock' } }],
    'current-context': 'mock',
  }
  vi.stubEnv('KUBECACHEDIR', scratch.path)
  writeFileSync(kubeconfig, JSON.stringify(settings))
})
afterAll(() => {
  server.close()
  scratch.remove()
})

const install = (values: object, ...options: string[]) =>
  render(
    values,
    '--dry-run=server',
    `--kubeconfig=${kubeconfig}`,
    '--take-ownership',
    '--disable-openapi-validation',
    ...options,
  )

/** Returns the objects of an upgrade from the first values through the others. */
async function upgrade(first: object, ...steps: readonly object[]) {
  let objects = await render(first)
  for (const values of steps) {
    running = objects.filter(({ kind }) => kind !== 'Pod' && kind !== 'Job')
    for (const set of running.filter(({ kind }) => kind === 'StatefulSet')) {
      set.metadata.annotations['meta.helm.sh/release-name'] = 'hdfs'
      set.status = { replicas: set.spec.replicas }
    }
    objects = await install(values, '--is-upgrade')
  }
  return objects
}

const jobsIn = objects => objects.filter(({ kind }) => kind === 'Job')

test.for([
  [{}, { nameservice: 'other' }, 'Set nameservice=mycluster'],
  [{ namePrefix: 'lake-' }, {}, 'Set namePrefix="lake-"'],
  [{}, { journalnode: { replicas: 5 } }, 'Set journalnode.replicas=3'],
  [{ server: { replicas: 5 } }, {}, 'Set server.replicas=5'],
  [{}, { namenode: { replicas: 3 } }, 'namenode.replicas=2 and namenode.listed=3'],
  [{ namenode: { replicas: 3 } }, {}, 'namenode.replicas=2 and namenode.listed=3'],
  [{}, { common: { storageClass: 'fast' } }, 'cannot change the storage'],
  [{}, { tls: { secret: 'tls' } }, 'dfs.http.policy from HTTP_ONLY to HTTPS_ONLY'],
  [{}, { datanode: { replicas: 2 }, stop: ['datanode'] }, 'only while HDFS runs'],
  [{ stop: ALL_ROLES }, { backup: { claim: 'b', restore: 'x' } }, 'Keep stop=[datanode]'],
] as const)('the upgrade from %j to %j is refused', ([before, after, text]) =>
  expect(upgrade(before, after)).rejects.toThrow(text),
)

test.for([
  ['more servers and DataNodes', [{}, { server: { replicas: 5 }, datanode: { replicas: 9 } }]],
  ['TLS after a stop', [{ stop: ALL_ROLES }, { tls: { secret: 'tls' } }]],
  ['a third NameNode', [{}, { namenode: { listed: 3 } }, { namenode: { replicas: 3 } }]],
  ['one NameNode less', [{ namenode: { replicas: 3 } }, { namenode: { listed: 3 } }, {}]],
] as const)('an upgrade to %s is accepted, and needs no Job', async ([, [first, ...steps]]) => {
  expect(jobsIn(await upgrade(first, ...steps))).toEqual([])
})

test('DataNodes are excluded before their removal, and until they return', async () => {
  const summarize = objects => ({
    excluded: find(objects, 'ConfigMap', 'leaving-datanodes').data.hosts,
    jobs: jobsIn(objects).map(({ metadata, spec }) => {
      const leaving = spec.template.spec.containers[0].env.find(({ name }) => name === 'LEAVING')
      return `${metadata.name} ${leaving.value}`.trim()
    }),
  })
  const [four, host] = [{ datanode: { replicas: 4 } }, 'datanode-3.datanode']
  const [hook, refresh] = ['baton-decommission', 'baton-refresh-1']
  const removing = await upgrade(four, {})
  expect(summarize(removing)).toEqual({ excluded: host, jobs: [refresh, `${hook} ${host}`] })
  running.push(find(removing, 'Job', hook))
  expect(summarize(await install(four, '--is-upgrade'))).toEqual({ excluded: '', jobs: [hook] })
  expect(summarize(await upgrade(four, {}, {}))).toEqual({ excluded: host, jobs: [] })
  expect(summarize(await upgrade(four, {}, four))).toEqual({ excluded: '', jobs: [refresh] })
  const stopped = { ...four, stop: ['datanode', 'namenode'] }
  expect(summarize(await upgrade(four, {}, stopped))).toEqual({ excluded: '', jobs: [] })
})

test('a restore runs only in the upgrade that starts the NameNodes', async () => {
  const backup = { claim: 'backups', restore: '20270101T021500Z' }
  const stopped = { backup, stop: ['datanode', 'namenode'] }
  const restoring = { backup, stop: ['datanode'] }
  expect(jobsIn(await upgrade({}, stopped))).toEqual([])
  expect(jobsIn(await upgrade(stopped, restoring))).toHaveLength(1)
  expect(jobsIn(await upgrade(restoring, { backup }))).toEqual([])
})

describe('over the pods of release 0.12.0', () => {
  const configMap = async (name: string, folder: string) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name },
    data: {
      'core-site.xml': await readOldManifest(`${folder}core-site.xml`),
      'hdfs-site.xml': await readOldManifest(`${folder}hdfs-site.xml`),
    },
  })

  async function runOldPods(hasKerberos: boolean): Promise<void> {
    const files = ['namenode.yaml', 'components/datanodes/datanode.yaml']
    const objects = (await Promise.all(files.map(readOldManifest))).flatMap(parseObjects)
    const pods = objects
      .filter(({ kind }) => kind === 'StatefulSet')
      .flatMap(({ metadata, spec: { replicas, template } }) => {
        if (hasKerberos) template.spec.volumes.push({ name: 'kerberos', configMap: { name: 'k' } })
        return Array.from({ length: replicas }, (_, at) => ({
          apiVersion: 'v1',
          kind: 'Pod',
          metadata: { ...template.metadata, name: `${metadata.name}-${at}` },
          spec: template.spec,
        }))
      })
    running = [...pods, await configMap('hadoop', ''), await configMap('k', 'components/kerberos/')]
  }

  test('the chart installs only with the old nameservice and number of DataNodes', async () => {
    await runOldPods(false)
    expect(jobsIn(await install({}))).toEqual([])
    await expect(install({ nameservice: 'lake' })).rejects.toThrow('Set nameservice=mycluster')
    await expect(install({ datanode: { replicas: 2 } })).rejects.toThrow('datanode.replicas=3')
  })

  test('the chart does not install over data in another folder', async () => {
    await runOldPods(false)
    const { data } = find(running, 'ConfigMap', 'hadoop')
    data['hdfs-site.xml'] = data['hdfs-site.xml'].replace('/hadoop/data<', '/hadoop/data,/disk2<')
    await expect(install({})).rejects.toThrow('would not find their data')
  })

  test('the chart installs only with the old protection of Kerberos', async () => {
    await runOldPods(true)
    const kerberos = { enabled: true, realm: 'EXAMPLE.COM', kdcs: ['kdc'] }
    await expect(install({ kerberos })).rejects.toThrow('from authentication to privacy')
    await install({ kerberos: { ...kerberos, protection: 'authentication' } })
  })
})
