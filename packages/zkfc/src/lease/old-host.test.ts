import { NetworkError } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { isSilent } from '../core/lease/lease-as-fence.ts'
import { checkOldHost } from './old-host.ts'

test.each([
  [true, 'its route was withdrawn', ['ENETUNREACH']],
  [true, 'it does not answer, and its IPv6 address has no route', ['ETIMEDOUT', 'ENETUNREACH']],
  [false, 'it refuses at its only address with a route', ['ECONNREFUSED', 'ENETUNREACH']],
  [false, 'this process may not connect', ['EACCES']],
])('isSilent is %s for the old host if %s', async (expected, _, codes) => {
  const sim = new Simulation({ seed: 1 })
  const network = {
    resolve: async () => codes.map((_code, at) => `192.0.2.${at}`),
    connect: address => Promise.reject(new NetworkError(codes[address.host.at(-1)], address, '')),
  }
  let host
  sim.host('h2').spawn('zkfc', async ({ clock }) => {
    const address = { host: 'h1', port: 8020, zkfcPort: 8019 }
    host = await checkOldHost({ clock, network }, address, new AbortController().signal)
  })
  await sim.runUntil(() => host !== undefined)
  expect(isSilent(host)).toBe(expected)
})
