import { expect, test } from 'vitest'
import { trackEnsemble } from './track-ensemble.ts'

/** A fake client that answers each `getConfig` with the next entry of `configs`. */
function fakeClient(configs) {
  const fake = {
    state: 'connected',
    updates: [],
    onState: () => () => {},
    submit: ({ watch }, reply) => {
      fake.changed = watch
      reply(undefined, { data: Buffer.from(configs.shift()) })
    },
    updateServerList: servers => fake.updates.push(servers),
  }
  return fake
}

const FIRST = 'server.1=zk1:2888:3888:participant;0.0.0.0:2181\nversion='

test('trackEnsemble keeps the server list if the ensemble still has its initial config version', () => {
  const client = fakeClient([`${FIRST}100000000`])
  trackEnsemble(client, { connectString: 'zk.example:2181' })
  expect(client.updates).toEqual([])
})

test('trackEnsemble leaves the server list alone until the first reconfig, and updates it after each reconfig', () => {
  const second = 'server.4=[::1]:2888:3888:participant;[::1]:2182'
  const client = fakeClient([`${FIRST}0`, `${second}\n${FIRST}500000007`, `${FIRST}600000001`])
  const stop = trackEnsemble(client, { connectString: 'zk.example:2181' })
  expect(client.updates).toEqual([])
  client.changed()
  expect(client.updates).toEqual(['[::1]:2182,zk1:2181,zk.example:2181'])
  client.changed()
  expect(client.updates[1]).toBe('zk1:2181,zk.example:2181')
  stop()
  client.changed()
  expect(client.updates).toHaveLength(2)
})
