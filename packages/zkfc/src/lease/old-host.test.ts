import { IpcError, RemoteException } from '@baton/hadoop'
import { NetworkError, sleep } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { isSilent } from '../core/lease/lease-as-fence.ts'
import { checkOldHost } from './old-host.ts'

const errorOf = (type, fields = {}) => Object.assign(Object.create(type.prototype), fields)

/**
 * Checks a host with one address for each entry of `codes`. An entry lists the outcomes of the
 * attempts to connect, and its last one repeats. `answer` plays the old controller.
 */
async function check(codes, { answer = () => ({}), abortMs = undefined } = {}) {
  const sim = new Simulation({ seed: 1 })
  const attempts = new Map()
  const seen = { openCount: 0 }
  sim.host('h2').spawn('zkfc', async ({ clock }) => {
    const connect = async (address, { signal, timeoutMs }) => {
      const key = JSON.stringify(address)
      const outcomes = codes[address.host.at(-1)].split(' ')
      const code = outcomes[attempts.get(key) ?? 0] ?? outcomes.at(-1)
      attempts.set(key, (attempts.get(key) ?? 0) + 1)
      if (code === 'ETIMEDOUT') await sleep(clock, timeoutMs, signal)
      if (code !== 'ok') throw new NetworkError(signal.aborted ? 'ABORTED' : code, address, '')
      seen.openCount += 1
      return { close: () => (seen.openCount -= 1) }
    }
    const network = { resolve: async () => codes.map((_code, at) => `192.0.2.${at}`), connect }
    const ipc = { call: async ({ port }) => answer(port) }
    const stop = new AbortController()
    if (abortMs !== undefined) clock.after(abortMs, () => stop.abort())
    const begunMs = clock.now()
    const address = { host: 'h1', port: 8020, zkfcPort: 8019 }
    const host = await checkOldHost({ clock, network, ipc }, address, stop.signal)
    Object.assign(seen, { host, tookMs: Math.round(host.atMs - begunMs) })
  })
  await sim.runUntil(() => seen.host !== undefined)
  expect(seen.openCount).toBe(0)
  return seen
}

test.each([
  ['its route was withdrawn', ['ENETUNREACH'], 'silent', 240],
  [
    'it does not answer, and its IPv6 address has no route',
    ['ETIMEDOUT', 'ENETUNREACH'],
    'silent',
    240,
  ],
  ['it refuses at its only address with a route', ['ECONNREFUSED', 'ENETUNREACH'], 'refuses', 240],
  ['it refuses at all addresses', ['ECONNREFUSED', 'ECONNREFUSED'], 'refuses', 0],
  ['this process may not connect', ['EACCES'], 'unknown', 0],
  ['this process may not connect to one address', ['ETIMEDOUT', 'EACCES'], 'unknown', 240],
  [
    'it refuses once, and is then silent',
    ['ECONNREFUSED ENETUNREACH', 'ETIMEDOUT'],
    'refuses',
    240,
  ],
  ['it resets the connection', ['ECONNRESET'], 'accepts', 0],
  ['one of its addresses accepts', ['ETIMEDOUT', 'ECONNREFUSED', 'ok'], 'accepts', 0],
  ['two attempts are lost', ['ETIMEDOUT ETIMEDOUT ok'], 'accepts', 160],
  ['its name has no address', [], 'unknown', 240],
])('if %s (%j), the old host is seen as "%s" after %i ms', async (_, codes, state, tookMs) => {
  const seen = await check(codes)
  expect(seen).toMatchObject({ tookMs, host: { nameNodePort: state, controllerPort: state } })
  expect(isSilent(seen.host)).toBe(state === 'silent')
  expect('controller' in seen.host).toBe(state === 'accepts')
})

test('a check that is canceled does not find the old host silent', async () => {
  const { host } = await check(['ETIMEDOUT'], { abortMs: 100 })
  expect(host).toMatchObject({ nameNodePort: 'unknown', controllerPort: 'unknown' })
})

const failsWith = error => () => Promise.reject(error)
const NO_PROTOCOL = { className: 'org.apache.hadoop.ipc.RpcNoSuchProtocolException' }

test.each([
  ['has frozen its NameNode', port => ({ lease: { isFrozen: port === 8019 } }), 'hasFrozen'],
  ['has not frozen it', () => ({ lease: { isFrozen: false } }), 'hasNotFrozen'],
  ['has no lease', () => ({}), 'hasNoLease'],
  ["is Hadoop's", failsWith(errorOf(RemoteException, NO_PROTOCOL)), 'hasNoLease'],
  ['refuses the question', failsWith(errorOf(RemoteException)), undefined],
  ['does not answer', failsWith(errorOf(IpcError)), undefined],
])('the check reports an old controller that %s', async (_, answer, controller) => {
  expect((await check(['ok'], { answer })).host.controller).toBe(controller)
})
