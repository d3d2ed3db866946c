import { once } from 'node:events'
import { createServer, type AddressInfo, type Socket } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { askHttp, IdleConnections, requestHttp } from './http-client.ts'
import { createNodeRuntime } from '../node/index.ts'

const LIMITS = { withinMs: 20_000, bytesMax: 1_000_000 }
const ok = (body: string, header = ''): string =>
  `HTTP/1.1 200 OK\r\n${header}Content-Length: ${body.length}\r\n\r\n${body}`

/** Starts a server that calls `answer` with the number of each request, beginning at 1. */
async function serve(answer: (socket: Socket, count: number) => void) {
  const sockets: Socket[] = []
  const requests: string[] = []
  const server = createServer(socket => {
    sockets.push(socket)
    socket.on('error', () => {}) // The client closes with a reset.
    socket.on('data', bytes => answer(socket, requests.push(String(bytes))))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
  const access = { ...createNodeRuntime(), idleConnections: new IdleConnections() }
  onTestFinished(() => {
    access.idleConnections.close()
    server.close()
  })
  const ask = async (question = {}): Promise<string> =>
    (await askHttp(access, url, { ...LIMITS, ...question })).text
  return { sockets, requests, url, access, ask }
}

test('short and long responses share one connection, until the idle connections are closed', async () => {
  const bodies = ['short', 'long'.repeat(100_000), 'last']
  const web = await serve((socket, count) => socket.write(ok(bodies[count - 1])))
  for (const body of bodies) expect(await web.ask()).toBe(body)
  expect(web.sockets).toHaveLength(1)
  web.access.idleConnections.close()
  await expect.poll(() => web.sockets[0].destroyed).toBe(true)
})

test('a POST, and a request without idle connections, has a connection of its own', async () => {
  const web = await serve(socket => socket.write(ok('a')))
  await web.ask()
  await web.ask({ method: 'POST' })
  await askHttp(createNodeRuntime(), web.url, LIMITS)
  expect(web.sockets).toHaveLength(3)
  const closes = web.requests.map(request => request.includes('Connection: close'))
  expect(closes).toEqual([false, true, true])
})

test('a request is repeated once if the server closes the reused connection instead of answering', async () => {
  const web = await serve((socket, count) => {
    if ([2, 5, 6].includes(count)) socket.destroy()
    else socket.write(ok(String(count)))
  })
  expect([await web.ask(), await web.ask(), await web.ask()]).toEqual(['1', '3', '4'])
  await expect(web.ask()).rejects.toMatchObject({ name: 'HttpError' })
  expect(web.requests).toHaveLength(6)
})

test.for([
  ['asks to close it', ok('1', 'Connection: close\r\n')],
  ['speaks HTTP/1.0', ok('1').replace('1.1', '1.0')],
  ['has not sent the whole body', ok('123').slice(0, -1)],
  ['has sent surplus bytes', `${ok('1')}surplus`],
])('a connection is not reused if the server %s', async ([, first]) => {
  const web = await serve((socket, count) => socket.write(count === 1 ? first : ok('2')))
  await requestHttp(web.access, web.url, LIMITS, async () => {})
  expect(await web.ask()).toBe('2')
  expect(web.sockets).toHaveLength(2)
})
