import { createServer } from 'node:https'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { freePorts } from '@baton/runtime/node/free-ports'
import { heldClock } from '../../../runtime/test/held-clock.ts'
import { authority, foreign, own } from '../../../runtime/test/node/certificates.ts'
import { journalNodeBean, nameNodeAttribute, readBean } from './jmx.ts'

const { network } = createNodeRuntime()
const ANSWERS = {
  401: [401, ''],
  403: [403, ''],
  500: [500, ''],
  empty: [200, '{"beans":[]}'],
  null: [200, 'null'],
  html: [200, '<html>'],
}
const server = createServer({ key: own.key, cert: own.certificates }, ({ url }, response) => {
  const query = Object.fromEntries(new URL(url, 'https://host').searchParams)
  if (query.qry === 'silent') return
  const [status, body] = ANSWERS[query.qry] ?? [200, JSON.stringify({ beans: [query] })]
  response.writeHead(status).end(body)
})
beforeAll(() => new Promise(resolve => server.listen(0, '127.0.0.1', resolve)))
afterAll(() => new Promise(resolve => server.close(resolve)))

function read(query, { trusted = authority, clock = heldClock(), port, onRead } = {}) {
  const httpsNetwork = trusted && network.secured(() => ({ trusted: [trusted] }))
  const url = `https://127.0.0.1:${port ?? server.address().port}`
  const access = { clock, network, httpsNetwork: httpsNetwork || undefined, onRead }
  return readBean({ access, url }, query, 20_000)
}

test('a whole bean or one attribute is read, whatever characters its name has', async () => {
  expect(await read(journalNodeBean('Journal-a&b c'))).toMatchObject({
    bean: { qry: 'Hadoop:service=JournalNode,name=Journal-a&b c' },
  })
  expect(await read(nameNodeAttribute('NameNodeInfo', 'Safemode'))).toMatchObject({
    bean: { get: 'Hadoop:service=NameNode,name=NameNodeInfo::Safemode' },
  })
})

test.each([
  ['401', 'webNeedsLogin'],
  ['403', 'webForbidden'],
  ['500', 'status'],
  ['empty', 'noBean'],
  ['null', 'noBean'],
  ['html', 'noBean'],
])('the answer %s is the failure %s', async (name, kind) => {
  expect((await read({ name })).failure?.kind).toBe(kind)
})

test('a TLS failure is told apart from a port that is closed or silent', async () => {
  const [port] = await freePorts(1)
  const kinds = []
  const onRead = (_, failure) => kinds.push(failure?.kind)
  await read({ name: 'any' }, { onRead, trusted: foreign.certificates })
  await read({ name: 'any' }, { onRead, trusted: null })
  await read({ name: 'any' }, { onRead, port })
  const clock = heldClock()
  server.once('request', clock.expire)
  await read({ name: 'silent' }, { onRead, clock })
  await read({ name: 'any' }, { onRead })
  expect(kinds).toEqual(['webTls', 'webTls', 'closed', 'silent', undefined])
})
