import { expect, test, vi } from 'vitest'
import { CLIENT_SIDE, LARGE_TOKEN_BYTES, SaslConnection, SERVER_SIDE } from './sasl-connection.ts'

const LARGE = new Uint8Array(LARGE_TOKEN_BYTES).fill(1)
const SMALL = Uint8Array.of(2, 2)

/** A connection on a recording link. Each call on the other thread lasts until `finishThread`. */
function open(side = CLIENT_SIDE) {
  const sent: Uint8Array[] = []
  const events: string[] = []
  const link = {
    queuedBytes: 0,
    hasRoom: true,
    isPaused: false,
    send: bytes => sent.push(bytes) > 0 && link.hasRoom,
    pause: () => (link.isPaused = true),
    resume: () => (link.isPaused = false),
    close: vi.fn(),
    destroy: vi.fn(),
  }
  let finish: (() => void) | undefined
  const alone = result => {
    expect(finish, 'the context is in use on the other thread').toBeUndefined()
    return result
  }
  const onThread = async work => {
    await new Promise<void>(resolve => (finish = alone(resolve)))
    finish = undefined
    return work()
  }
  const context = {
    wrap: alone,
    unwrap: bytes => alone({ bytes, encrypted: true }),
    wrapOnThread: bytes => onThread(() => context.wrap(bytes)),
    unwrapOnThread: token => onThread(() => context.unwrap(token)),
    release: () => events.push('release'),
  }
  const connection = new SaslConnection(link, context, {
    side,
    encrypted: true,
    frameBytesMax: 1e6,
  })
  connection.onData = bytes => events.push(`data ${bytes.length}`)
  connection.onDrain = () => events.push('drain')
  connection.onClose = ({ kind }) => events.push(kind)
  const finishThread = async () => {
    finish()
    await new Promise(resolve => setImmediate(resolve))
  }
  return { connection, link, context, sent, events, finishThread }
}

/** Returns a server that has received these messages in one piece. */
function receive(...messages: Uint8Array[]) {
  const server = open(SERVER_SIDE)
  const parts = messages.flatMap(bytes => [CLIENT_SIDE.encodeHead(bytes.length), bytes])
  server.link.onData(Buffer.concat(parts))
  return server
}

test('later sends and a close wait for a large message, and the peer gets all in order', async () => {
  const server = open(SERVER_SIDE)
  expect([LARGE, SMALL].map(bytes => server.connection.send(bytes))).toEqual([false, false])
  expect(server.connection.queuedBytes).toBe(LARGE.length + SMALL.length)
  server.connection.close('done')
  expect([server.sent, server.link.close.mock.calls]).toEqual([[], []])
  await server.finishThread()
  expect(server.link.close).toHaveBeenCalledWith('done')
  const client = open()
  client.link.onData(Buffer.concat(server.sent))
  await client.finishThread()
  expect(client.events).toEqual([`data ${LARGE.length}`, 'data 2'])
})

test.each([true, false])('onDrain needs both the thread and the link (room: %s)', async hasRoom => {
  const { connection, link, events, finishThread } = open()
  link.hasRoom = hasRoom
  connection.send(LARGE)
  link.onDrain()
  expect(events).toEqual([])
  await finishThread()
  expect(events).toEqual(hasRoom ? ['drain'] : [])
  link.onDrain()
  expect(events).toEqual(['drain'])
})

test('reading pauses during a large token, and stays paused if the user has paused it', async () => {
  const { connection, link, finishThread } = receive(LARGE, LARGE)
  connection.resume()
  await finishThread()
  expect(link.isPaused).toBe(true)
  connection.pause()
  await finishThread()
  expect(link.isPaused).toBe(true)
  connection.resume()
  expect(link.isPaused).toBe(false)
})

test('a send waits while a received token uses the context', async () => {
  const { connection, link, sent, finishThread } = receive(LARGE)
  connection.send(SMALL)
  expect(sent).toEqual([])
  await finishThread()
  expect([sent.at(-1), link.isPaused]).toEqual([SMALL, false])
})

test('the data that the peer sent before it closed the link arrives before onClose', async () => {
  const { link, events, finishThread } = receive(LARGE, SMALL)
  link.onClose({ kind: 'end' })
  await finishThread()
  expect(events).toEqual([`data ${LARGE.length}`, 'data 2', 'release', 'end'])
})

test('destroy does not wait for the thread, and nothing arrives afterwards', async () => {
  const { connection, link, events, finishThread } = receive(LARGE, SMALL)
  connection.destroy()
  link.onClose({ kind: 'local' })
  expect(events).toEqual(['release', 'local'])
  await finishThread()
  expect(events).toEqual(['release', 'local'])
})

test.each([
  ['Client did not encrypt', bytes => ({ bytes, encrypted: false })],
  ['the signature is wrong', () => Promise.reject(new Error('the signature is wrong'))],
])('a large token ends the connection with "%s"', async (reason, unwrap) => {
  const { link, context, events, finishThread } = receive(LARGE, SMALL)
  context.unwrap = unwrap
  await finishThread()
  expect([link.destroy.mock.calls, events]).toEqual([[[reason]], []])
})
