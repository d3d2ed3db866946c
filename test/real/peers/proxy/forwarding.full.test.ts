/* Runs the sample for HAProxy in front of two mock NameNodes, which record what reaches them. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { ServerResponse } from 'node:http'
import { connect } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { freePorts, run, Teardown, until } from '../../../support/child.ts'
import { temporaryDirectory } from '../../../support/paths.ts'
import { fillIn, HAPROXY, SAMPLE } from './sample.ts'

type Answer = (response: ServerResponse) => unknown

const teardown = new Teardown()
let proxyPort: number
let active: readonly string[]
/** The requests for `/change`, and all input that is not HTTP. */
let received: string[]
let answerChange: Answer

async function startNameNode(name: string, port: number): Promise<void> {
  const server = createServer({ maxHeaderSize: 1 << 20 }, ({ method, url }, response) => {
    if (url === '/isActive') return response.writeHead(active.includes(name) ? 200 : 405).end()
    if (url === '/name') return response.end(name)
    received.push(`${name} ${method}`)
    return answerChange(response)
  })
  server.on('clientError', (error, socket) => {
    if ('rawPacket' in error) received.push(`${name} ${error.rawPacket}`)
    socket.destroy()
  })
  teardown.add(() => server.close())
  await once(server.listen(port, '127.0.0.1'), 'listening')
}

/** Returns each answer's body and status. `curl` keeps its connection between the paths if it can. */
async function request(method: string, ...paths: readonly string[]): Promise<string> {
  const urls = paths.map(path => `http://127.0.0.1:${proxyPort}${path}`)
  const curl = ['curl', '-s', '--noproxy', '*', '-w', ' %{http_code}', '-X', method]
  return (await run([...curl, ...urls])).stdout
}

const untilAnswers = (words: string) =>
  until(`the proxy answers "${words}"`, async () => (await request('GET', '/name')).includes(words))

beforeEach(async () => {
  active = ['nn1']
  received = []
  answerChange = response => response.end()
  const ports = await freePorts(3)
  proxyPort = ports[0]
  await startNameNode('nn1', ports[1])
  await startNameNode('nn2', ports[2])
  const { path, remove } = temporaryDirectory('haproxy')
  teardown.add(remove)
  const file = join(path, 'haproxy.cfg')
  const config = fillIn(SAMPLE, {
    'bind :9870': `bind 127.0.0.1:${proxyPort}`,
    'nn1.example.com:9870': `127.0.0.1:${ports[1]}`,
    'nn2.example.com:9870': `127.0.0.1:${ports[2]}`,
    'timeout server 2m': 'timeout server 5s',
  })
  writeFileSync(file, config)
  teardown.start({ name: 'haproxy', command: [...HAPROXY, file], logFile: join(path, 'log') })
  await untilAnswers('nn1 200')
})

afterEach(() => teardown.run())

test.each<[string, number, Answer]>([
  ['closes the connection', 502, response => response.socket.end()],
  ['resets the connection', 502, response => response.socket.resetAndDestroy()],
  ['reports an error', 500, response => response.writeHead(500).end()],
  ['stays silent', 504, () => {}],
])('no request is repeated if the NameNode %s', async (_, status, answer) => {
  answerChange = answer
  const methods = ['DELETE', 'GET', 'POST', 'PUT']
  const answers = await Promise.all(methods.map(method => request(method, '/name', '/change')))
  expect(received.toSorted()).toEqual(methods.map(method => `nn1 ${method}`))
  for (const each of answers) expect(each).toMatch(new RegExp(` ${status}$`))
})

test.each<[number, Answer]>([
  [200, response => response.end()],
  [502, response => response.destroy()],
])(
  'a sent request stays with its NameNode in a failover, and can end with %i',
  async (status, answer) => {
    const arrived = new Promise<ServerResponse>(resolve => (answerChange = resolve))
    const answered = request('PUT', '/change')
    const response = await arrived
    active = ['nn2']
    await untilAnswers('nn2 200')
    answer(response)
    expect(await answered).toMatch(new RegExp(` ${status}$`))
    expect(received).toEqual(['nn1 PUT'])
  },
)

test.each([0, 2])('no request is forwarded while %i NameNodes are active', async count => {
  active = ['nn1', 'nn2'].slice(0, count)
  await untilAnswers(`sees ${count} active NameNodes`)
  expect(await request('PUT', '/change')).toMatch(/ 503$/)
  expect(received).toEqual([])
})

test.each([
  [65, '200'],
  [80, '400'],
])('a request with a Kerberos token of %i KiB gets the status %s', async (sizeKib, status) => {
  const header = `Authorization: Negotiate ${Buffer.alloc(sizeKib * 1024).toString('base64')}`
  const curl = ['curl', '-s', '--noproxy', '*', '-o', '/dev/null', '-w', '%{http_code}']
  const { stdout } = await run([...curl, '-H', header, `http://127.0.0.1:${proxyPort}/name`])
  expect(stdout).toBe(status)
})

test('Hadoop RPC is rejected, and reaches no NameNode', async () => {
  const socket = connect(proxyPort, '127.0.0.1')
  socket.write(Buffer.concat([Buffer.from('hrpc'), Buffer.of(9, 0, 0)]))
  expect(await text(socket)).toMatch(/^HTTP\/1.1 400 /)
  expect(received).toEqual([])
})
