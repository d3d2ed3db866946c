import { expect, test } from 'vitest'
import { groupByHost } from './shared-hosts.ts'

const IPS = { nn1: ['10.0.0.1'], zk1: ['10.0.0.1'], nn2: ['10.0.0.2'], localhost: ['127.0.0.1'] }

test('names are grouped by IP address, and a name server that is silent is not waited for', async () => {
  const clock = {
    now: () => 0,
    after: (_, run) => {
      const timer = setImmediate(run)
      return () => clearImmediate(timer)
    },
  }
  const network = { resolve: async name => IPS[name] ?? new Promise(() => {}) }
  const find = names => groupByHost({ clock, network }, ['10.0.0.2'], names)
  expect(await find(['nn1', 'nn2', 'zk1', 'nn1', 'jn3', 'localhost'])).toMatchObject([
    { names: ['nn1', 'zk1'], isLocal: false },
    { names: ['nn2'], isLocal: true },
    { names: ['jn3'], isLocal: false },
    { names: ['localhost'], isLocal: true },
  ])
})
