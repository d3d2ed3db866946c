import { Configuration, RemoteException } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { fetchDenial } from './refusal-facts.ts'

const conf = Configuration.fromEntries([['hadoop.security.authorization', 'true']])

test.each([
  ['security.authorize.AuthorizationException', 'the reason'],
  ['ipc.RetriableException', undefined],
  ['ipc.StandbyException', undefined],
  ['security.AccessControlException', undefined],
])("for the NameNode's %s, the denial by a service ACL is %s", async (name, denial) => {
  const error = new RemoteException(`org.apache.hadoop.${name}`, 'the reason', {})
  const ipc = { open: async () => ({ call: () => Promise.reject(error), close() {} }) }
  expect(await fetchDenial(ipc, { address: { host: 'nn2', port: 8020 }, conf }, 1000)).toBe(denial)
})
