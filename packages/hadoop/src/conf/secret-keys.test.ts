import { expect, test } from 'vitest'
import { Configuration } from './configuration.ts'
import { sensitiveKeys } from './secret-keys.ts'

const isWithheld = sensitiveKeys(Configuration.fromEntries([['dfs.nameservices', 'overpass']]))

test.each([
  'fs.azure.sas.fixed.token.account.dfs.core.windows.net',
  'fs.obs.secret.key',
  'fs.cosn.userinfo.secretKey',
  'zk-dt-secret-manager.digest.auth',
  'my.bmc.passwd',
  'my.bmc.passwd.overpass',
])('%s is secret', key => {
  expect(isWithheld(key)).toBe(true)
})

test.each([
  'dfs.ha.namenodes.overpass',
  'dfs.namenode.rpc-address.overpass.nn1',
  'dfs.ha.fencing.ssh.private-key-files',
  'dfs.namenode.delegation.token.max-lifetime',
  'hadoop.security.token.service.use_ip',
  'hadoop.proxyuser.tokenizer.hosts',
  'fs.s3a.delegation.token.binding',
  'fs.s3a.bucket.compass.endpoint',
  'zk-dt-secret-manager.zkConnectionString',
  'hadoop.security.secret-manager.key-length',
  'hadoop.security.group.mapping.ldap.bind.password.alias',
  'hadoop.http.authentication.jwt.cookie.name',
  'hadoop.http.authentication.signer.secret.provider.zookeeper.connection.string',
])('%s is not secret', key => {
  expect(isWithheld(key)).toBe(false)
})
