import { IpcError } from '@baton/hadoop'
import { expect, test, vi } from 'vitest'
import { FetchError } from '../../edit-log/http-get.ts'
import { fetchAfterLogin } from './fetch-after-login.ts'

const QUORUMS = [{ journalId: 'c', all: [{ host: 'jn2' }, { host: 'down' }] }]

/** Downloads from a peer that answers with `status` until it has seen a login. */
async function download(status: number, isLoginEnough: boolean, peers = QUORUMS) {
  let hasLogin = false
  const call = async ({ host }) => {
    if (host === 'down') throw new IpcError('refused', 'it is down')
    hasLogin = isLoginEnough && host === 'jn2'
  }
  const fetch = vi.fn(async () => {
    if (!hasLogin) throw new FetchError('refused', status)
  })
  const config = { peers, rpcAddress: { port: 8485 } }
  const fetching = fetchAfterLogin(fetch, { call }, config)('http://jn2/getJournal?jid=c', {})
  const [{ status: outcome }] = await Promise.allSettled([fetching])
  return [outcome, fetch.mock.calls.length]
}

test('only a forbidden download is repeated, once, after a login at the peers', async () => {
  expect(await download(403, true)).toEqual(['fulfilled', 2])
  expect(await download(403, false)).toEqual(['rejected', 2])
  expect(await download(404, true)).toEqual(['rejected', 1])
})

test('a JournalNode whose configuration names no peers logs in at the host that has refused it', async () => {
  expect(await download(403, true, [])).toEqual(['fulfilled', 2])
})
