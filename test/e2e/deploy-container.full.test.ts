import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Configuration } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { parseZooCfg, withMyId } from '@baton/server'
import { Ajv } from 'ajv'
import { expect, test } from 'vitest'
import { unknownKeyWarnings } from '../../packages/cli/src/core/known-keys.ts'
import { ROOT } from '../harness/paths.ts'
import {
  MANIFESTS,
  podNames,
  readKustomization,
  readManifests,
  readStatefulSets,
} from './kubernetes.ts'

/** Checks the Kubernetes manifests statically. `package-install.full.test.ts` runs them. */

const SCHEMA = readFileSync(new URL('gen/kubernetes-schema.json', import.meta.url), 'utf8')
const zooCfg = parseZooCfg(readFileSync(join(MANIFESTS, 'zoo.cfg'), 'utf8'), 'zoo.cfg')
const servers = [...(zooCfg.quorum?.verifier.servers.values() ?? [])]

async function readSite(warn: (text: string) => void): Promise<Configuration> {
  const { disk } = createNodeRuntime()
  const env = { POD_NAME: 'namenode-0' }
  return Configuration.load({ directory: MANIFESTS, disk, env, warn })
}

/** Returns the DNS names of a StatefulSet's pods, in order. */
function hostsOf(name: string): readonly string[] {
  const found = readStatefulSets().find(({ metadata }) => metadata.name === name)
  if (found === undefined) throw new Error(`there is no ${name}`)
  return podNames(found).map(pod => `${pod}.${found.spec.serviceName}`)
}

test('each object in the Kubernetes manifests is valid according to the Kubernetes schema', () => {
  const ajv = new Ajv({ strict: false, allErrors: true, validateFormats: false })
  const schema = JSON.parse(SCHEMA) as { $defs: Record<string, unknown> }
  ajv.addSchema(schema, 'kubernetes')
  for (const object of readManifests()) {
    const name = Object.keys(schema.$defs).find(key => key.endsWith(`.${object.kind}`))
    ajv.validate(`kubernetes#/$defs/${name}`, object)
    expect(ajv.errors ?? [], `${object.kind} ${object.metadata.name}`).toEqual([])
  }
})

test('each Kubernetes service and disruption budget selects the pods of the StatefulSet that has the same name', () => {
  const sets = new Map(readStatefulSets().map(set => [set.metadata.name, set.spec]))
  for (const { kind, metadata, spec } of readManifests()) {
    const set = sets.get(metadata.name)
    const { labels } = set?.template.metadata ?? {}
    expect(spec.selector, `${kind} ${metadata.name}`).toEqual(
      kind === 'Service' ? labels : { matchLabels: labels },
    )
  }
})

test('each Kubernetes pod of a server finds its own server.N line in zoo.cfg by its pod number', () => {
  const hosts = hostsOf('baton-server')
  expect(servers.map(({ quorumAddress }) => quorumAddress.host)).toEqual(hosts)
  for (const { sid, quorumAddress } of servers) {
    expect(quorumAddress.host).toContain(`-${sid}.`)
    expect(withMyId(zooCfg, sid).warnings).toEqual([])
  }
})

test('the Hadoop site files in the Kubernetes manifests use the host names of the pods, and contain no unknown key', async () => {
  const warnings: string[] = []
  const conf = await readSite(text => warnings.push(text))
  expect([...warnings, ...unknownKeyWarnings(conf)]).toEqual([])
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

test('the container image is tagged with the version of this release', () => {
  const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  expect(readKustomization().images).toMatchObject([{ name: 'baton-ha', newTag: version }])
  const dockerfile = readFileSync(join(MANIFESTS, '../Dockerfile'), 'utf8')
  expect(dockerfile).toContain(`\nARG VERSION=${version}\n`)
})
