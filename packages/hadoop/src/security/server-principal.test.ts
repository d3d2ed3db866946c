import { expect, test } from 'vitest'
import { Configuration, nameNodeIdentity, ownPrincipal, promoteKeys } from '../index.ts'

test("_HOST in a NameNode's principal comes from the RPC address, not the service RPC address", async () => {
  const conf = Configuration.fromEntries([
    ['dfs.namenode.rpc-address.ns.nn1', 'Host1.example.com:8020'],
    ['dfs.namenode.servicerpc-address.ns.nn1', 'host1-internal.example.com:8022'],
    ['dfs.namenode.kerberos.principal', 'nn/_HOST@EXAMPLE.COM'],
  ])
  const own = promoteKeys(conf, 'ns', 'nn1')
  const network = { resolve: async () => [], reverse: async (ip: string) => ip }
  expect(await ownPrincipal(own, nameNodeIdentity(own), network)).toBe(
    'nn/host1.example.com@EXAMPLE.COM',
  )
})
