/** Renders the client agent's chart without a cluster. `peers/kubernetes` runs it. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Configuration } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { Ajv } from 'ajv'
import { expect, onTestFinished, test } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { clientAgentCommand } from '../../packages/cli/src/client-agent/command.ts'
import { prepareClientAgent } from '../../packages/cli/src/shared/daemons/prepare-client-agent.ts'
import { unknownKeyWarnings } from '../../packages/diagnosis/src/core/known-keys.ts'
import { run } from '../support/child.ts'
import { ROOT, temporaryDirectory } from '../support/paths.ts'
import { helmProgram } from './helm.ts'

const CHART = join(ROOT, 'deploy/container/client-agent-chart')
const SCHEMA = readFileSync(new URL('gen/kubernetes-schema.json', import.meta.url), 'utf8')
const IMAGE = { images: { baton: 'registry.example.com/baton-ha:1.0', pullSecrets: ['login'] } }
const KERBEROS = { secret: 'agent', principal: 'agent@REALM', nameNodePrincipal: 'nn/hdfs@REALM' }

async function helm(args, values) {
  const { path, remove } = temporaryDirectory('agent-chart')
  onTestFinished(remove)
  const file = join(path, 'values.json')
  writeFileSync(file, JSON.stringify(values))
  return { path, ...(await run([await helmProgram(), ...args, CHART, '--values', file])) }
}

/** Returns the pod's template, and the configuration as the agent reads it. */
async function render(values = {}, version = '1.34.0') {
  const args = ['template', '--kube-version', version, 'agent']
  const { path, stdout, stderr } = await helm(args, { ...IMAGE, ...values })
  expect(stderr).toBe('')
  const [configMap, daemonSet] = parseAllDocuments(stdout, { version: '1.1' }).map(d => d.toJS())
  for (const [name, text] of Object.entries(configMap.data)) writeFileSync(join(path, name), text)
  const runtime = createNodeRuntime()
  const conf = await Configuration.load({ directory: path, disk: runtime.disk, env: {} })
  expect(unknownKeyWarnings(conf)).toEqual([])
  const { template } = daemonSet.spec
  const ajv = new Ajv({ strict: false, allErrors: true, validateFormats: false })
  ajv.addSchema(JSON.parse(SCHEMA), 'kubernetes')
  ajv.validate('kubernetes#/$defs/io.k8s.api.core.v1.PodTemplateSpec', template)
  expect(ajv.errors).toBeNull()
  return { conf, runtime, template, container: template.spec.containers[0] }
}

test('the chart passes helm lint', async () => {
  const { exitCode, text } = await helm(['lint', '--strict'], IMAGE)
  expect([exitCode, text]).toEqual([0, expect.stringContaining('0 chart(s) failed')])
})

test("the pod gets the node's processes and three capabilities, and nothing else of the node", async () => {
  const { template, container } = await render({ dryRun: true })
  expect(template.spec).toMatchObject({ hostPID: true, automountServiceAccountToken: false })
  expect(JSON.stringify(template)).not.toMatch(/"(hostNetwork|hostIPC|hostPath|privileged)"/)
  expect(container.securityContext.capabilities).toEqual({
    drop: ['ALL'],
    add: ['SYS_PTRACE', 'SYS_ADMIN', 'NET_ADMIN'],
  })
  const command = clientAgentCommand()
  expect(command.parseOptions(container.args)).toEqual({ operands: [command.name()], unknown: [] })
  expect(command.opts()).toEqual({ allNetworkNamespaces: true, dryRun: true })
})

test('the agent accepts the rendered nameservices, and a change of them replaces its pods', async () => {
  const nameservices = [
    { name: 'a', nameNodes: ['n0.a.svc:8020', 'n1.a.svc:8020', 'n2.a.svc:8020'] },
    { name: 'b', nameNodes: ['10.0.0.1:9000', '[fd00::1]:9000'] },
  ]
  const { conf, runtime, template } = await render({ nameservices })
  const prepared = await prepareClientAgent({ process: { host: 'localhost' } }, { conf, runtime })
  const hosts = [...prepared.nameservices].map(([id, all]) => [id, ...all.values()])
  expect(hosts).toEqual([
    ['a', ...['n0', 'n1', 'n2'].map(name => ({ host: `${name}.a.svc`, port: 8020 }))],
    ['b', { host: '10.0.0.1', port: 9000 }, { host: 'fd00::1', port: 9000 }],
  ])
  expect(template.metadata.annotations).not.toEqual((await render()).template.metadata.annotations)
})

test('Kerberos and further settings reach the agent as they were written', async () => {
  const settings = { text: '<a> & "b"\nc', number: 134_217_728, flag: false }
  const { conf, template, container } = await render({ kerberos: KERBEROS, settings })
  expect(Object.keys(settings).map(key => conf.get(key))).toEqual(
    Object.values(settings).map(String),
  )
  expect(conf.get('hadoop.security.authentication')).toBe('kerberos')
  const { mountPath } = container.volumeMounts.find(({ name }) => name === 'kerberos')
  expect(conf.get('baton.client-agent.keytab.file')).toBe(`${mountPath}/keytab`)
  expect(template.spec.volumes.at(-1).secret).toEqual({ secretName: 'agent', defaultMode: 0o400 })
})

test('a Kubernetes older than 1.30 gets the AppArmor profile as an annotation', async () => {
  const { template, container } = await render({}, '1.29.3-eks-1')
  expect(container.securityContext).not.toHaveProperty('appArmorProfile')
  expect(Object.values(template.metadata.annotations)).toContain('unconfined')
})

const two = { name: 'a', nameNodes: ['a:1', 'b:1'] }

test.each([
  ['no image', { images: {} }, 'Set images.baton'],
  ['a misspelled key', { nameService: [] }, 'nameService'],
  ['a single NameNode', { nameservices: [{ ...two, nameNodes: ['a:1'] }] }, 'minItems'],
  ['an address without a port', { nameservices: [{ ...two, nameNodes: ['a:1', 'b'] }] }, 'pattern'],
  ['one name twice', { nameservices: [two, two] }, 'has the name a twice'],
  ['half of Kerberos', { kerberos: { secret: 'agent' } }, 'set all three'],
])('the chart refuses %s', async (_, values, message) => {
  const { exitCode, stderr } = await helm(['template', 'agent'], { ...IMAGE, ...values })
  expect([exitCode, stderr]).toEqual([1, expect.stringContaining(message)])
})
