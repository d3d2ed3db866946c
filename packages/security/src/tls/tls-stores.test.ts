import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { TlsStores } from './tls-stores.ts'
import { readZooKeeperTls } from './zookeeper-tls.ts'

const read = name => readFileSync(new URL(`../../test/key-stores/${name}`, import.meta.url))

test('a key store whose file has changed is reloaded, unless the new file is unreadable', async () => {
  const files = new Map([
    ['/k', read('key.jks')],
    ['/pw', Buffer.from('secret\n')],
  ])
  const said = []
  const logger = {
    info: (_fields, text) => said.push(text),
    warn: (_fields, text) => said.push(text),
  }
  const clock = { now: () => 0, wallTime: () => 0, every() {} }
  const keyStore = {
    name: 'ssl.keyStore.location',
    file: '/k',
    passwordFile: '/pw',
    keyPassword: 'other12',
  }
  const world = { read: async path => files.get(path), clock, logger }
  const stores = await TlsStores.open({ keyStore }, world)
  const first = stores.current()
  await stores.reloadIfChanged()
  expect(stores.current()).toBe(first)
  files.set('/k', read('key.jceks').subarray(0, 100))
  await stores.reloadIfChanged()
  await stores.reloadIfChanged()
  expect(stores.current()).toBe(first)
  // The key is intact, but the text of its certificate is not.
  files.set(
    '/k',
    Buffer.from(
      read('key.pem')
        .toString()
        .replace(/(CERTIFICATE-+\n)MII/, '$1AAA'),
    ),
  )
  await stores.reloadIfChanged()
  expect(stores.current()).toBe(first)
  files.set('/k', read('key.jks').subarray(0))
  files.set('/pw', Buffer.from('secret'))
  await stores.reloadIfChanged()
  expect(stores.current()).not.toBe(first)
  expect(said).toEqual([
    'loaded the TLS certificate of this process',
    'a changed key store cannot be used: the previous one stays in use',
    'a changed key store cannot be used: the previous one stays in use',
    'the key stores have changed: new connections use the new content',
    'loaded the TLS certificate of this process',
  ])
})

test('TlsStores warns once a day about a certificate that expires soon, even without connections', async () => {
  const said = []
  const logger = { info: fields => said.push(fields), warn: (_fields, text) => said.push(text) }
  const day = 86_400_000
  let [now, wallTime, turn] = [0, 0, () => {}]
  const clock = { now: () => now, wallTime: () => wallTime, every: (_ms, run) => (turn = run) }
  const keyStore = { file: '/k', password: 'secret', keyPassword: 'other12' }
  await TlsStores.open({ keyStore }, { read: async () => read('key.jks'), clock, logger })
  const [{ validTo }] = said.splice(0)
  for (const daysLeft of [20, 13.5, 13.4, 12.5]) {
    now = (20 - daysLeft) * day
    wallTime = Date.parse(validTo) - daysLeft * day
    turn()
    await new Promise(resolve => setImmediate(resolve))
  }
  expect(said).toEqual([13, 12].map(days => `the certificate expires in ${days} days: renew it`))
})

test('the ssl.* settings have the same meaning as in ZooKeeper', () => {
  const keys = {
    'ssl.keyStore.location': '/k.jks',
    'ssl.keyStore.password': 'x',
    'ssl.trustStore.location': '/t.pem',
    'ssl.enabledProtocols': 'TLSv1.3,TLSv1.1',
    'ssl.ciphersuites': 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_AES_256_GCM_SHA384',
    'ssl.clientAuth': 'WANT',
    'ssl.hostnameVerification': 'false',
  }
  const { accepting: settings, problems } = readZooKeeperTls(
    'clients',
    new Map(Object.entries(keys)),
  )
  expect([...problems]).toEqual([])
  expect(settings).toMatchObject({
    keyStore: { name: 'ssl.keyStore.location', file: '/k.jks', password: 'x' },
    trustStore: { file: '/t.pem' },
    versions: ['TLSv1.3'],
    ciphers: ['ECDHE-RSA-AES128-GCM-SHA256', 'TLS_AES_256_GCM_SHA384'],
    clientAuth: 'want',
    checksServerName: false,
  })
})

test.each([
  ['TLSv1.3', ['TLSv1.2', 'TLSv1.3']],
  ['TLS', ['TLSv1.2', 'TLSv1.3']],
  ['TLSv1.2', ['TLSv1.2']],
])('ssl.quorum.protocol=%s sets the newest allowed TLS version, as in Java', (value, versions) => {
  const keys = new Map([['ssl.quorum.protocol', value]])
  expect(readZooKeeperTls('servers', keys)).toMatchObject({ accepting: { versions } })
  keys.set('ssl.quorum.enabledProtocols', 'TLSv1.3')
  expect(readZooKeeperTls('servers', keys).accepting.versions).toEqual(['TLSv1.3'])
})

test.each([
  [{}, true, true],
  [{ 'ssl.quorum.clientHostnameVerification': 'false' }, true, false],
  [{ 'ssl.quorum.hostnameVerification': 'false' }, false, false],
])("servers verify each other's host names by default: %o", (keys, ofServer, ofClient) => {
  const { accepting, connecting } = readZooKeeperTls('servers', new Map(Object.entries(keys)))
  expect([connecting.checksServerName, accepting.checksClientName]).toEqual([ofServer, ofClient])
})

test('each separate store replaces the common one in only one direction', () => {
  const stores = ['keyStore', 'trustStore', 'client.keyStore', 'server.trustStore']
  const keys = new Map(stores.map(store => [`ssl.quorum.${store}.location`, store]))
  expect(readZooKeeperTls('servers', keys)).toMatchObject({
    accepting: { keyStore: { file: 'keyStore' }, trustStore: { file: 'server.trustStore' } },
    connecting: { keyStore: { file: 'client.keyStore' }, trustStore: { file: 'trustStore' } },
  })
})

test('each unsupported or invalid ssl.* setting is reported under its key', () => {
  const keys = {
    'ssl.quorum.crl': 'true',
    'ssl.quorum.ocsp': 'false',
    'ssl.quorum.enabledProtocols': 'SSLv3',
    'ssl.quorum.keyStore.type': 'BCFKS',
    'ssl.quorum.pins': 'x',
  }
  const { problems } = readZooKeeperTls('servers', new Map(Object.entries(keys)))
  expect([...problems.keys()].sort()).toEqual(
    ['crl', 'enabledProtocols', 'keyStore.type', 'pins'].map(key => `ssl.quorum.${key}`),
  )
})
