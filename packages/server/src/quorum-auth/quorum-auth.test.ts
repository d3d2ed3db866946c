/** Tests SASL between servers in the simulation. */
import { OpCode } from '@baton/jute'
import { LibGssapi } from '@baton/security'
import { expect, test, vi } from 'vitest'
import { PlayedGssapi } from '../../../security/test/played-gssapi.ts'
import { withEnsemble } from '../../test/support/ensemble-world.ts'
import { create } from '../../test/support/pipeline-world.ts'
import { openQuorumAuth } from './quorum-auth.ts'

const jaas = password => `
QuorumServer { org.apache.zookeeper.server.auth.DigestLoginModule required user_zk="right"; };
QuorumLearner {
  org.apache.zookeeper.server.auth.DigestLoginModule required username="zk" password="${password}";
};
`
/** The stages of enabling SASL: off, optional, and required. */
const STAGES = [
  'quorum.auth.enableSasl=true\n',
  'quorum.auth.enableSasl=true\nquorum.auth.learnerRequireSasl=true\n',
  'quorum.auth.enableSasl=true\nquorum.auth.learnerRequireSasl=true\nquorum.auth.serverRequireSasl=true\n',
]
const at = (stage, password = 'right') => ({
  config: `java.security.auth.login.config=/data/jaas.conf\n${STAGES[stage]}`,
  jaas: jaas(password),
})

const allServe = async world => {
  await world.until('all serve', 30_000, async () => {
    const modes = await Promise.all(world.sids.map(sid => world.mode(sid)))
    return modes.sort().join() === 'follower,follower,leader'
  })
  const client = await world.session(await world.leader())
  expect(await client.call(OpCode.create, create('/a'))).toMatchObject({ err: 0 })
}

test.each([
  ['all servers require SASL', [2, 2, 2]],
  ['only some servers have enabled SASL', [0, 1, 1]],
  ['only one server requires SASL', [1, 2, 1]],
])('with SASL between servers, the ensemble serves clients if %s', async (_, stages) => {
  await withEnsemble(allServe, { own: sid => at(stages[sid - 1]) })
})

test('a server with a wrong SASL password cannot join, and the other servers keep serving', async () => {
  await withEnsemble(
    async world => {
      const leader = await world.leader()
      expect(leader).not.toBe(3)
      await world.sleep(5_000)
      expect(await world.mode(3)).toBe('')
      const client = await world.session(leader)
      expect(await client.call(OpCode.create, create('/a'))).toMatchObject({ err: 0 })
    },
    { own: sid => at(2, sid === 3 ? 'wrong' : 'right') },
  )
})

test('a server without SASL cannot join if the others require it', async () => {
  await withEnsemble(
    async world => {
      expect(await world.leader()).not.toBe(3)
      await world.sleep(5_000)
      expect(await world.mode(3)).toBe('')
    },
    { own: sid => (sid === 3 ? { config: '', jaas: '' } : at(2)) },
  )
})

test('garbage or silence on a peer port closes that connection and disturbs no server', async () => {
  await withEnsemble(
    async world => {
      await world.leader()
      const beginnings = ['', 'GET / HTTP/1.1\r\n\r\n', '\u005f$5\u0001', '\0'.repeat(64)]
      const ended = [2888, 3888].flatMap(port =>
        beginnings.map(async text => {
          const network = world.client.network
          const link = await network.connect({ host: 's1', port }, { timeoutMs: 1_000 })
          link.onData = () => {}
          const end = new Promise(resolve => (link.onClose = resolve))
          link.send(Buffer.from(text, 'latin1'))
          return end
        }),
      )
      await Promise.all(ended)
      await allServe(world)
    },
    { own: () => at(2) },
  )
})

test.each([
  ['zkquorum/S1@EXAMPLE.TEST', true],
  ['zkquorum/s9@EXAMPLE.TEST', false],
  ['joe/s1/admin@EXAMPLE.TEST', false],
  [String.raw`joe\/s1@EXAMPLE.TEST`, false],
  ['s1@EXAMPLE.TEST', false],
])('with Kerberos, whether the principal %s may join is %s', async (principal, isServer) => {
  vi.spyOn(LibGssapi, 'load').mockResolvedValue(new PlayedGssapi())
  const peers = {
    accepts: { kind: 'kerberos', keytab: '/k', principal: 'zkquorum/s2@EXAMPLE.TEST' },
    logsInAs: { kind: 'digest', identity: { username: 'zk', password: 'x' } },
  }
  const servers = new Map([[1, { quorumAddress: { host: 's1', port: 2888 } }]])
  const config = {
    auth: { peers, quorumServicePrincipal: 'zkquorum/_HOST' },
    quorum: { verifier: { servers } },
  }
  const auth = await openQuorumAuth({ config })
  expect(auth.mayJoin(principal)).toBe(isServer)
})
