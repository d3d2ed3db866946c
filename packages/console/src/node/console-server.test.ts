import { Agent, request } from 'node:http'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { nodeClock } from '@baton/runtime/node'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { cmd, silentLogger, textAnswer } from '@baton/runtime'
import { ConsoleFeed } from '../web/index.ts'
import { serveConsole } from './index.ts'

const history = { problems: [`\`x\`: run ${cmd`baton status`}`], failovers: [] }
const fault = { severity: 'error', rule: 'fencing-would-fail', about: 'fencing of nn1' }
const nameservices = [
  { nameservice: 'ns', nameNodes: [], verdict: { outcome: 'notReady' }, findings: [fault, fault] },
]
const source = {
  poll: async () => nameservices,
  history: async () => history,
}
let directory = ''
let server
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'baton-console-'))
  const files = ['index.html', 'page.css', 'page.js', 'icon.svg']
  await Promise.all(files.map(name => writeFile(join(directory, name), name)))
  const feed = new ConsoleFeed(nodeClock, source)
  server = await serveConsole({ host: '127.0.0.1', port: 0 }, feed, directory)
})
afterAll(async () => {
  await server.close()
  await rm(directory, { recursive: true })
})

/** For a streaming response, `until` is the text at which to stop reading. */
function ask(
  path,
  { host = 'localhost', method = 'GET', until = undefined, agent = undefined } = {},
) {
  return new Promise((resolve, reject) => {
    const { port } = server.address
    const options = { host: '127.0.0.1', port, path, method, headers: { host }, agent }
    const asked = request(options, answer => {
      let text = ''
      const done = () => resolve({ status: answer.statusCode, headers: answer.headers, text })
      answer.on('data', data => {
        text += data
        if (until === undefined || !text.includes(until)) return
        done()
        asked.destroy()
      })
      answer.on('end', done)
    })
    asked.on('error', reject)
    asked.end()
  })
}

test('the Content-Security-Policy of the console forbids external resources and framing', async () => {
  const { status, headers, text } = await ask('/')
  expect([status, text]).toEqual([200, 'index.html'])
  const policy = headers['content-security-policy']
  expect(policy).toContain("default-src 'none'")
  expect(policy).toContain("frame-ancestors 'none'")
  expect(policy).not.toContain('unsafe')
})

test('the console serves the cluster status as JSON and as server-sent events', async () => {
  const now = { nameservices, history: { ...history, problems: ['`x`: run baton status'] } }
  expect(JSON.parse((await ask('/status.json')).text)).toEqual(now)
  const stream = await ask('/events', { until: 'event: status' })
  expect(stream.headers['content-type']).toContain('text/event-stream')
  expect((await ask('/health/live')).text).toBe('ok\n')
})

test('only the page gets the marks of commands', async () => {
  const read = async path => (await ask(path, { until: 'failovers' })).text
  expect(await read('/events')).toContain('`x`: run baton status')
  expect(await read('/events?marked')).toContain(history.problems[0])
})

test('the metrics of the console contain the overall cluster status and each problem found', async () => {
  const lines = (await ask('/metrics')).text.split('\n')
  expect(lines.filter(line => /^baton.* [^0]$/.test(line))).toEqual([
    'baton_status_outcome{nameservice="ns",outcome="not_ready"} 1',
    'baton_status_findings{nameservice="ns",severity="error",rule="fencing-would-fail",about="fencing of nn1"} 2',
  ])
})

test.each([
  ['localhost:8490', 200],
  ['127.0.0.1', 200],
  ['[::1]:80', 200],
  ['evil.example.com', 421],
  ['localhost.example.com:8490', 421],
  ['127.0.0.1.example.com', 421],
])(
  'a console that listens on loopback answers a request with the Host header "%s" with status %i',
  async (host, status) => {
    expect((await ask('/status.json', { host })).status).toBe(status)
  },
)

test('the console rejects POST requests, and paths that are not part of its page', async () => {
  expect((await ask('/status.json', { method: 'POST' })).status).toBe(405)
  expect((await ask('/../package.json')).status).toBe(404)
})

test('a HEAD request for the event stream ends and leaves the connection usable', async () => {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  const head = await ask('/events', { method: 'HEAD', agent })
  expect([head.status, head.headers['content-type']]).toEqual([200, 'text/event-stream'])
  // The next request reuses the connection of the HEAD request.
  expect((await ask('/health/live', { agent })).text).toBe('ok\n')
  agent.destroy()
})

test("only the page's own request with a wrong password gets no challenge, which would open a dialog", async () => {
  const refusal = { ...textAnswer(401, 'no'), headers: { 'WWW-Authenticate': 'Basic' } }
  const access = { logger: silentLogger, logIn: { identify: async () => refusal } }
  const feed = new ConsoleFeed(nodeClock, source)
  const locked = await serveConsole({ host: '127.0.0.1', port: 0 }, feed, directory, access)
  onTestFinished(() => locked.close())
  const challengeOf = async (path, authorization) => {
    const url = `http://127.0.0.1:${locked.address.port}${path}`
    const { status, headers } = await fetch(url, { headers: { authorization } })
    return [status, headers.get('www-authenticate')]
  }
  expect(await challengeOf('/events?marked', 'Basic eDp5')).toEqual([401, null])
  expect(await challengeOf('/events?marked', '')).toEqual([401, 'Basic'])
  expect(await challengeOf('/', 'Basic eDp5')).toEqual([401, 'Basic'])
})
