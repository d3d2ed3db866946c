import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Configuration } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { authority, foreign, own } from '../../../runtime/test/node/certificates.ts'
import { askClocks } from './ask-clocks.ts'

const AHEAD_MS = 600_000

const directory = mkdtempSync(join(tmpdir(), 'baton-clocks-'))
const { key, certificates: cert } = own
const web = createServer({ key, cert }, (_request, response) => {
  const date = new Date(Date.now() + AHEAD_MS).toUTCString()
  response.writeHead(302, { date, location: '/index.html' }).end()
})
beforeAll(() => new Promise(resolve => web.listen(0, '127.0.0.1', resolve)))
afterAll(() => {
  web.close()
  rmSync(directory, { recursive: true })
})

function ask(trusted) {
  const trustStore = join(directory, 'trusted.pem')
  writeFileSync(trustStore, trusted)
  const address = `127.0.0.1:${web.address().port}`
  const conf = Configuration.fromEntries([
    ['dfs.nameservices', 'ns'],
    ['dfs.ha.namenodes.ns', 'nn1'],
    ['dfs.namenode.rpc-address.ns.nn1', address],
    ['dfs.namenode.https-address.ns.nn1', address],
    ['dfs.http.policy', 'HTTPS_ONLY'],
    ['ssl.client.truststore.location', trustStore],
  ])
  return askClocks(createNodeRuntime(), conf)
}

test('with HTTPS only, baton check reads the clocks of other hosts using the key stores from ssl-client.xml', async () => {
  const { clocks, unreadableClocks } = await ask(authority)
  expect(unreadableClocks).toEqual([])
  expect(clocks).toEqual([{ host: '127.0.0.1', aheadMs: expect.closeTo(AHEAD_MS, -4) }])
})

test('baton check reports that it cannot read the clock of a host whose HTTPS certificate is untrusted', async () => {
  expect(await ask(foreign.certificates)).toEqual({
    clocks: [],
    unreadableClocks: [
      { host: '127.0.0.1', why: expect.stringContaining('not signed by a trusted') },
    ],
  })
})
