import { once } from 'node:events'
import { createServer } from 'node:http'
import { createNodeRuntime } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { WebHdfs } from './web-hdfs.ts'

function answer(response, body) {
  response.setHeader('content-type', 'application/json').end(JSON.stringify(body))
}

test.each([
  ['waits for a write of a busy NameNode', 'active', true],
  ['gives up a write once the NameNode is no longer active', 'standby', false],
])('the drill %s', async (_, State, isWritten) => {
  const responses = []
  const server = createServer(({ url }, response) => {
    if (responses.push(response) === 3) answer(responses[0], { boolean: true })
    if (url.startsWith('/jmx')) answer(response, { beans: [{ State }] })
  }).listen(0, '127.0.0.1')
  onTestFinished(() => server.close().closeAllConnections())
  await once(server, 'listening')
  const nameNodes = new Map([['nn1', `http://127.0.0.1:${server.address().port}`]])
  const hdfs = new WebHdfs({ access: createNodeRuntime(), nameNodes, user: 'hdfs' })
  expect(await hdfs.makeDirectory('nn1', '/a')).toBe(isWritten)
})

test('the drill does not name the principal of a keytab, which is no valid user for WebHDFS', async () => {
  const requests = []
  const server = createServer(({ url, headers }, response) => {
    requests.push([url, headers.authorization])
    answer(response, { FileStatus: {} })
  }).listen(0, '127.0.0.1')
  onTestFinished(() => server.close().closeAllConnections())
  await once(server, 'listening')
  const nameNodes = new Map([['nn1', `http://127.0.0.1:${server.address().port}`]])
  const ticket = { authorization: 'Negotiate abc', userName: 'nn/h1@EXAMPLE.COM' }
  const access = { ...createNodeRuntime(), ticketFor: async () => ticket }
  await new WebHdfs({ access, nameNodes, user: undefined }).probe('nn1')
  expect(requests).toEqual([['/webhdfs/v1/?op=GETFILESTATUS', 'Negotiate abc']])
})
