import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { PlayedGssapi } from '../../security/test/played-gssapi.ts'
import { kerberosLogin } from './sasl.ts'

test('without canonicalizeHostName, a login goes on while the reverse lookup is unanswered', async () => {
  const sim = new Simulation({ seed: 1, failOnCrash: true })
  const gssapi = new PlayedGssapi()
  const network = { resolve: async () => ['10.0.0.9'], reverse: () => new Promise(() => {}) }
  const begin = kerberosLogin({ gssapi, canonicalizeHostName: false })
  sim.host('client').spawn('login', async runtime => {
    await begin({ host: 'zk1', port: 2181 }, { ...runtime, network }).evaluate()
  })
  await sim.runFor(2_000)
  expect(gssapi.asked).toEqual(['zookeeper/zk1@EXAMPLE.TEST'])
})
