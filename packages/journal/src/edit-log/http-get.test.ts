import { createServer } from 'node:net'
import type { AddressInfo, Socket } from 'node:net'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterEach, describe, expect, test } from 'vitest'
import { FetchError, httpFetch } from './http-get.ts'

const runtime = createNodeRuntime()
const closers: (() => unknown)[] = []
afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close()
})

/** Starts a server that responds with `answer` and records the requests. */
async function peer(answer: (socket: Socket) => void): Promise<{ url: string; asked: string[] }> {
  const asked: string[] = []
  const server = createServer(socket => {
    closers.push(() => socket.destroy())
    socket.on('error', () => undefined)
    socket.on('data', bytes => {
      asked.push(bytes.toString('latin1'))
      answer(socket)
    })
  })
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  closers.push(() => new Promise(resolve => server.close(resolve)))
  const { port } = server.address() as AddressInfo
  return { url: `http://127.0.0.1:${port}/getJournal?jid=j&segmentTxId=1`, asked }
}

async function fetched(
  url: string,
  limits: { timeoutMs?: number; bytesMax?: number; signal?: AbortSignal } = {},
): Promise<string> {
  const parts: Uint8Array[] = []
  const { signal = new AbortController().signal, timeoutMs = 60_000, bytesMax = 1 << 20 } = limits
  await httpFetch(runtime)(url, { signal, timeoutMs, bytesMax }, async bytes => {
    parts.push(bytes)
    await Promise.resolve()
  })
  return Buffer.concat(parts).toString('latin1')
}

const OK = 'HTTP/1.1 200 OK\r\n'

describe('httpFetch downloads a body', () => {
  test('httpFetch downloads a body that arrives in one piece with the headers', async () => {
    const { url, asked } = await peer(socket => socket.write(`${OK}Content-Length: 5\r\n\r\nedits`))
    expect(await fetched(url)).toBe('edits')
    expect(asked[0]).toMatch(/^GET \/getJournal\?jid=j&segmentTxId=1 HTTP\/1\.1\r\nHost: 127/)
  })

  test('httpFetch downloads a response that arrives byte by byte, with header names in any case', async () => {
    const answer = `${OK}content-length:4\r\n\r\nabcd`
    const { url } = await peer(socket => {
      const send = (at: number): void => {
        if (at < answer.length) socket.write(answer[at] ?? '', () => setImmediate(send, at + 1))
      }
      send(0)
    })
    expect(await fetched(url)).toBe('abcd')
  })

  test('httpFetch downloads an empty body', async () => {
    const { url } = await peer(socket => socket.end(`${OK}Content-Length: 0\r\n\r\n`))
    expect(await fetched(url)).toBe('')
  })

  test('httpFetch downloads a large body for a slow receiver', async () => {
    const body = Buffer.alloc(8 * 1024 * 1024, 'x')
    const { url } = await peer(socket => {
      socket.write(`${OK}Content-Length: ${body.length}\r\n\r\n`)
      socket.end(body)
    })
    let bytes = 0
    const { signal } = new AbortController()
    const limits = { signal, timeoutMs: 60_000, bytesMax: body.length }
    await httpFetch(runtime)(url, limits, async part => {
      bytes += part.length
      await new Promise(resolve => setImmediate(resolve))
    })
    expect(bytes).toBe(body.length)
  })
})

describe('httpFetch rejects with an error that gives the reason', () => {
  const page = '<html><title>Error 403 This node has namespaceId &apos;7</title></html>'
  const refused = `HTTP/1.1 403 Forbidden\r\nContent-Length: ${page.length}\r\n\r\n${page}`
  test.each([
    ['an error page', refused, /403 Forbidden \(Error 403 This node has namespaceId/],
    ['no Content-Length', `${OK}Transfer-Encoding: chunked\r\n\r\n`, /no Content-Length/],
    [
      'a body above the size limit',
      `${OK}Content-Length: 9999999\r\n\r\n`,
      /9999999 bytes exceed the limit of 1048576/,
    ],
    [
      'a body longer than its Content-Length',
      `${OK}Content-Length: 2\r\n\r\nabc`,
      /longer than its Content-Length/,
    ],
    ['another protocol', 'SSH-2.0-OpenSSH_9\r\n\r\n', /the response is not HTTP/],
    [
      'headers that never end',
      `${OK}X: ${'x'.repeat(70_000)}`,
      /header is larger than 65536 bytes/,
    ],
    ['endless empty lines', '\r\n'.repeat(35_000), /header is larger than 65536 bytes/],
    ['endless interim responses', 'HTTP/1.1 102 P\r\n\r\n'.repeat(101), /more than 100 interim/],
    [
      'a change of protocol',
      'HTTP/1.1 101 S\r\nConnection: upgrade\r\nUpgrade: a\r\n\r\n',
      /answered 101 S/,
    ],
    ['an invalid Content-Length', `${OK}Content-Length: x\r\n\r\n`, /Content-Length/],
  ])('httpFetch rejects a bad response: %s', async (_, answer, why) => {
    const { url } = await peer(socket => socket.write(answer))
    await expect(fetched(url)).rejects.toThrow(why)
  })

  test('httpFetch rejects when the connection closes early', async () => {
    const { url } = await peer(socket => socket.end(`${OK}Content-Length: 9\r\n\r\nabc`))
    await expect(fetched(url)).rejects.toThrow(/closed before the response was complete/)
  })

  test('httpFetch rejects when the server stops sending', async () => {
    const { url } = await peer(socket => socket.write(`${OK}Content-Length: 9\r\n\r\nabc`))
    await expect(fetched(url, { timeoutMs: 50 })).rejects.toThrow(/no data was received for 50 ms/)
  })

  test('httpFetch rejects when the download is aborted', async () => {
    const stop = new AbortController()
    const { url } = await peer(() => stop.abort('a writer of epoch 3 came'))
    const fetching = fetched(url, { signal: stop.signal })
    await expect(fetching).rejects.toThrow(/a writer of epoch 3 came/)
  })

  test('httpFetch rejects when no server is listening or the URL is not HTTP', async () => {
    await expect(fetched('http://127.0.0.1:1/x')).rejects.toThrow(FetchError)
    await expect(fetched('file:///etc/passwd')).rejects.toThrow(/not an http URL/)
  })
})
