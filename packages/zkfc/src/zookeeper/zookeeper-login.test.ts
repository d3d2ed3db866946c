import { NetworkError, silentLogger } from '@baton/runtime'
import { LibGssapi } from '@baton/security'
import { expect, onTestFinished, test, vi } from 'vitest'
import { keepTickets } from './zookeeper-login.ts'

const credential = { keytab: '/nn.keytab', principal: 'nn/h1@R' }
const CONFIG = {
  quorum: 'zk1:2181,gone:2181,zk3:2181',
  acl: [{ id: { scheme: 'sasl' } }],
  auth: [],
}

test('tickets are fetched in advance for every ZooKeeper server whose name resolves', async () => {
  const loaded = vi.spyOn(LibGssapi, 'load').mockResolvedValue({})
  onTestFinished(() => loaded.mockRestore())
  const expected = []
  const kerberos = { credential, expect: services => expected.push(...services) }
  const network = {
    resolve: async host => {
      if (host === 'gone') throw new NetworkError('ENOTFOUND', { host, port: 0 }, 'no such host')
      return ['127.0.0.1']
    },
    reverse: async ip => ip,
  }
  await keepTickets(CONFIG, kerberos, { network, logger: silentLogger })
  expect(expected).toEqual(['zookeeper/zk1@R', 'zookeeper/zk3@R'])
})
