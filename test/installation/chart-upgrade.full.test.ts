/** Runs the chart's check before each change, against a mock API server that keeps the objects. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeEach, describe, expect, test } from 'vitest'
import { run, until } from '../support/child.ts'
import { startApi } from './chart-api.ts'
import type { Request } from './chart-api.ts'
import { CHART, find, render } from './chart.ts'

const ALL_ROLES = ['datanode', 'namenode', 'journalnode', 'server']
const FOUR = { datanode: { replicas: 4 } }
const HOST = 'datanode-3.datanode'
const DISK = { datanode: { disks: { a: { storage: '1Ti' } } } }

/** The objects by their paths, such as `jobs/baton-refresh`. */
const objects = new Map()
let createdCount = 0
/** The status that a new Job has at once. */
let jobStatus: object
let startedJobs: string[]

function store(kind: string, object): object {
  const path = `${kind}/${object.metadata.name}`
  const born = { uid: String(++createdCount), creationTimestamp: new Date(1000 * createdCount) }
  const metadata = { ...born, ...objects.get(path)?.metadata, ...object.metadata }
  return objects.set(path, { ...object, metadata }).get(path)
}

function answer({ method, path, query, body }: Request): object | number | undefined {
  const found = objects.get(path)
  if (method === 'PUT') return found && store('configmaps', body)
  if (method === 'DELETE') objects.delete(path)
  if (method === 'POST' && objects.has(`${path}/${body.metadata.name}`)) return 409
  if (method === 'POST' && path === 'jobs') {
    const leaving = body.spec.template.spec.containers[0].env.find(({ name }) => name === 'LEAVING')
    startedJobs.push(`${body.metadata.name} ${leaving?.value ?? ''}`.trim())
    return store(path, { ...body, status: jobStatus })
  }
  if (method === 'POST') return store(path, { ...body, spec: { volumeName: 'new', ...body.spec } })
  if (path.includes('/')) return found
  const [label, value] = query.get('labelSelector')?.split('=') ?? []
  const all = [...objects].flatMap(([key, object]) => (key.startsWith(`${path}/`) ? object : []))
  return { items: all.filter(({ metadata }) => metadata.labels?.[label] === value) }
}

const api = await startApi(answer)
const CHECK = join(api.scripts, 'check.mjs')
writeFileSync(CHECK, readFileSync(CHECK, 'utf8').replace('POLL_MS = 3000', 'POLL_MS = 20'))
afterAll(api.stop)
beforeEach(() => {
  objects.clear()
  jobStatus = { succeeded: 1 }
})

function remove(pattern: RegExp): void {
  for (const path of objects.keys()) if (pattern.test(path)) objects.delete(path)
}

const uninstall = () => remove(/^statefulsets\//)

function applySet(set): void {
  const { name } = set.metadata
  store('statefulsets', set)
  for (const { metadata } of set.spec.volumeClaimTemplates) {
    for (let at = 0; at < set.spec.replicas; at++) {
      const claim = { name: `${metadata.name}-${name}-${at}`, labels: { app: name } }
      store('persistentvolumeclaims', { metadata: claim, spec: { volumeName: 'old' } })
    }
  }
}

const renderings = new Map<string, Promise<object[]>>()

/** Runs the check for each set of values, and applies it. Returns the Jobs that the last check started. */
async function change(...steps: readonly object[]): Promise<readonly string[]> {
  for (const values of steps) {
    const key = JSON.stringify(values)
    if (!renderings.has(key)) renderings.set(key, render(values))
    const rendered = await renderings.get(key)
    const { data } = rendered.find(one => one.data?.['wanted.json'])
    writeFileSync(join(api.scripts, 'wanted.json'), data['wanted.json'])
    startedJobs = []
    const { exitCode, stderr } = await run([process.execPath, CHECK], { env: api.env })
    if (exitCode !== 0) throw new Error(stderr)
    for (const object of rendered) {
      if (object.kind === 'ConfigMap') store('configmaps', object)
      if (object.kind === 'StatefulSet') applySet(object)
    }
  }
  return startedJobs
}

const readExcluded = () => objects.get('configmaps/leaving-datanodes').data.hosts

test('the check runs before an installation, an upgrade and a rollback, and nothing uses lookup', async () => {
  const rendered = await render()
  const { metadata } = rendered.find(({ kind }) => kind === 'Job')
  expect(Object.keys(find(rendered, 'ConfigMap', 'baton-check').data)).toEqual(
    expect.arrayContaining(readdirSync(join(CHART, 'files/guards'))),
  )
  expect(metadata.annotations['helm.sh/hook']).toBe('pre-install,pre-upgrade,pre-rollback')
  const { exitCode } = await run(['grep', '-rw', 'lookup', join(CHART, 'templates')])
  expect(exitCode).toBe(1)
})

const REFUSED_ON_OLD_VOLUMES = [
  [{}, { nameservice: 'other' }, 'Set nameservice=mycluster'],
  [{}, { journalnode: { replicas: 5 } }, 'Set journalnode.replicas=3'],
  [{ server: { replicas: 5 } }, {}, 'Set server.replicas=5'],
  [DISK, {}, 'Keep datanode.disks.a'],
  [FOUR, { stop: ['datanode'] }, 'Set datanode.replicas=4'],
  [{}, { datanode: { replicas: 0 } }, 'cannot hold the 3 replicas'],
] as const

test.for([
  ...REFUSED_ON_OLD_VOLUMES,
  [{ namePrefix: 'lake-' }, {}, 'Set namePrefix="lake-"'],
  [{}, { namenode: { replicas: 3 } }, 'namenode.replicas=2 and namenode.listed=3'],
  [{ namenode: { replicas: 3 } }, {}, 'namenode.replicas=2 and namenode.listed=3'],
  [{}, { common: { storageClass: 'fast' } }, 'cannot change the storage'],
  [{}, DISK, 'kubectl delete statefulset datanode --cascade=orphan'],
  [{}, { tls: { secret: 'tls' } }, 'dfs.http.policy from HTTP_ONLY to HTTPS_ONLY'],
  [{}, { common: { hdfsSite: { 'dfs.replication': '4' } } }, 'cannot hold the 4 replicas'],
] as const)(
  'the change from %j to %j is refused, and changes nothing',
  async ([from, to, text]) => {
    await change(from)
    const before = structuredClone(objects)
    await expect(change(to)).rejects.toThrow(text)
    expect(objects).toEqual(before)
  },
)

test.for([...REFUSED_ON_OLD_VOLUMES, [FOUR, {}, 'Set datanode.replicas=4']] as const)(
  'on the volumes of %j, the installation of %j is refused until they are deleted',
  async ([from, to, text]) => {
    await change(from)
    uninstall()
    await expect(change(to)).rejects.toThrow(text)
    remove(/^persistentvolumeclaims\//)
    expect(await change(to)).toEqual([])
  },
)

test.for([
  ['more servers and DataNodes', [{}, { server: { replicas: 5 }, datanode: { replicas: 9 } }]],
  ['TLS after a stop', [{ stop: ALL_ROLES }, { tls: { secret: 'tls' } }]],
  ['a third NameNode', [{}, { namenode: { listed: 3 } }, { namenode: { replicas: 3 } }]],
  ['one NameNode less', [{ namenode: { replicas: 3 } }, { namenode: { listed: 3 } }, {}]],
] as const)('a change to %s is accepted, and needs no Job', async ([, steps]) => {
  expect(await change(...steps)).toEqual([])
})

test('a NameNode stays listed until its pod is gone', async () => {
  await change({ namenode: { replicas: 3 } }, { namenode: { listed: 3 } })
  for (const at of [0, 1, 2])
    store('pods', { metadata: { name: `namenode-${at}`, labels: { app: 'namenode' } } })
  await expect(change({})).rejects.toThrow('must know a NameNode until it has stopped')
})

test('a disk is added once the StatefulSet is deleted', async () => {
  await change({})
  remove(/^statefulsets\/datanode/)
  expect(await change(DISK)).toEqual([])
})

describe('a removal of DataNodes', () => {
  test('excludes them first, and until they return', async () => {
    expect(await change(FOUR, {})).toEqual([`baton-decommission ${HOST}`, 'baton-refresh'])
    expect([await change({}), readExcluded()]).toEqual([[], HOST])
    expect([await change(FOUR), readExcluded()]).toEqual([['baton-refresh'], ''])
  })

  test('lets the chart be installed again without them', async () => {
    await change(FOUR, {})
    uninstall()
    expect([await change({}), readExcluded()]).toEqual([[], HOST])
  })

  /** Returns the pending change in an object, so that the caller does not wait for it. */
  async function beginRemoval() {
    await change(FOUR)
    jobStatus = {}
    const ended = change({}).catch((error: Error) => error.message)
    await until('the DataNode is excluded', () => readExcluded() === HOST)
    return { ended }
  }

  test('that is given up ends its Job, and returns them to service', async () => {
    const { ended } = await beginRemoval()
    expect([await change(FOUR), readExcluded()]).toEqual([['baton-refresh'], ''])
    expect(objects.has('jobs/baton-decommission')).toBe(false)
    expect(await ended).toContain('this change is given up')
  })

  test('that was interrupted is continued by the same change', async () => {
    const { ended } = await beginRemoval()
    jobStatus = { succeeded: 1 }
    expect(await change({})).toEqual([`baton-decommission ${HOST}`, 'baton-refresh'])
    expect(await ended).toContain('this change is given up')
  })

  test('that has failed does not count for a new installation', async () => {
    await change(FOUR)
    jobStatus = { conditions: [{ type: 'Failed' }] }
    await expect(change({})).rejects.toThrow('kubectl logs job/baton-decommission')
    uninstall()
    await expect(change({})).rejects.toThrow('Set datanode.replicas=4')
  })
})

describe('a restore', () => {
  const backup = { claim: 'backups', restore: '20270101T021500Z' }
  const stopped = { backup, stop: ['datanode', 'namenode'] }
  const restoring = { backup, stop: ['datanode'] }

  test('runs in a first installation, and only once', async () => {
    expect(await change(restoring)).toEqual(['baton-restore'])
    expect(await change({ backup })).toEqual([])
    remove(/data-namenode-0/)
    expect(await change(stopped, restoring)).toEqual([])
  })

  test('runs in the change that starts the NameNodes, and again after all their volumes are lost', async () => {
    expect(await change({}, stopped)).toEqual([])
    expect(await change(restoring)).toEqual(['baton-restore'])
    await change(stopped)
    remove(/data-namenode-/)
    expect(await change(restoring)).toEqual(['baton-restore'])
  })

  test('that has failed stops the change, and is repeated by the next', async () => {
    await change(restoring, stopped)
    remove(/data-namenode-/)
    jobStatus = { conditions: [{ type: 'Failed' }] }
    await expect(change(restoring)).rejects.toThrow('kubectl logs job/baton-restore')
    jobStatus = { succeeded: 1 }
    expect(await change(restoring)).toEqual(['baton-restore'])
  })

  test('is refused beside running NameNodes or DataNodes, also in a rollback to it', async () => {
    await expect(change({ backup })).rejects.toThrow('Keep stop=[datanode]')
    await change(restoring, {})
    await expect(change(restoring)).rejects.toThrow('cannot be restored while NameNodes run')
  })
})
