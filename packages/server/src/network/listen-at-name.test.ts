import { NetworkError, silentLogger } from '@baton/runtime'
import { expect, test } from 'vitest'
import { listenAtName } from './listen-at-name.ts'

const ADDRESS = { host: 'zk1', port: 2888 }
const OWN = ['10.0.0.1', '10.0.0.2', '127.0.1.1']

async function listening() {
  const host = { answer: '10.0.0.1', open: new Set(), onDue: undefined }
  const clock = {
    every(_intervalMs, run) {
      host.onDue = run
      return () => (host.onDue = undefined)
    },
  }
  const refuse = code => Promise.reject(new NetworkError(code, ADDRESS, code))
  const listener = await listenAtName({ clock, logger: silentLogger }, ADDRESS, async () => {
    const ip = await host.answer
    if (ip === undefined) return refuse('ENOTFOUND')
    if (!OWN.includes(ip)) return refuse('EADDRNOTAVAIL')
    if (host.open.has(ip)) return refuse('EADDRINUSE')
    host.open.add(ip)
    return { address: ADDRESS, close: async () => void host.open.delete(ip) }
  })
  const openAfter = async answer => {
    host.answer = answer
    host.onDue()
    await new Promise(resolve => setImmediate(resolve))
    return [...host.open]
  }
  return { host, listener, openAfter }
}

test('a port follows its name, and no failed or wrong lookup closes an address', async () => {
  const { openAfter } = await listening()
  for (const answer of ['10.0.0.1', undefined, '192.0.2.1'])
    expect(await openAfter(answer)).toEqual(['10.0.0.1'])
  expect(await openAfter('127.0.1.1')).toContain('10.0.0.1')
  expect(await openAfter('10.0.0.2')).toContain('10.0.0.2')
})

test('closing the port also closes an address that is just being opened', async () => {
  const { host, listener, openAfter } = await listening()
  let answer
  await openAfter(new Promise(resolve => (answer = resolve)))
  const closed = listener.close()
  answer('10.0.0.2')
  await closed
  expect(host).toMatchObject({ open: new Set(), onDue: undefined })
})
