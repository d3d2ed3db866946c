import { once } from 'node:events'
import { createConnection } from 'node:net'
import { Duplex } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect, createServer } from 'node:tls'
import { expect, onTestFinished, test } from 'vitest'
import { JUDGE, TRUST_TABLE } from '../../../../security/test/trust-table.ts'
import { NodeNetwork } from '../network/node-network.ts'
import { connectSecurely } from './node-tls.ts'

const HOST = '127.0.0.1'
/** The peer is a plain program of Node, which presents anything and trusts everybody. */
const LAX = { ciphers: 'DEFAULT:@SECLEVEL=0', rejectUnauthorized: false, ca: [] }
const asPeer = ({ key, certificates }) => ({ ...LAX, key, cert: certificates })
const rowOf = title => TRUST_TABLE.find(row => row.title === title)

async function listen(options) {
  const warnings = []
  const logger = { warn: (_fields, text) => warnings.push(text) }
  const tls = { ...JUDGE, clientAuth: 'need', ...options }
  const network = new NodeNetwork({ logger }).secured(() => tls)
  const listener = await network.listen({ host: HOST, port: 0 }, link => {
    link.onClose = () => {}
    link.onData = bytes => {
      link.send(bytes)
      link.close()
    }
  })
  onTestFinished(() => listener.close())
  return { ...listener.address, warnings }
}

/** Sends a word to Baton's listener, which repeats it if it accepts the client. */
async function call({ host, port }, identity, options = {}) {
  const socket = connect({ ...asPeer(identity), host, port, ...options })
  const result = { isAccepted: false }
  socket.on('session', ticket => (result.session = ticket))
  socket.on('secureConnect', () => (result.isResumed = socket.isSessionReused()))
  socket.on('data', () => (result.isAccepted = true)).write('hello')
  await new Promise(resolve => socket.on('error', () => {}).on('close', resolve))
  return result
}

async function acceptsServer(identity, options) {
  const server = createServer(asPeer(identity), socket => socket.on('error', () => {}).end('hello'))
  await once(server.listen(0, HOST), 'listening')
  onTestFinished(() => void server.close())
  const network = new NodeNetwork().secured(() => options)
  const address = { host: HOST, port: server.address().port }
  const link = await network.connect(address, { timeoutMs: 10_000 }).catch(error => {
    expect(error).toMatchObject({ code: 'ETLS' })
  })
  if (link === undefined) return false
  link.onClose = () => {}
  return String(await new Promise(resolve => (link.onData = resolve))) === 'hello'
}

test.each(TRUST_TABLE)('Baton judges as Java does: $title', async row => {
  const { identity, trusted, accepted } = row
  for (const maxVersion of ['TLSv1.2', 'TLSv1.3']) {
    const client = (await call(await listen({ trusted, maxVersion }), identity)).isAccepted
    const server = await acceptsServer(identity, { trusted, maxVersion })
    expect({ client, server }).toEqual({
      client: accepted.includes('client'),
      server: accepted.includes('server'),
    })
  }
})

test.each([
  ['a trusted root in the chain, expired', true],
  ['an expired intermediate of an expired root', false],
])('a resumed session is judged as the first one: %s', async (title, isAccepted) => {
  const { identity, trusted } = rowOf(title)
  // With TLS 1.2, a client gets its ticket even if it is refused afterwards.
  const address = await listen({ trusted, maxVersion: 'TLSv1.2' })
  const { session } = await call(address, identity)
  expect(await call(address, identity, { session })).toMatchObject({ isResumed: true, isAccepted })
})

/** Returns a connection that passes each TLS record through `change`, and sends it on its own. */
function recordByRecord({ host, port }, change = record => record) {
  const tcp = createConnection({ host, port, noDelay: true })
  let rest = Buffer.alloc(0)
  const wire = new Duplex({
    read() {},
    async write(bytes, _encoding, done) {
      rest = Buffer.concat([rest, bytes])
      while (rest.length >= 5 && rest.length >= 5 + rest.readUInt16BE(3)) {
        const end = 5 + rest.readUInt16BE(3)
        tcp.write(change(rest.subarray(0, end)))
        rest = rest.subarray(end)
        await sleep(5)
      }
      done()
    },
  })
  tcp.on('data', bytes => wire.push(bytes)).on('error', () => {})
  tcp.on('close', () => wire.destroy())
  return wire
}

test.each(['TLSv1.2', 'TLSv1.3'])(
  'a client of the second namesake is accepted if its messages arrive one by one (%s)',
  async maxVersion => {
    const { identity, trusted } = rowOf('a certificate of the second namesake, valid')
    const address = await listen({ trusted, maxVersion })
    const { isAccepted } = await call(address, identity, { socket: recordByRecord(address) })
    expect(isAccepted).toBe(true)
  },
)

test('a client with a trusted certificate is refused if it does not prove that it has the key', async () => {
  const CERTIFICATE_VERIFY = 15
  const spoiled = []
  const spoil = record => {
    if (record[5] === CERTIFICATE_VERIFY) spoiled.push(record.fill(1, record.length - 16))
    return record
  }
  const { identity, trusted } = rowOf('a trusted self-signed certificate, expired')
  const address = await listen({ trusted, maxVersion: 'TLSv1.2' })
  const { isAccepted } = await call(address, identity, { socket: recordByRecord(address, spoil) })
  expect(spoiled).not.toEqual([])
  expect(isAccepted).toBe(false)
  await expect.poll(() => address.warnings).toHaveLength(1)
})

test('a trusted certificate must still name the host', async () => {
  const { identity, trusted } = rowOf('a trusted self-signed certificate, expired')
  const { port } = await listen({ ...identity, clientAuth: 'none' })
  const tcp = createConnection(port, HOST)
  const verified = once(connectSecurely(tcp, 'elsewhere.test', { trusted }), 'verified')
  await expect(verified).rejects.toMatchObject({ code: 'ERR_TLS_CERT_ALTNAME_INVALID' })
})

test('both sides explain a refused certificate at once', async () => {
  const { identity, trusted } = rowOf('a foreign authority of the same name')
  const { warnings, ...address } = await listen(identity)
  const options = { ...JUDGE, trusted }
  const connecting = new NodeNetwork()
    .secured(() => options)
    .connect(address, { timeoutMs: 10_000 })
  await expect(connecting).rejects.toThrow('another one of the same name')
  await expect.poll(() => warnings, { timeout: 5_000 }).toHaveLength(1)
  expect(warnings[0]).not.toContain('in time')
})
