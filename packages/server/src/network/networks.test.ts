import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { CreateMode, Perms, ZooKeeper } from '../../../client/src/index.ts'
import { authority, other, own } from '../../../runtime/test/node/certificates.ts'
import { parseZooCfg } from '../config/config.ts'
import { startServer } from '../index.ts'

const runtime = createNodeRuntime()
const directory = mkdtempSync(join(tmpdir(), 'baton-networks-'))
const trusted = [authority]
let server

beforeAll(async () => {
  const file = name => join(directory, name)
  writeFileSync(file('own.pem'), `${own.key}\n${own.certificates}\n`)
  writeFileSync(file('trust.pem'), `${authority}\n`)
  const lines = [
    `dataDir=${file('data')}`,
    'clientPort=0',
    'client.portUnification=true',
    `ssl.keyStore.location=${file('own.pem')}`,
    `ssl.trustStore.location=${file('trust.pem')}`,
    'X509AuthenticationProvider.superUser=CN=server,O=Example',
  ]
  server = await startServer({ runtime, config: parseZooCfg(lines.join('\n'), 'zoo.cfg') })
})

afterAll(async () => {
  await server.stop()
  rmSync(directory, { recursive: true })
})

async function as(tls, run) {
  const connectString = `127.0.0.1:${server.clientAddress.port}`
  const client = new ZooKeeper({ runtime, connectString, tls, sessionTimeoutMs: 20_000 })
  try {
    return await run(client)
  } finally {
    await client.close()
  }
}

const byName = options => ({ ...options, trusted })

test('with port unification, the client port accepts plain and TLS clients, and ACLs identify TLS clients by certificate', async () => {
  const acl = [{ perms: Perms.all, id: { scheme: 'auth', id: '' } }]
  const made = await as(byName(other), async client => {
    await client.create('/a', null, { acl, mode: CreateMode.persistent })
    return client.getACL('/a')
  })
  expect(made.acl).toEqual([{ perms: Perms.all, id: { scheme: 'x509', id: 'CN=other,O=Example' } }])
  await expect(as(undefined, client => client.getData('/a'))).rejects.toThrow(/noAuth/)
  // The certificate of the super user gives access to everything.
  expect((await as(byName(own), client => client.getData('/a'))).data).toBeNull()
})
