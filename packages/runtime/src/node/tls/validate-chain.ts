/**
 * Lets OpenSSL validate a certificate chain without a connection.
 *
 * Node validates chains only within a handshake. So this file plays the beginning of a TLS 1.2
 * handshake to a socket in memory: a greeting, and then the chain, which that version sends in the
 * clear (RFC 5246, section 7.4). OpenSSL validates the chain as soon as it has read it, and the
 * handshake is then abandoned. The result does not say that anybody has the certificate's key.
 */
import type { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { connect, type SecureContext } from 'node:tls'
import { chainErrorOf, serveTls } from './tls-internals.ts'

/** The side of a connection that presents a chain. A certificate may be meant for only one side. */
export type Presenter = 'client' | 'server'

const TLS_1_2 = Buffer.from([3, 3])
const HANDSHAKE_RECORD = Buffer.from([22])
const RECORD_BYTES_MAX = 16_384
const SERVER_HELLO = 2
const CERTIFICATE = 11
const ECDHE_RSA_AES_128_GCM = Buffer.from([0xc0, 0x2f])
const ECDHE_ECDSA_AES_128_GCM = Buffer.from([0xc0, 0x2b])
/** The empty extension `renegotiation_info`, without which OpenSSL refuses a server. */
const RENEGOTIATION_INFO = Buffer.from([0xff, 0x01, 0, 1, 0])

/**
 * Returns the error that OpenSSL finds in `chain`, or undefined if it is valid. `secureContext` has the
 * trusted certificates, and must allow TLS 1.2. For a client's chain, it also needs a key.
 */
export async function validateChain(
  chain: readonly X509Certificate[],
  presenter: Presenter,
  secureContext: SecureContext,
): Promise<Error | undefined> {
  const greeting = presenter === 'client' ? await clientHello() : serverHello(chain)
  const wire = memoryWire()
  const socket =
    presenter === 'client'
      ? serveTls(wire, secureContext, true)
      : connect({ socket: wire, secureContext })
  let failure: Error | undefined
  socket.on('error', error => (failure = error))
  await nextTurn()
  const list = withLength(3, Buffer.concat(chain.map(({ raw }) => withLength(3, raw))))
  wire.push(Buffer.concat([greeting, handshakeRecords(CERTIFICATE, list)]))
  await nextTurn()
  const error = socket.destroyed
    ? (failure ?? new Error('its certificates are malformed'))
    : chainErrorOf(socket)
  socket.destroy()
  return error
}

/** Returns a stream that emits the event `sent` for the bytes that are written to it. */
function memoryWire(): Socket {
  const wire = new Duplex({
    read: () => {},
    write: (bytes: Buffer, _encoding, done) => {
      wire.emit('sent', bytes)
      done()
    },
  })
  return wire as Socket
}

async function clientHello(): Promise<Buffer> {
  const wire = memoryWire()
  const sent = once(wire, 'sent')
  const socket = connect({ socket: wire, ca: [], maxVersion: 'TLSv1.2' })
  socket.on('error', error => wire.emit('error', error))
  const [hello] = (await sent) as [Buffer]
  socket.destroy()
  return hello
}

function serverHello([own]: readonly X509Certificate[]): Buffer {
  const isRsa = own?.publicKey.asymmetricKeyType?.startsWith('rsa') === true
  const suite = isRsa ? ECDHE_RSA_AES_128_GCM : ECDHE_ECDSA_AES_128_GCM
  const [random, noSession, noCompression] = [Buffer.alloc(32), Buffer.alloc(1), Buffer.alloc(1)]
  const extensions = withLength(2, RENEGOTIATION_INFO)
  const body = Buffer.concat([TLS_1_2, random, noSession, suite, noCompression, extensions])
  return handshakeRecords(SERVER_HELLO, body)
}

function handshakeRecords(type: number, body: Buffer): Buffer {
  const message = Buffer.concat([Buffer.from([type]), withLength(3, body)])
  const parts: Buffer[] = []
  for (let at = 0; at < message.length; at += RECORD_BYTES_MAX)
    parts.push(
      HANDSHAKE_RECORD,
      TLS_1_2,
      withLength(2, message.subarray(at, at + RECORD_BYTES_MAX)),
    )
  return Buffer.concat(parts)
}

function withLength(lengthBytes: number, content: Buffer): Buffer {
  const length = Buffer.alloc(lengthBytes)
  length.writeUIntBE(content.length, 0, lengthBytes)
  return Buffer.concat([length, content])
}
