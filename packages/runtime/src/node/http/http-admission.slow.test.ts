import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:net'
import { buffer, text } from 'node:stream/consumers'
import { expect, onTestFinished, test } from 'vitest'
import { textAnswer } from '../../http/http.ts'
import { silentLogger } from '../../logging/logger.ts'
import { nodeHttp } from '../index.ts'

const request = (path: string, headers = '') => `GET ${path} HTTP/1.1\r\nHost: x\r\n${headers}\r\n`

function work(ms: number): void {
  for (const endMs = performance.now() + ms; performance.now() < endMs;);
}

async function serve(answer) {
  const address = { host: '127.0.0.1', port: 0 }
  const server = await nodeHttp(silentLogger)(address, answer, ['GET', 'POST'])
  onTestFinished(() => server.close())
  return server.address.port
}

/** Returns connections that the server has accepted, and on which it has answered a request. */
function open(port: number, count: number) {
  const opened = Array.from({ length: count }, async () => {
    const client = connect(port, '127.0.0.1')
    client.write(request('/hello'))
    await once(client, 'readable')
    client.read()
    return client
  })
  return Promise.all(opened)
}

/** Returns a connection whose input has to be admitted, because another client has pipelined. */
async function openBesidePipelining(port: number) {
  const [client, other] = await open(port, 2)
  other.write(request('/hello') + request('/hello', 'Connection: close\r\n'))
  await text(other)
  return client
}

test('a burst of requests is spread over many turns, and a new client does not wait for its end', async () => {
  const served: string[] = []
  const inTurn = { count: 0, most: 0 }
  const port = await serve(async path => {
    if (path === '/hello') return textAnswer(200, '')
    served.push(path)
    if (inTurn.count++ === 0) setImmediate(() => (inTurn.count = 0))
    inTurn.most = Math.max(inTurn.most, inTurn.count)
    await Promise.resolve()
    work(2)
    return textAnswer(200, 'done')
  })
  const clients = await open(port, 100)
  for (const client of clients) client.write(request('/a') + request('/a', 'Connection: close\r\n'))
  const late = connect(port, '127.0.0.1')
  late.write(request('/health', 'Connection: close\r\n'))
  const [, ...answers] = await Promise.all([late, ...clients].map(client => text(client)))
  expect(new Set(answers.map(answer => answer.match(/done/g).length))).toEqual(new Set([2]))
  expect(inTurn.most).toBeLessThan(10)
  expect(served.indexOf('/health')).toBeLessThan(100)
})

test('an upload arrives whole although its pieces wait for their admission and for the handler', async () => {
  const port = await serve(async (_, { body }) => {
    const pieces: Uint8Array[] = []
    for await (const piece of body) {
      pieces.push(piece)
      if (pieces.length % 8 === 0) await new Promise(resolve => setImmediate(resolve, work(6)))
    }
    const all = Buffer.concat(pieces)
    return { status: 200, headers: { 'Content-Length': String(all.length) }, body: all }
  })
  const client = await openBesidePipelining(port)
  const body = randomBytes(2_000_000)
  client.write(`POST / HTTP/1.0\r\nContent-Length: ${body.length}\r\n\r\n`)
  client.write(body)
  expect(body.equals((await buffer(client)).subarray(-body.length))).toBe(true)
})

test('pipelined requests go on after the server has paused them for a large answer', async () => {
  const large = 'x'.repeat(4_000_000)
  const port = await serve(async path => textAnswer(200, path === '/large' ? large : 'small'))
  const client = await openBesidePipelining(port)
  client.write(request('/large'))
  await once(client, 'readable')
  const padded = request('/', `Padding: ${'p'.repeat(3_000)}\r\n`)
  client.write(padded.repeat(10) + request('/', 'Connection: close\r\n'))
  expect((await text(client)).match(/small/g)).toHaveLength(11)
})
