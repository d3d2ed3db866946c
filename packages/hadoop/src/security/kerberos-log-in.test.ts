import { NetworkError } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { describe, expect, test } from 'vitest'
import { Configuration } from '../conf/index.ts'
import { encodeFrame } from '../ipc/delimited.ts'
import { IpcClient } from '../ipc/ipc-client.ts'
import { HAServiceProtocol, QJournalProtocol, ZKFCProtocol } from '../protocol/index.ts'
import { FakeLink, fromHex, ManualClock, settled, toHex } from '../../test/ipc/fake-link.ts'
import { PlayedGssapi, TOKENS } from '../../../security/test/played-gssapi.ts'
import { GssError } from '@baton/security'
import { kerberosLogIn } from './kerberos-log-in.ts'

const PRINCIPALS = {
  'dfs.namenode.kerberos.principal': 'nn/_HOST@EXAMPLE.TEST',
  'dfs.journalnode.kerberos.principal': 'jn/_HOST@EXAMPLE.TEST',
}

interface Setup {
  readonly conf?: Readonly<Record<string, string>>
  readonly protocol?: string
  readonly gssapi?: PlayedGssapi
  readonly callerContext?: string
  readonly requestLimitMs?: number
  readonly isForCommand?: boolean
  /** The host name by which the client addresses the server. */
  readonly host?: string
}

function logIn({
  conf = {},
  gssapi = new PlayedGssapi(),
  host,
  isForCommand,
  ...setup
}: Setup = {}) {
  const link = new FakeLink()
  if (host !== undefined) Object.assign(link, { remote: { host, port: 8020 } })
  const clock = new ManualClock()
  const network = {
    resolve: async () => ['127.0.0.1'],
    reverse: async () => 'LocalHost',
    listen: () => Promise.reject(new Error('a client does not listen')),
    connect: () => Promise.reject(new Error('it is connected')),
  }
  const over = new AbortController()
  const begin = kerberosLogIn({
    runtime: { clock, network },
    conf: Configuration.fromEntries(Object.entries({ ...PRINCIPALS, ...conf })),
    gssapi,
    credential: 'ticketCache',
    isForCommand,
  })
  const result = begin(link, {
    protocol: HAServiceProtocol.name,
    callerContext: undefined,
    frameBytesMax: 1_000_000,
    signal: over.signal,
    ...setup,
  })
  const failure = result.then(
    () => 'logged in',
    (error: Error) => error.message,
  )
  /** Delivers `bytes` to the client and returns its reply in hex. */
  const say = async (bytes: Uint8Array): Promise<string> => {
    link.sent.length = 0
    link.onData(bytes)
    await settled()
    return link.sentHex
  }
  return { link, clock, gssapi, over, result, failure, say }
}

const frame = (hex: string): Uint8Array => framed(fromHex(hex))
function framed(body: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(body.length + 4)
  new DataView(bytes.buffer).setInt32(0, body.length)
  bytes.set(body, 4)
  return bytes
}

/** Frames recorded from a NameNode and a controller of Hadoop 3.4.3. */
const ANSWER = '0e08dfffffff0f100018093a004001'
const CONTROLLER = `${ANSWER}25100122210a084b45524245524f5312064753534150491a026e6e22096c6f63616c686f7374`
const SUCCESS = `${ANSWER}021000`

function challenge(given: Uint8Array): Uint8Array {
  const message = new Uint8Array([0x10, 0x03, 0x1a, given.length, ...given])
  return encodeFrame(fromHex(ANSWER.slice(2, -2) + '01'), message)
}
/** The server's offer of security layers and maximum message size, in the fake context's format. */
const offer = (mask: number): Uint8Array => challenge(new Uint8Array([0x73, mask, 1, 0, 0]))

describe('the recorded login of haadmin at a controller', () => {
  test("during a Kerberos login, the client sends the same bytes as were recorded from Hadoop's haadmin", async () => {
    const { link, result, say, gssapi } = logIn({ callerContext: 'CLI' })
    expect(link.sentHex).toBe(
      '687270630900df' + '00000015' + '11080210001841220028013a050a03434c49021001',
    )
    const initiate = await say(frame(CONTROLLER))
    expect(gssapi.asked).toEqual(['nn/localhost@EXAMPLE.TEST'])
    const auth = '0a084b45524245524f5312064753534150491a026e6e22096c6f63616c686f7374'
    expect(initiate).toBe(
      '0000032b' +
        '11080210001841220028013a050a03434c49970610021aef05' +
        `${toHex(TOKENS.first)}2221${auth}`,
    )
    expect(await say(challenge(TOKENS.answer))).toBe(
      '00000017' + '11080210001841220028013a050a03434c490410041a00',
    )
    expect(await say(offer(0x01))).toContain('10041a057301000000')
    await say(frame(SUCCESS))
    expect(await result).toMatchObject({ link, user: 'nn/localhost@EXAMPLE.TEST' })
    expect(gssapi.contexts[0]?.isReleased).toBe(true)
  })
})

/** Runs a login up to the point at which the client waits for SUCCESS. */
async function upToLayers(mask: number, setup: Setup = {}) {
  const run = logIn(setup)
  await run.say(frame(CONTROLLER))
  await run.say(challenge(TOKENS.answer))
  return { ...run, chosen: await run.say(offer(mask)) }
}

describe('signing and encryption of RPC (hadoop.rpc.protection)', () => {
  test.each([
    ['privacy', 0x04, '04'],
    ['integrity', 0x02, '02'],
    [' Privacy , integrity', 0x06, '04'],
    ['integrity,privacy', 0x06, '02'],
    ['privacy,authentication', 0x03, '01'],
  ])(
    'the client picks the first protection in %j that the server offers (bit mask of the offer: %i)',
    async (wanted, mask, layer) => {
      const { chosen } = await upToLayers(mask, { conf: { 'hadoop.rpc.protection': wanted } })
      expect(chosen).toContain(`1a0573${layer}`)
    },
  )

  test('the login fails if client and server have no protection level in common', async () => {
    const { failure, link } = await upToLayers(0x01, {
      conf: { 'hadoop.rpc.protection': 'privacy' },
    })
    expect(await failure).toMatch(
      /^javax\.security\.sasl\.SaslException: No common protection layer between client and server/,
    )
    expect(link.closed).toBeDefined()
  })

  test('with the protection level privacy, frames are encrypted in both directions and unencrypted data is rejected', async () => {
    const run = await upToLayers(0x04, { conf: { 'hadoop.rpc.protection': 'privacy' } })
    await run.say(frame(SUCCESS))
    const { link } = await run.result
    const heard: string[] = []
    link.onData = bytes => void heard.push(toHex(bytes))
    let ended = ''
    link.onClose = cause => void (ended = cause.reason ?? '')
    run.link.sent.length = 0
    link.send(fromHex('0a0b'))
    expect(run.link.sentHex).toBe(`00000013${'0a08021000184122002801'}07${'10051a03650a0b'}`)
    // A NameNode sends this short header.
    const wrapped = (hex: string): Uint8Array => frame(`0808dfffffff0f1000${hex}`)
    run.link.onData(new Uint8Array([...wrapped('0710051a0365aabb'), ...wrapped('0610051a0265cc')]))
    expect(heard).toEqual(['aabb', 'cc'])
    run.link.onData(wrapped('0610051a0273dd'))
    expect(ended).toBe('Server did not encrypt')
    expect([heard.length, run.gssapi.contexts[0]?.isReleased]).toEqual([2, true])
  })

  test('after negotiating protection, the client closes the connection if a response is neither signed nor encrypted', async () => {
    const run = await upToLayers(0x02, { conf: { 'hadoop.rpc.protection': 'integrity' } })
    await run.say(frame(SUCCESS))
    const { link } = await run.result
    link.onData = () => expect.unreachable('nothing of it is taken')
    run.link.onData(frame('1a0800100018093a105db5bc5b173c406695f0da4dee3a73da40000408011001'))
    expect(run.link.closed?.reason).toBe('Server sent non-wrapped response')
  })
})

describe('checking the server principal', () => {
  const JOURNAL = { protocol: QJournalProtocol.name }
  const ANY = 'hadoop.security.service.user.name.key.pattern'
  test.each<[string, Setup, RegExp | string]>([
    [
      "replaces _HOST with the server's host name",
      { protocol: ZKFCProtocol.name },
      'nn/localhost@EXAMPLE.TEST',
    ],
    [
      'replaces _HOST with the canonical name if the server is addressed by an alias',
      { host: 'nn-alias' },
      'nn/localhost@EXAMPLE.TEST',
    ],
    [
      'rejects a server with a different principal',
      { conf: { 'dfs.namenode.kerberos.principal': 'xx/_HOST@EXAMPLE.TEST' } },
      /IllegalArgumentException: Server has invalid Kerberos principal: nn\/localhost@EXAMPLE\.TEST, expecting: xx\/localhost@EXAMPLE\.TEST/,
    ],
    [
      'fails if no principal is configured',
      { conf: { 'dfs.namenode.kerberos.principal': '' } },
      /Failed to specify server's Kerberos principal name: dfs\.namenode\.kerberos\.principal/,
    ],
    [
      'fails if the configured principal has no host part',
      { conf: { 'dfs.namenode.kerberos.principal': 'hdfs@EXAMPLE.TEST' } },
      /does NOT have the expected hostname part: hdfs@EXAMPLE\.TEST/,
    ],
    ['rejects a NameNode where a JournalNode is expected', JOURNAL, /expecting: jn\/localhost/],
    [
      'accepts a principal that matches the pattern',
      { conf: { [ANY]: '{jn,n?}/*@EXAMPLE.[T]EST' } },
      'nn/localhost@EXAMPLE.TEST',
    ],
    [
      'rejects a principal that does not match the pattern',
      { conf: { [ANY]: 'nn/*.org' } },
      /doesn't match the pattern: nn/,
    ],
  ])('the client %s', async (_name, setup, expected) => {
    const { gssapi, say, failure } = logIn(setup)
    await say(frame(CONTROLLER))
    if (typeof expected === 'string') return expect(gssapi.asked).toEqual([expected])
    expect(await failure).toMatch(expected)
    expect(gssapi.asked).toEqual([])
  })
})

describe('failed Kerberos logins', () => {
  test("if the server rejects the login, the client reports the server's error text", async () => {
    const { say, failure } = logIn()
    await say(frame(`1008dfffffff0f1002180922014e2a0142300f`))
    expect(await failure).toBe('B')
  })

  test('the error for a rejected ticket names the server and suggests what to check', async () => {
    const { say, failure } = logIn()
    await say(
      frame('2408dfffffff0f1002180922014e2a' + '1347535320696e697469617465206661696c6564300f'),
    )
    expect(await failure).toMatch(/^GSS initiate failed: \S+:\d+ rejected the ticket.*log.*clocks/)
  })

  test.each([
    ['that uses simple authentication', SUCCESS, /Server asks us to fall back to SIMPLE auth/],
    [
      'that offers only token authentication',
      `${ANSWER}17100122130a05544f4b454e120a4449474553542d4d4435`,
      /Client cannot authenticate via:\[TOKEN\]/,
    ],
    [
      'that sends an unsolicited challenge',
      `${ANSWER}0410031a00`,
      /Server sent unsolicited challenge/,
    ],
  ])('the client cannot log in to a server %s', async (_name, hex, expected) => {
    const { say, failure } = logIn()
    await say(frame(hex))
    expect(await failure).toMatch(expected)
  })

  test("the client rejects the server's SUCCESS if the Kerberos handshake has not completed", async () => {
    const { say, failure } = logIn()
    await say(frame(CONTROLLER))
    await say(frame(SUCCESS))
    expect(await failure).toMatch(/Client is out of sync with server/)
  })

  test.each([
    [
      new GssError('Ticket expired', true),
      /AccessControlException: Client cannot authenticate via:\[KERBEROS\].*Ticket expired.*kinit/,
    ],
    [
      new GssError('Cannot contact any KDC', false),
      /SaslException: GSS initiate failed: Cannot contact any KDC \(while requesting .* nn\/localhost@EXAMPLE\.TEST/,
    ],
  ])('the login error explains why no ticket could be obtained: %s', async (error, expected) => {
    const gssapi = new PlayedGssapi()
    gssapi.firstStep = () => Promise.reject(error)
    const { say, failure } = logIn({ gssapi })
    await say(frame(CONTROLLER))
    expect(await failure).toMatch(expected)
    expect(gssapi.contexts[0]?.isReleased).toBe(true)
  })

  test.each([true, false])(
    'a login error says whether the KDC was silent: %s',
    async isKdcSilent => {
      const gssapi = new PlayedGssapi()
      gssapi.firstStep = () => Promise.reject(new GssError('any words', false, isKdcSilent))
      const { say, result } = logIn({ gssapi })
      await say(frame(CONTROLLER))
      await expect(result).rejects.toMatchObject({ code: 'login', isKdcSilent })
    },
  )

  test('the error for a login timeout says whether it was the KDC or the server that did not respond', async () => {
    const silent = logIn()
    silent.clock.advance(20_000)
    expect(await silent.failure).toMatch(/no answer from the server within 20000 ms/)
    const gssapi = new PlayedGssapi()
    gssapi.firstStep = () => new Promise(() => {})
    const { clock, say, result, failure } = logIn({ gssapi })
    await say(frame(CONTROLLER))
    clock.advance(20_000)
    expect(await failure).toMatch(/no answer from the KDC/)
    await expect(result).rejects.toMatchObject({ isKdcSilent: true })
  })

  test.each([
    [true, /no answer from the KDC .* within 500 ms/],
    [false, /within 20000 ms/],
  ])(
    "the request's limit ends a login only if it waits for a KDC: %s",
    async (waitsForKdc, text) => {
      const gssapi = new PlayedGssapi()
      gssapi.firstStep = () => new Promise(() => {})
      const { clock, say, failure } = logIn({ gssapi, requestLimitMs: 500 })
      await say(frame(CONTROLLER))
      gssapi.contexts[0].waitsForKdc = waitsForKdc
      clock.advance(500)
      await settled()
      clock.advance(20_000)
      expect(await failure).toMatch(text)
    },
  )

  test('a command waits for each answer of the server as long as its request would, and a daemon waits longer', async () => {
    const command = logIn({ requestLimitMs: 2_000, isForCommand: true })
    command.clock.advance(1_999)
    await command.say(frame(CONTROLLER))
    command.clock.advance(1_999)
    expect(command.link.closed).toBeUndefined()
    command.clock.advance(1)
    await expect(command.result).rejects.toMatchObject({ code: 'timeout' })
    expect(await command.failure).toMatch(/no answer from the server within 2000 ms/)

    const daemon = logIn({ requestLimitMs: 2_000 })
    daemon.clock.advance(19_999)
    expect(daemon.link.closed).toBeUndefined()
    daemon.clock.advance(1)
    await expect(daemon.result).rejects.toMatchObject({ code: 'connectTimeout' })
  })

  test('a command does not blame the server for the time that its own token takes', async () => {
    const gssapi = new PlayedGssapi()
    gssapi.firstStep = () => new Promise(() => {})
    const { clock, say, link } = logIn({ gssapi, requestLimitMs: 500, isForCommand: true })
    await say(frame(CONTROLLER))
    clock.advance(5_000)
    await settled()
    expect(link.closed).toBeUndefined()
  })

  test('the login fails if it is aborted or the connection closes', async () => {
    const { over, failure, link } = logIn()
    over.abort()
    expect(await failure).toMatch(/aborted/)
    expect(link.closed).toBeDefined()
    const other = logIn()
    other.link.end({ kind: 'end' })
    expect(await other.failure).toMatch(/ended during the login/)
  })
})

test.each([
  ['nn/own.test@R', {}, '10.0.0.2'],
  ['nn/own.test@R', { 'ipc.client.bind.wildcard.addr': 'true' }, undefined],
  ['nn/other.test@R', {}, undefined],
  ['nn/localhost@R', {}, undefined],
  ['joe/admin@R', {}, undefined],
  ['joe@R', {}, undefined],
])(
  'a client that logs in as %s with %j connects from the address %s',
  async (principal, entries, expected) => {
    const hosts = { 'own.test': '10.0.0.2', 'other.test': '10.0.0.3', localhost: '127.0.0.1' }
    const fail = code => Promise.reject(new NetworkError(code, { host: 'jn', port: 1 }, code))
    const sources = []
    const network = {
      resolve: async host => (host in hosts ? [hosts[host]] : fail('ENOTFOUND')),
      isOwnAddress: ip => ip !== '10.0.0.3',
      connect: (_address, { localAddress }) => sources.push(localAddress) && fail('ECONNREFUSED'),
    }
    const runtime = { ...createNodeRuntime(), network }
    const conf = Configuration.fromEntries(Object.entries(entries))
    const gssapi = Object.assign(new PlayedGssapi(), { userPrincipal: async () => principal })
    for (const credential of ['ticketCache', { keytab: 'keytab', principal }]) {
      const logIn = kerberosLogIn({ runtime, conf, gssapi, credential })
      const client = new IpcClient(runtime, { user: '', logIn })
      const opened = client.open({ host: 'jn', port: 1 }, 'protocol', { connectTimeoutMs: 1_000 })
      await expect(opened).rejects.toMatchObject({ code: 'refused' })
    }
    expect(sources).toEqual([expected, expected])
  },
)
