import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test, vi } from 'vitest'
import { silentLogger } from '../../logging/logger.ts'
import { authority, own } from '../../../test/node/certificates.ts'
import { nodeHttp, NodeNetwork } from '../index.ts'

const SIZE_BYTES = 100_000_000
const PIECE = new Uint8Array(4 * 1024 * 1024)

test('the HTTP server closes the file that it is sending if the client disconnects', async () => {
  let onRead = (): void => {}
  const isRead = new Promise<void>(resolve => (onRead = resolve))
  let closeCount = 0
  let readOn = (): void => {}
  const mayReadOn = new Promise<void>(resolve => (readOn = resolve))
  const file = {
    path: 'edits',
    read: async () => {
      onRead()
      await mayReadOn
      return PIECE
    },
    close: () => Promise.resolve(void (closeCount += 1)),
  }
  const server = await nodeHttp(silentLogger)({ host: '127.0.0.1', port: 0 }, target => {
    const body = target === '/file' ? { file, sizeBytes: SIZE_BYTES } : new Uint8Array(0)
    return Promise.resolve({ status: 200, headers: {}, body })
  })
  const client = connect(server.address.port, '127.0.0.1')
  client.write('GET /file HTTP/1.1\r\nHost: x\r\n\r\n')
  await isRead
  client.destroy()
  await once(client, 'close')
  // After serving other requests, the server has noticed the disconnect.
  for (let times = 0; times < 3; times += 1) await ask(server.address.port)
  readOn()
  await expect.poll(() => closeCount, { timeout: 60_000 }).toBe(1)
  await server.close()
})

test.each([
  [65, 200],
  [80, 431],
])('a request with a Kerberos token of %i KiB gets the status %i', async (sizeKib, status) => {
  const server = await nodeHttp(silentLogger)({ host: '127.0.0.1', port: 0 }, () =>
    Promise.resolve({ status: 200, headers: {}, body: new Uint8Array(0) }),
  )
  const headers = { Authorization: `Negotiate ${randomBytes(sizeKib * 1024).toString('base64')}` }
  const response = await fetch(`http://127.0.0.1:${server.address.port}/`, { headers })
  expect(response.status).toBe(status)
  await server.close()
})

test('a file arrives intact although the buffers for its pieces are used again', async () => {
  const content = randomBytes(20_000_000)
  const file = {
    path: 'edits',
    read: async (at: number, length: number, into: Uint8Array) =>
      into.subarray(0, content.copy(into, 0, at, at + length)),
    close: () => Promise.resolve(),
  }
  const server = await nodeHttp(silentLogger)({ host: '127.0.0.1', port: 0 }, () =>
    Promise.resolve({ status: 200, headers: {}, body: { file, sizeBytes: content.length } }),
  )
  const response = await fetch(`http://127.0.0.1:${server.address.port}/`)
  expect(content.equals(Buffer.from(await response.arrayBuffer()))).toBe(true)
  await server.close()
})

test('without a request timeout, a handler may take longer than the idle timeout', async () => {
  const answer = async () => {
    await sleep(900)
    return { status: 200, headers: {}, body: new TextEncoder().encode('done') }
  }
  const start = nodeHttp(silentLogger, undefined, { idleTimeoutMs: 400, requestTimeoutMs: 0 })
  const server = await start({ host: '127.0.0.1', port: 0 }, answer)
  const response = await fetch(`http://127.0.0.1:${server.address.port}/`)
  expect(await response.text()).toBe('done')
  await server.close()
})

test('an upload that stalls is closed after the idle timeout, and its handler gets an error', async () => {
  let onFailure
  const failure = new Promise(resolve => (onFailure = resolve))
  const start = nodeHttp(silentLogger, undefined, { idleTimeoutMs: 50, requestTimeoutMs: 0 })
  const answer = vi.fn(async (_, { body }) => {
    await buffer(body).catch(onFailure)
    return { status: 500, headers: {}, body: new Uint8Array(0) }
  })
  const server = await start({ host: '127.0.0.1', port: 0 }, answer, ['POST'])
  // On a busy machine, the timeout may close a connection before its request is read.
  while (!answer.mock.calls.length) {
    const client = connect(server.address.port, '127.0.0.1').resume()
    client.write('POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\nstart')
    await new Promise(resolve => client.on('error', resolve).on('close', resolve))
  }
  expect(await failure).toMatchObject({ code: 'ECONNRESET' })
  await server.close()
})

test('if the handler rejects a request without reading its body, the client can still finish the upload and receives the response', async () => {
  const answer = async (_, { body }) => {
    for await (const piece of body) if (piece.length > 0) break
    return { status: 400, headers: {}, body: new Uint8Array(0) }
  }
  const server = await nodeHttp(silentLogger)({ host: '127.0.0.1', port: 0 }, answer, ['POST'])
  const client = connect(server.address.port, '127.0.0.1')
  client.write(`POST / HTTP/1.1\r\nHost: x\r\nContent-Length: ${8 * PIECE.length}\r\n\r\n`)
  for (let count = 0; count < 8; count++) if (!client.write(PIECE)) await once(client, 'drain')
  expect(String(await once(client, 'data'))).toMatch(/^HTTP\/1.1 400/)
  client.destroy()
  await server.close()
})

async function ask(port: number): Promise<void> {
  await (await fetch(`http://127.0.0.1:${port}/`)).arrayBuffer()
}

test('the HTTP server serves HTTPS if keys are given, and closes its connections on shutdown', async () => {
  const start = nodeHttp(silentLogger, () => own)
  const answer = () => Promise.resolve({ status: 200, headers: {}, body: Buffer.from('hello') })
  const server = await start({ host: '127.0.0.1', port: 0 }, answer)
  const network = new NodeNetwork().secured(() => ({ trusted: [authority] }))
  const link = await network.connect(server.address, { timeoutMs: 10_000 })
  const heard = new Promise(resolve => (link.onData = resolve))
  const isClosed = new Promise(resolve => (link.onClose = resolve))
  link.send(Buffer.from('GET / HTTP/1.1\r\nHost: x\r\n\r\n'))
  expect(String(await heard)).toMatch(/^HTTP\/1\.1 200 OK/)
  await Promise.all([server.close(), isClosed])
})
