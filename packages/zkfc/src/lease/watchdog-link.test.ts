import { NetworkError } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { WatchdogLink } from './watchdog-link.ts'

test('the watchdog keeps the last address of a JournalNode while its name does not resolve', async () => {
  const sim = new Simulation({ seed: 1 })
  const orders = []
  let ip = '192.0.2.1'
  const resolve = async host => {
    if (ip === undefined) throw new NetworkError('ENOTFOUND', { host, port: 0 }, 'no such name')
    return [ip]
  }
  sim.host('nn1').spawn('zkfc', ({ clock, logger }) => {
    new WatchdogLink({
      runtime: { clock, logger, network: { resolve } },
      startWatchdog: ({ onReport }) => ({
        send(order) {
          orders.push(order)
          onReport({ kind: 'received' })
        },
      }),
      journalNodes: [{ host: 'jn1', port: 8485 }],
      nameNodes: [],
    }).start({ host: 'nn1', port: 8019 })
  })
  const addressesWith = async next => {
    ip = next
    await sim.runFor(12_000)
    return orders
      .at(-1)
      .journalNodes.flat()
      .map(({ host }) => host)
  }
  expect(await addressesWith('192.0.2.1')).toEqual(['192.0.2.1'])
  expect(await addressesWith(undefined)).toEqual(['192.0.2.1'])
  expect(await addressesWith('192.0.2.2')).toEqual(['192.0.2.2'])
})
