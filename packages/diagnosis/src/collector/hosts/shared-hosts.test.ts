import { expect, test } from 'vitest'
import { adviseStart } from '../../core/status/advice/silent-daemons.ts'
import { groupByHost, withoutRepeatedAnswers } from './shared-hosts.ts'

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

test('a JournalNode counts once, although two names lead to it', async () => {
  const clock = { now: () => 0, after: () => () => {} }
  const network = { resolve: async name => IPS[name] }
  const addresses = ['nn1:8485', 'zk1:8485', 'zk1:8486', 'nn2:8485']
  const nodes = addresses.map(address => ({ address, answer: { kind: 'answered' } }))
  const counted = await withoutRepeatedAnswers({ clock, network }, nodes)
  expect(counted.filter(({ answer }) => answer.kind === 'silent')).toMatchObject([
    { address: 'zk1:8485', answer: { why: expect.stringContaining('as nn1:8485') } },
  ])
  expect(adviseStart({}, 'journalnode', 'zk1', counted[1].answer)).toMatch(
    /^zk1 leads to the same JournalNode as nn1:8485, so correct that name/,
  )
})
