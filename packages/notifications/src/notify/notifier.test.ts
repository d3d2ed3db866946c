import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createServer as createHttpsServer } from 'node:https'
import { createNodeRuntime } from '@baton/runtime/node'
import { Simulation } from '@baton/simulation'
import { expect, onTestFinished, test } from 'vitest'
import { CLIENT_TLS } from '../../../../test/support/certificates.ts'
import { temporaryDirectory } from '../../../../test/support/paths.ts'
import { byHttp, byProgram } from './delivery.ts'
import { Notifier } from './notifier.ts'

const NODES = { ns: ['nn1', 'nn2'] }
const NN1 = { namenodeId: 'nn1', address: 'nn1:8020' }
const event = (at, kind, more = {}) => ({
  at,
  nameserviceId: 'ns',
  namenodeId: 'nn2',
  kind,
  ...more,
})
const TAKES_OVER = [
  event(0, 'lockAcquired'),
  event(1, 'breadcrumbRead', { own: false, names: NN1 }),
  event(2, 'activationEnded', { outcome: 'active' }),
  event(3, 'failoverEnded', { ok: true, steps: [] }),
]
const CANNOT_FENCE = [
  event(0, 'lockAcquired'),
  event(1, 'fencingEnded', {
    target: NN1,
    ok: false,
    cause: 'sshfence: no route',
    failure: 'unfenced',
  }),
  event(1, 'decision', { text: 'Unable to fence ns/nn1: sshfence: no route', failure: 'unfenced' }),
  event(1, 'retryScheduled', { what: 'becoming active', delayMs: 9, attempt: 1 }),
]

/** Creates the notifier of nn2's controller. `looks` holds the result of each status poll. */
function start({ looks = [], send }) {
  const sim = new Simulation({ seed: 1 })
  const sent = []
  const lines = []
  let notifier
  sim.host('nn2').spawn('controller', async ({ clock }) => {
    const logger = { warn: (_, text) => lines.push(text), error: (_, text) => lines.push(text) }
    notifier = new Notifier({
      ...{ runtime: { clock, logger }, nodes: NODES },
      poll: async () => looks.shift(),
      send: send ?? (async news => void sent.push(`${news.kind}: ${news.text}`)),
    })
  })
  const tell = async events => {
    await sim.runFor(1)
    for (const one of events) notifier.listener(one)
    await sim.runFor(1)
  }
  return { sim, sent, lines, tell, notifier: () => notifier }
}

const judged = (outcome, text, rule) => ({
  ...{ nameservice: 'ns', atMs: 9, verdict: { outcome, text } },
  findings: rule === undefined ? [] : [{ rule, about: 'nn1', remedy: 'start it' }],
  nameNodes: [{ id: 'nn2', state: 'active' }],
})
const WELL = judged('ready', 'nn2 is active. nn1 can take over')
const ALONE = judged('notReady', 'nn2 is active. No standby can take over: nn1 is down', 'down')

test('a series of stalls with one cause is reported once in ten minutes', async () => {
  const { sim, sent, tell } = start({})
  const stall = {
    cause: 'logging',
    symptom: 'waited',
    durationMs: 10_000,
    why: 'why',
    advice: 'act',
  }
  const events = ['began', 'ended'].map(phase =>
    event(1, 'decision', { stall: { ...stall, phase } }),
  )
  await tell([...events, ...events])
  expect(sent).toEqual(['stall: ns: nn2 has waited for 10 s: why. Do this: act'])
  await sim.runFor(600_000)
  await tell(events)
  expect(sent).toHaveLength(2)
})

test('the operator is notified once of repeated fencing failures, and again when the failover succeeds', async () => {
  const { sent, tell } = start({})
  for (let tries = 0; tries < 3; tries += 1) await tell(CANNOT_FENCE)
  expect(sent).toEqual([
    expect.stringMatching(
      /^failoverFailed: ns: nn2 cannot take over.*sshfence: no route\. Do this/,
    ),
  ])
  await tell(TAKES_OVER)
  expect(sent.slice(1)).toEqual([expect.stringMatching(/^failover: ns: nn2 took over from nn1/)])
})

test('the operator is notified when two status polls in a row find no ready standby, and again if that problem recurs', async () => {
  const looks = [ALONE, ALONE, ALONE, undefined, WELL, ALONE, WELL, ALONE, ALONE]
  const { sim, sent, tell } = start({ looks })
  await tell(TAKES_OVER)
  await sim.runFor(900_000)
  const lost =
    'protectionLost: ns: nn2 is active. No standby can take over: nn1 is down. Do this: start it'
  expect(sent.slice(1)).toEqual([lost, lost])
})

test("a notification has the facts, but not a fencing script's output", async () => {
  const facts = [
    { kind: 'command', about: 'nn2', text: 'exit code 1' },
    { kind: 'output', about: 'nn2', text: '+ ipmitool -P secret' },
  ]
  const look = { ...ALONE, findings: [{ ...ALONE.findings[0], facts }] }
  const { sim, sent, tell } = start({ looks: [look, look] })
  await tell(TAKES_OVER)
  await sim.runFor(900_000)
  expect(sent[1]).toMatch(/nn1 is down\. nn2: exit code 1\. Do this: start it$/)
})

test('a notification that cannot be delivered is retried three times, then logged, and reported for a day', async () => {
  let count = 0
  const { sim, lines, tell, notifier } = start({ send: async () => `no (${(count += 1)})` })
  await tell(TAKES_OVER)
  await sim.runFor(120_000)
  expect(count).toBe(4)
  expect(lines).toEqual([
    expect.stringMatching(
      /^a notification could not be delivered: "ns: nn2 took over.*: no \(4\)$/,
    ),
  ])
  expect(notifier().problem).toMatch(/^a notification was lost .*"ns: nn2 took over[^"]*"$/)
  await sim.runFor(24 * 3_600_000)
  expect(notifier().problem).toBe('')
})

test('notifications that a full queue or a stop discards are logged too', async () => {
  const { lines, tell, notifier } = start({ send: () => new Promise(() => {}) })
  for (let count = 0; count < 110; count += 1) await tell([...CANNOT_FENCE, ...TAKES_OVER])
  expect(lines[0]).toContain('100 newer ones are waiting')
  expect(notifier().problem).toContain('was lost')
  notifier().close()
  expect(lines.filter(line => line.includes('the sender stopped'))).toHaveLength(101)
})

const NEWS = {
  ...{ id: '1', kind: 'failover' as const, atMs: 1, nameservice: 'ns', namenode: 'nn2' },
  text: 'ns: nn2 took over',
}

test('a notification program receives the notification on stdin, and a failure of the program is reported', async () => {
  const runs = []
  const exec = {
    run: async (command, options) => {
      runs.push([...command, options.stdin, options.env.BATON_NEWS])
      return { exitCode: runs.length - 1, stdout: '', stderr: 'no mail', timedOut: false }
    },
  }
  const deliver = byProgram(exec, 'mail admins', {})
  expect(await deliver(NEWS)).toBeUndefined()
  expect(runs).toEqual([['bash', '-c', 'mail admins', `${JSON.stringify(NEWS)}\n`, NEWS.text]])
  expect(await deliver(NEWS)).toBe('baton.zkfc.notify exited with code 1: no mail')
})

test('a notification command from a file with CRLF line ends keeps its meaning', async () => {
  const command = 'to=admins\r\ntest "$to" = admins'
  expect(await byProgram(createNodeRuntime().exec, command, {})(NEWS)).toBeUndefined()
})

test('a notification command that cannot be started fails, and says why', async () => {
  const exec = { run: async () => ({ exitCode: 126, stderr: '', whyNotStarted: 'no memory' }) }
  expect(await byProgram(exec, 'mail admins', {})(NEWS)).toBe(
    'baton.zkfc.notify could not be started: no memory',
  )
})

test('a webhook receives the notification as JSON, and error messages omit the secret part of its URL', async () => {
  const bodies: string[] = []
  const server = createServer(async (request, response) => {
    let body = ''
    for await (const chunk of request) body += chunk
    bodies.push(body)
    response.writeHead(bodies.length === 1 ? 200 : 403).end()
  })
  await new Promise<void>(done => server.listen(0, '127.0.0.1', done))
  const { port } = server.address() as { port: number }
  const deliver = byHttp(
    createNodeRuntime(),
    new URL(`http://ops:secret@127.0.0.1:${port}/hook/secret`),
  )
  expect(await deliver(NEWS)).toBeUndefined()
  expect(JSON.parse(bodies[0] ?? '')).toEqual(NEWS)
  expect(await deliver(NEWS)).toBe(
    `127.0.0.1:${port} (baton.zkfc.notify) answers with HTTP status 403`,
  )
  await new Promise(done => server.close(done))
  expect(await deliver(NEWS)).toMatch(/^127\.0\.0\.1:\d+ \(baton\.zkfc\.notify\) does not answer/)
})

test.each([
  ['/etc/ssl/certs/ca-certificates.crt', {}],
  ['/etc/pki/tls/certs/ca-bundle.crt', {}],
  ['/company.pem', { SSL_CERT_FILE: '/company.pem' }],
])('a webhook is trusted as soon as %s has its authority', async (store, environment) => {
  const { path: directory, remove } = temporaryDirectory('webhook')
  onTestFinished(remove)
  const server = createHttpsServer(CLIENT_TLS, (_, response) => response.end())
  onTestFinished(() => void server.close())
  await new Promise<void>(done => server.listen(0, '127.0.0.1', done))
  const runtime = createNodeRuntime()
  const moved = path => `${directory}/${encodeURIComponent(path)}`
  const disk = {
    stat: path => runtime.disk.stat(moved(path)),
    open: (path, mode) => runtime.disk.open(moved(path), mode),
  }
  const url = new URL(`https://localhost:${server.address().port}/`)
  const deliver = byHttp({ ...runtime, disk }, url, environment)
  expect(await deliver(NEWS)).toContain('not signed by a trusted authority')
  writeFileSync(moved(store), 'no certificate')
  expect(await deliver(NEWS)).toContain('not signed by a trusted authority')
  writeFileSync(moved(store), `# The company\n${CLIENT_TLS.ca}`)
  expect(await deliver(NEWS)).toBeUndefined()
})

test('a webhook gets a User-Agent, and an error in the body of its answer is a failure', async () => {
  const agents = []
  let answer = ''
  const server = createServer((request, response) => {
    agents.push(request.headers['user-agent'])
    response.end(answer)
  })
  onTestFinished(() => void server.close())
  await new Promise<void>(done => server.listen(0, '127.0.0.1', done))
  const deliver = byHttp(createNodeRuntime(), new URL(`http://127.0.0.1:${server.address().port}`))
  const answering = body => ((answer = body), deliver(NEWS))
  expect(await answering('{"errcode":40008,"errmsg":"invalid"}')).toMatch(
    /answers with an error \("errcode": 40008\)$/,
  )
  const refusals = [
    '{"ok":false,"error":"secret"}',
    '{"code":19001,"msg":"secret"}',
    '{"success":false}',
    '{"status":"error"}',
    '{"error":"secret"}',
    '{"errcode":88}',
    '{"errcode":{"toString":1}}',
    '{"error":{"code":7}}',
    '{"errors":["secret"]}',
    'Webhook message delivery failed with error: secret',
  ]
  for (const body of refusals)
    expect(await answering(body), body).toMatch(/^(?!.*secret).* an error/)
  const successes = [
    '',
    'ok',
    '1',
    'null',
    '{"errcode":0,"errmsg":"ok"}',
    '{"errcode":200}',
    '{"errcode":20000}',
    '{"errcode":"00000"}',
    '{"errcode":"SUCCESS"}',
    '{"error":{"code":0}}',
    '{"code":200,"msg":"sent"}',
    '{"code":10000,"msg":"成功"}',
    '{"code":20000,"msg":"success"}',
    '{"ok":true,"error":null,"errors":[]}',
    'x'.repeat(100_000),
  ]
  for (const body of successes) expect(await answering(body), body).toBeUndefined()
  expect(new Set(agents)).toEqual(new Set(['Baton']))
})
