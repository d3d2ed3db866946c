import { Configuration } from '@baton/hadoop'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { expect, test } from 'vitest'
import { adviceOnRights } from './advice-on-rights.ts'
import { asPiped } from '../../../runtime/test/as-piped.ts'

test('a user who lacks permissions is advised to use sudo, and also kinit if Kerberos is on', () => {
  const conf = Configuration.fromEntries([
    ['dfs.namenode.keytab.file', '/etc/nn.keytab'],
    ['dfs.namenode.kerberos.principal', 'nn/_HOST@EXAMPLE.COM'],
  ])
  expect(asPiped(adviceOnRights(conf, { name: 'alice' }))).toContain('not as alice: sudo -u hdfs')
  expect(asPiped(adviceOnRights(conf, { name: 'hdfs', isNameNode: true }))).not.toContain(
    'sudo -u hdfs',
  )
  const secured = conf.with([['hadoop.security.authentication', 'kerberos']])
  const told = asPiped(adviceOnRights(secured, { name: 'alice@EXAMPLE.COM' }, batonCmd('check')))
  expect(told).toContain('kinit -k -t /etc/nn.keytab nn/$(hostname -f)@EXAMPLE.COM')
  expect(told).toContain('sudo -u hdfs baton check')
})

test('after a failed login with the keytab, the advice names the KDC instead of the same command', () => {
  const conf = Configuration.fromEntries([['hadoop.security.authentication', 'kerberos']])
  const told = asPiped(adviceOnRights(conf, { name: 'hdfs', failedKeytab: '/etc/nn.keytab' }))
  expect(told).toMatch(/nn.keytab has failed: check that a KDC/)
  expect(told).not.toContain('sudo')
})
