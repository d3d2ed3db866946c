import { silentLogger } from '@baton/runtime'
import type { Network } from '@baton/runtime'
import { expect, test } from 'vitest'
import { Configuration } from '../conf/index.ts'
import { implement, IpcClient } from '../ipc/index.ts'
import type { CallContext } from '../ipc/index.ts'
import { ZKFCProtocol } from '../protocol/index.ts'
import { FakeLink, fromHex, ManualClock, settled } from '../../test/ipc/fake-link.ts'
import { serve } from '../../test/ipc/serve-link.ts'
import { PlayedGssapi } from '../../../security/test/played-gssapi.ts'
import { kerberosLogIn } from './kerberos-log-in.ts'
import { kerberosServerLogIn } from './kerberos-server-log-in.ts'

const conf = (protection: string): Configuration =>
  Configuration.fromEntries([
    ['dfs.namenode.kerberos.principal', 'nn/_HOST@EXAMPLE.TEST'],
    ['hadoop.rpc.protection', protection],
    ['hadoop.security.auth_to_local', 'RULE:[2:$1](nn)s/.*/hdfs/'],
  ])

async function kerberized(protection = 'privacy,integrity,authentication') {
  const gssapi = new PlayedGssapi()
  const identity = { keytab: '/nn.keytab', principal: 'nn/localhost@EXAMPLE.TEST' }
  const options = { conf: conf(protection), gssapi, identity, logger: silentLogger }
  const world = await serve({ logIn: kerberosServerLogIn(options) })
  const callers: CallContext[] = []
  world.server.register(ZKFCProtocol.name, {
    gracefulFailover: implement(ZKFCProtocol.gracefulFailover, (_request, context) => {
      callers.push(context)
      return {}
    }),
  })
  return { ...world, gssapi, callers }
}

/** Connects two fake links, so that each receives asynchronously what the other sends. */
function join(one: FakeLink, other: FakeLink): void {
  for (const [from, to] of [
    [one, other],
    [other, one],
  ] as const) {
    from.send = bytes => {
      from.sent.push(bytes)
      void Promise.resolve().then(() => to.onData(bytes))
      return true
    }
  }
}

test.each(['authentication', 'integrity', 'privacy'])(
  'the server identifies a Baton client by its short name with the protection %s',
  async protection => {
    const { link, callers, gssapi } = await kerberized()
    const near = new FakeLink()
    join(near, link())
    const clock = new ManualClock()
    const network: Network = {
      listen: () => Promise.reject(new Error('a client does not listen')),
      connect: async () => near,
      resolve: async () => ['127.0.0.1'],
      reverse: async () => 'localhost',
    }
    const runtime = { clock, network }
    const random = { int: () => 0, bytes: (count: number) => new Uint8Array(count) }
    const client = new IpcClient(
      { ...runtime, random, logger: silentLogger },
      {
        user: 'somebody',
        logIn: kerberosLogIn({
          ...{ runtime, gssapi, conf: conf(protection) },
          credential: 'ticketCache',
        }),
      },
    )
    const address = { host: 'nn1', port: 8019 }
    await client.call(address, ZKFCProtocol.gracefulFailover, {}, { rpcTimeoutMs: 0 })
    const principal = 'nn/localhost@EXAMPLE.TEST'
    expect(callers).toMatchObject([{ user: 'hdfs', principal }])
    client.close()
    near.end({ kind: 'local' })
    expect(gssapi.contexts[0]?.isReleased).toBe(true)
  },
)

const HEADER = '687270630900df'
const NEGOTIATE = '0000000e0a08021000184122002801021001'
const CONTEXT =
  '0000004c1a0802100018052210c1106fcf26f648e4c8759712e5b9246f28013012060a04686466731a266f72672e' +
  '6170616368652e6861646f6f702e68612e48415365727669636550726f746f636f6c'

test.each([
  [
    'simple authentication',
    `68727063090000${CONTEXT}`,
    /AccessControlException.*SIMPLE authentication is not enabled\. {2}Available:\[KERBEROS\]/,
  ],
  [
    'a connection context that arrives before the login is complete',
    `${HEADER}${NEGOTIATE}${CONTEXT}`,
    /RpcServerException.*Connection header sent during SASL negotiation/,
  ],
  [
    'a connection context that arrives instead of a login',
    `${HEADER}${CONTEXT}`,
    /sent during SASL negotiation/,
  ],
  [
    'a second SASL negotiation',
    `${HEADER}${NEGOTIATE}${NEGOTIATE}`,
    /AccessControlException.*Client already attempted negotiation/,
  ],
  [
    'an invalid ticket',
    `${HEADER}000000340a080210001841220028012810021a01002221` +
      '0a084b45524245524f5312064753534150491a026e6e22096c6f63616c686f7374',
    /javax\.security\.sasl\.SaslException.*GSS initiate failed/,
  ],
])('the server rejects %s and closes the connection', async (_name, hex, expected) => {
  const { link, callers } = await kerberized()
  const near = link()
  near.onData(fromHex(hex))
  await settled()
  expect(Buffer.concat(near.sent).toString('latin1')).toMatch(expected)
  expect(near.closed).toBeDefined()
  expect(callers).toEqual([])
})

test('the server rejects a frame larger than 128 KiB from a client that has not logged in yet', async () => {
  const { link } = await kerberized()
  const near = link()
  near.onData(fromHex(`${HEADER}00020001`))
  expect(near.closed).toMatchObject({ reason: expect.stringMatching(/larger than the limit/) })
})
