import { expect, test } from 'vitest'
import { Configuration } from './configuration.ts'
import { sensitiveKeys } from './secret-keys.ts'

const isWithheld = sensitiveKeys(Configuration.fromEntries([['dfs.nameservices', 'compass']]))

test.each([
  'fs.azure.sas.fixed.token.account.dfs.core.windows.net',
  'fs.obs.secret.key',
  'fs.cosn.userinfo.secretKey',
  'my.bmc.passwd',
  'my.bmc.passwd.compass',
])('%s is secret', key => {
  expect(isWithheld(key)).toBe(true)
})

test.each([
  'dfs.ha.namenodes.compass',
  'dfs.namenode.rpc-address.compass.nn1',
  'dfs.ha.fencing.ssh.private-key-files',
  'dfs.namenode.delegation.token.max-lifetime',
  'hadoop.security.token.service.use_ip',
  'hadoop.proxyuser.tokenizer.hosts',
  'fs.s3a.delegation.token.binding',
])('%s is not secret', key => {
  expect(isWithheld(key)).toBe(false)
})
