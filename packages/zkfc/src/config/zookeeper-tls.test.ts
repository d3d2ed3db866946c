import { fileURLToPath } from 'node:url'
import { Configuration } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, test } from 'vitest'
import { openZooKeeperTls } from './zookeeper-tls.ts'

const store = name =>
  fileURLToPath(new URL(`../../../security/test/key-stores/${name}`, import.meta.url))
const STORES = {
  'hadoop.zk.ssl.keystore.location': store('key.p12'),
  'hadoop.zk.ssl.keystore.password': 'secret',
  'hadoop.zk.ssl.truststore.location': store('trust.jks'),
  'hadoop.zk.ssl.truststore.password': 'secret',
}
const open = entries =>
  openZooKeeperTls(Configuration.fromEntries(Object.entries(entries)), createNodeRuntime())

test("hadoop.zk.ssl.enabled, if set, overrides the controller's own key for TLS to ZooKeeper", async () => {
  const ofController = { ...STORES, 'dfs.ha.zkfc.client.ssl.enabled': 'true' }
  expect(await open(STORES)).toBeUndefined()
  expect(await open({ ...ofController, 'hadoop.zk.ssl.enabled': 'false' })).toBeUndefined()
  const tls = await open({ ...ofController, 'hadoop.zk.ssl.enabled': '' })
  expect(tls()).toMatchObject({
    key: expect.stringContaining('PRIVATE KEY'),
    trusted: [expect.stringContaining('CERTIFICATE')],
  })
})

test('an error in the TLS configuration names its key', async () => {
  const on = { ...STORES, 'hadoop.zk.ssl.enabled': 'true' }
  await expect(open({ ...STORES, 'hadoop.zk.ssl.enabled': 'yes' })).rejects.toThrow(
    'expected true or false',
  )
  await expect(open({ ...on, 'hadoop.zk.ssl.truststore.location': '' })).rejects.toThrow(
    /truststore\.location.*needs this file/,
  )
  await expect(open({ ...on, 'hadoop.zk.ssl.keystore.password': 'wrong' })).rejects.toThrow(
    /^hadoop\.zk\.ssl\.keystore\.location: .*key\.p12: the password is incorrect$/,
  )
})

test("the controller obeys the TLS flags of ZooKeeper's client, or refuses them", async () => {
  const withFlag = async (key, value) =>
    (await open({ ...STORES, 'hadoop.zk.ssl.enabled': 'true', [key]: value }))()
  const strict = await withFlag('zookeeper.ssl.enabledProtocols', 'TLSv1.3')
  expect(strict.minVersion).toBe('TLSv1.3')
  await expect(withFlag('zookeeper.ssl.keystore.location', '/unused')).resolves.toBeDefined()
  await expect(withFlag('zookeeper.ssl.crl', 'true')).rejects.toThrow('revocation lists')
})
