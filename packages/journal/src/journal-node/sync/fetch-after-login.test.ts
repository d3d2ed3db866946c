import { IpcError } from '@baton/hadoop'
import { expect, test, vi } from 'vitest'
import { FetchError } from '../../edit-log/http-get.ts'
import { fetchAfterLogin } from './fetch-after-login.ts'

const QUORUMS = [{ journalId: 'c', all: [{ host: 'jn2' }, { host: 'down' }] }]

/** Downloads from a peer that answers with `status` until it has seen a login. */
async function download(status: number, isLoginEnough: boolean) {
  let hasLogin = false
  const call = async ({ host }) => {
    if (host === 'down') throw new IpcError('refused', 'it is down')
    hasLogin = isLoginEnough
  }
  const fetch = vi.fn(async () => {
    if (!hasLogin) throw new FetchError('refused', status)
  })
  const fetching = fetchAfterLogin(fetch, { call }, QUORUMS)('http://jn2/getJournal?jid=c', {})
  const [{ status: outcome }] = await Promise.allSettled([fetching])
  return [outcome, fetch.mock.calls.length]
}

test('only a forbidden download is repeated, once, after a login at the peers', async () => {
  expect(await download(403, true)).toEqual(['fulfilled', 2])
  expect(await download(403, false)).toEqual(['rejected', 2])
  expect(await download(404, true)).toEqual(['rejected', 1])
})
