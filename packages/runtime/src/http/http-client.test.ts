import { createServer } from 'node:http'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { heldClock } from '../../test/held-clock.ts'
import { askHttp, HttpError, requestHttp } from './http-client.ts'
import { createNodeRuntime } from '../node/index.ts'

const runtime = createNodeRuntime()
const LIMITS = { withinMs: 20_000, bytesMax: 1_000_000 }
const PIECES = ['a', 'b\r\n'.repeat(20_000), 'c'.repeat(70_000)]

/** The test server's response for each request path. */
const ANSWERS = {
  '/pieces': (_, response) => {
    for (const piece of PIECES) response.write(piece)
    response.end()
  },
  '/none': (_, response) => response.writeHead(204).end(),
  '/without-length': (_, response) => {
    response.useChunkedEncodingByDefault = false
    response.write('all')
    response.end()
  },
  '/guarded': ({ headers: { authorization } }, response) =>
    authorization
      ? response.end(authorization)
      : response.writeHead(401, { 'WWW-Authenticate': 'Negotiate' }).end(),
  '/named': ({ url }, response) =>
    url.includes('user.name=')
      ? response.end(url)
      : response.writeHead(401, { 'WWW-Authenticate': 'PseudoAuth' }).end(),
  '/hinting': (_, response) => {
    response.writeProcessing()
    response.writeEarlyHints({ link: '</a.css>; rel=preload' })
    response.end('final')
  },
  '/raw': ({ socket, url }) => socket.end(decodeURIComponent(url.split('?')[1])),
  '/slow': (_, response) => response.write('some'),
  '/said': async (request, response) => {
    const body = await request.toArray()
    const { method, url, headers } = request
    const { authorization, 'content-type': type } = headers
    response.end(JSON.stringify({ method, url, authorization, type, body: String(body) }))
  },
}
const server = createServer((request, response) => {
  ANSWERS[request.url.split('?')[0]](request, response)
})
let web = ''
beforeAll(async () => {
  await new Promise(resolve => server.listen(0, '127.0.0.1', resolve))
  web = `http://127.0.0.1:${server.address().port}`
})
afterAll(() => {
  server.closeAllConnections()
  server.close()
})

const ask = (path, question = {}) => askHttp(runtime, web + path, { ...LIMITS, ...question })

test('the HTTP client reads chunked, close-delimited and empty response bodies', async () => {
  expect((await ask('/pieces')).text).toBe(PIECES.join(''))
  expect((await ask('/without-length')).text).toBe('all')
  expect(await ask('/none')).toMatchObject({ status: 204, statusText: '204 No Content', text: '' })
  const head = await ask('/pieces', { method: 'HEAD' })
  expect(head).toMatchObject({ status: 200, text: '' })
  expect(Date.parse(head.header('Date'))).toBeGreaterThan(0)
})

const CHUNKS = 'Transfer-Encoding: chunked\r\n\r\n1\r\no\r\n1\r\nk\r\n0\r\n\r\n'

test.each([
  ['several chunks in one packet', CHUNKS],
  ['a control character in a cookie', `Set-Cookie: a=\x01\r\n${CHUNKS}`],
  ['a folded header', `Via: a,\r\n b\r\n${CHUNKS}`],
  ['a length beside its chunks', `Content-Length: 1\r\n${CHUNKS}`],
])('the HTTP client reads the answer to a POST with %s', async (_, rest) => {
  const answer = encodeURIComponent(`HTTP/1.1 200 OK\r\n${rest}`)
  expect(await ask(`/raw?${answer}`, { method: 'POST' })).toMatchObject({ status: 200, text: 'ok' })
})

test('the HTTP client skips interim responses', async () => {
  expect(await ask('/hinting')).toMatchObject({ status: 200, text: 'final' })
})

test('the HTTP client sends credentials and a JSON body', async () => {
  const ticketFor = async host => ({ authorization: `Negotiate ${host}`, userName: 'nn/a@R' })
  const question = { ...LIMITS, method: 'POST', json: { news: 'é' } }
  const { text } = await askHttp({ ...runtime, ticketFor }, `${web}/said?a=b`, question)
  expect(JSON.parse(text)).toEqual({
    ...{ method: 'POST', url: '/said?a=b&user.name=nn%2Fa%40R' },
    ...{ authorization: 'Negotiate 127.0.0.1', type: 'application/json', body: '{"news":"é"}' },
  })
})

test('the wait for a ticket counts against the limit of a request, and ends with it', async () => {
  const signals = []
  const ticketFor = (_host, { signal }) => new Promise(() => signals.push(signal))
  const question = { ...LIMITS, withinMs: 20 }
  await expect(askHttp({ ...runtime, ticketFor }, `${web}/said`, question)).rejects.toThrow(
    /no Kerberos ticket for HTTP\/127.0.0.1 within \d+ ms/,
  )
  expect(signals.map(({ aborted }) => aborted)).toEqual([true])
})

test('a request without a ticket is repeated once if the server demands a ticket', async () => {
  const asked = []
  const ticketFor = async (_host, { isDemanded }) => {
    asked.push(isDemanded)
    return isDemanded ? { authorization: 'Negotiate a' } : {}
  }
  const get = path => askHttp({ ...runtime, ticketFor }, web + path, LIMITS)
  expect([(await get('/none')).status, asked.splice(0)]).toEqual([204, [false]])
  expect([(await get('/guarded')).text, asked]).toEqual(['Negotiate a', [false, true]])
})

test('a server gets the user name only after it has demanded a simple login', async () => {
  const access = { ...runtime, simpleLogin: { userName: 'hdfs', demandedBy: new Set() } }
  const get = path => askHttp(access, web + path, LIMITS)
  expect((await get('/guarded')).status).toBe(401)
  expect(JSON.parse((await get('/said')).text).url).toBe('/said')
  expect((await get('/named')).text).toBe('/named?user.name=hdfs')
  expect(JSON.parse((await get('/said')).text).url).toBe('/said?user.name=hdfs')
})

test('the HTTP client reports a timeout, an oversized body and a failed connection with their reasons', async () => {
  const clock = heldClock()
  server.once('request', clock.expire)
  const slow = askHttp({ ...runtime, clock }, `${web}/slow`, LIMITS)
  await expect(slow).rejects.toThrow('no complete response within 20000 ms')
  await expect(ask('/pieces', { bytesMax: 9 })).rejects.toThrow(
    'the response body is larger than 9 bytes',
  )
  await expect(askHttp(runtime, 'https://nn1/', LIMITS)).rejects.toThrow('no key stores for HTTPS')
  const refused = askHttp(runtime, 'http://127.0.0.1:1/', LIMITS)
  await expect(refused).rejects.toMatchObject({ code: 'ECONNREFUSED' })
})

test('if a response body stalls, the HTTP client delivers the bytes received so far and then fails with an HttpError', async () => {
  let text = ''
  const clock = heldClock()
  const access = { ...runtime, clock }
  const asked = requestHttp(access, `${web}/slow`, { silenceMs: 50 }, async ({ body }) => {
    for await (const bytes of body) {
      text += new TextDecoder().decode(bytes)
      clock.expire()
    }
  })
  await expect(asked).rejects.toThrow(HttpError)
  expect(text).toBe('some')
})

test.each([
  ['ops:secret', 'ops:secret'],
  ['token', 'token:'],
  ['o%40ps:pä%2Fss%', 'o@ps:pä/ss%'],
])('the login %s in a URL is sent as Basic authentication', async (login, decoded) => {
  const { text } = await askHttp(runtime, `${web.replace('//', `//${login}@`)}/said`, LIMITS)
  const authorization = `Basic ${Buffer.from(decoded).toString('base64')}`
  expect(JSON.parse(text)).toMatchObject({ url: '/said', authorization })
})
