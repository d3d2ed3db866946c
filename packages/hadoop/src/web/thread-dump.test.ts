import { createServer } from 'node:https'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { authority, foreign, own } from '../../../runtime/test/node/certificates.ts'
import { fetchThreadDump } from './thread-dump.ts'

const STACKS = 'Process Thread Dump: \n'.repeat(1_000)
const LIMITS = { timeoutMs: 20_000, bytesMax: 65_536 }
const { clock, network } = createNodeRuntime()

const { key, certificates: cert } = own
const nameNode = createServer({ key, cert }, ({ url }, response) => {
  response.writeHead(url === '/stacks' ? 200 : 404).end(STACKS)
})
beforeAll(() => new Promise(resolve => nameNode.listen(0, '127.0.0.1', resolve)))
afterAll(() => new Promise(resolve => nameNode.close(resolve)))

const fetchTrusting = trusted => {
  const httpsNetwork = network.secured(() => ({ trusted: [trusted] }))
  const url = `https://127.0.0.1:${nameNode.address().port}`
  return fetchThreadDump({ access: { clock, network, httpsNetwork }, url }, LIMITS)
}

test('a thread dump is fetched over HTTPS only from a trusted server', async () => {
  expect(await fetchTrusting(authority)).toBe(STACKS)
  expect(await fetchTrusting(foreign.certificates)).toBeUndefined()
})
