import { randomBytes } from 'node:crypto'
import { createServer, connect, type Server, type Socket } from 'node:net'
import { once } from 'node:events'
import { NodeNetwork } from '@baton/runtime/node'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { Recorder, rejectionCode } from '../../../../../test/support/acceptance/world.ts'

/** Starts a plain Node server, so that the other end is not Baton's code. */
async function plainServer(onSocket: (socket: Socket) => void): Promise<[Server, number]> {
  const server = createServer(socket => {
    socket.on('error', () => {}) // Some tests reset the connection on purpose.
    onSocket(socket)
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const address = server.address()
  return [server, address !== null && typeof address === 'object' ? address.port : 0]
}

const TIMEOUT = { timeoutMs: 60_000 }

test('a connection combines the sends of one event loop turn into one write', async () => {
  const chunks: number[] = []
  let received = (): void => {}
  const all = new Promise<void>(resolve => {
    received = resolve
  })
  const [server, port] = await plainServer(socket => {
    socket.on('data', bytes => {
      chunks.push(bytes.length)
      received()
    })
  })
  const link = await new NodeNetwork().connect({ host: '127.0.0.1', port }, TIMEOUT)
  for (let at = 0; at < 1_000; at++) link.send(new Uint8Array(10))
  await all
  expect(chunks).toEqual([10_000])
  link.destroy()
  server.close()
})

test('data above the size limit for combining sends into one buffer still arrives complete and in order', async () => {
  const parts: Buffer[] = []
  const [server, port] = await plainServer(socket => {
    socket.on('data', bytes => parts.push(bytes))
  })
  const link = new Recorder(await new NodeNetwork().connect({ host: '127.0.0.1', port }, TIMEOUT))
  const sent = Array.from({ length: 9 }, (_, at) => Buffer.alloc(50_000, at))
  for (const part of sent) link.connection.send(part)
  await partsHold(parts, 450_000)
  expect(Buffer.compare(Buffer.concat(parts), Buffer.concat(sent))).toBe(0)
  link.connection.destroy()
  server.close()
})

/** Resolves once the given number of bytes has arrived. */
async function partsHold(parts: readonly Buffer[], bytes: number): Promise<void> {
  while (parts.reduce((sum, part) => sum + part.length, 0) < bytes) {
    await new Promise(resolve => {
      setImmediate(resolve)
    })
  }
}

test('a connection reports a FIN from the peer as "end" and an RST as "reset"', async () => {
  for (const kind of ['end', 'reset'] as const) {
    const [server, port] = await plainServer(socket => {
      socket.on('data', () => {
        if (kind === 'end') socket.end()
        else socket.resetAndDestroy()
      })
    })
    const link = new Recorder(await new NodeNetwork().connect({ host: '127.0.0.1', port }, TIMEOUT))
    link.connection.send(Uint8Array.of(1))
    const cause = await link.closed
    expect(cause.kind).toBe(kind)
    expect(cause.reason ?? '').not.toContain('TLS')
    server.close()
  }
})

test('after close(), the peer receives all queued bytes and no TCP reset, even if the peer keeps sending', async () => {
  const parts: Buffer[] = []
  const errors: Error[] = []
  let ended = (): void => {}
  const closed = new Promise<void>(resolve => {
    ended = resolve
  })
  const [server, port] = await plainServer(socket => {
    socket.write(Buffer.alloc(200_000))
    socket.on('data', bytes => parts.push(bytes))
    socket.on('error', error => errors.push(error))
    socket.on('close', ended)
  })
  const link = await new NodeNetwork().connect({ host: '127.0.0.1', port }, TIMEOUT)
  link.send(Buffer.from('last words'))
  link.close()
  await closed
  expect(errors).toEqual([])
  expect(Buffer.concat(parts).toString()).toBe('last words')
  server.close()
})

/** A server that listens with the smallest backlog and reports its port. The test suspends it. */
const MUTE = `
const server = require('node:net').createServer()
server.listen({ host: '127.0.0.1', port: 0, backlog: 1 }, () => process.send(server.address()))
`

test('an unanswered connection attempt fails with ETIMEDOUT', async () => {
  const mute = execa(process.execPath, ['-e', MUTE], { ipc: true, reject: false })
  const { port } = await mute.getOneMessage()
  mute.kill('SIGSTOP')
  const address = { host: '127.0.0.1', port }
  const network = new NodeNetwork()
  const codes: string[] = []
  // The kernel answers for a stopped program until its backlog is full.
  for (let count = 0; count < 8 && !codes.includes('ETIMEDOUT'); count++) {
    codes.push(await rejectionCode(network.connect(address, { timeoutMs: 200 })))
  }
  expect(codes[0]).toBe('resolved')
  expect(codes.at(-1)).toBe('ETIMEDOUT')
  mute.kill('SIGKILL')
})

test('a plain Node client sees close() as a normal end of stream', async () => {
  const network = new NodeNetwork()
  const listener = await network.listen({ host: '127.0.0.1', port: 0 }, connection => {
    new Recorder(connection)
    connection.send(Buffer.from('bye'))
    connection.close()
  })
  const socket = connect(listener.address.port, '127.0.0.1')
  const parts: Buffer[] = []
  socket.on('data', bytes => parts.push(bytes))
  await once(socket, 'end')
  expect(Buffer.concat(parts).toString()).toBe('bye')
  await listener.close()
})

test('urgent output is written at once, after the bytes that were queued before it', async () => {
  let received = ''
  const [server, port] = await plainServer(socket => {
    socket.on('data', bytes => (received += bytes))
  })
  const link = await new NodeNetwork().connect({ host: '127.0.0.1', port }, TIMEOUT)
  link.send(Buffer.from('first, '))
  expect(link.queuedBytes).toBe(7)
  link.send(Buffer.from('second'), true)
  expect(link.queuedBytes).toBe(0)
  await expect.poll(() => received).toBe('first, second')
  link.destroy()
  server.close()
})

test('a reader that pauses after every read gets all bytes in order, and then the end', async () => {
  const sent = randomBytes(4 * 1024 * 1024)
  const [server, port] = await plainServer(socket => socket.end(sent))
  const link = await new NodeNetwork().connect({ host: '127.0.0.1', port }, TIMEOUT)
  const chunks = []
  let isPaused = false
  const closed = new Promise(resolve => (link.onClose = resolve))
  link.onData = bytes => {
    chunks.push(isPaused ? Buffer.from('delivered during a pause') : bytes)
    isPaused = true
    link.pause()
    setImmediate(() => {
      isPaused = false
      link.resume()
    })
  }
  expect(await closed).toEqual({ kind: 'end' })
  expect(Buffer.concat(chunks).equals(sent)).toBe(true)
  server.close()
})
