import { Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { adviceOnRights } from './advice-on-rights.ts'

test('a user who lacks permissions is advised to run kinit if Kerberos is on, and sudo if it is off', () => {
  const conf = Configuration.fromEntries([
    ['dfs.namenode.keytab.file', '/etc/nn.keytab'],
    ['dfs.namenode.kerberos.principal', 'nn/_HOST@EXAMPLE.COM'],
  ])
  expect(adviceOnRights({ conf, user: 'alice' })).toContain('not as alice: sudo -u hdfs')
  expect(adviceOnRights({ conf, user: 'hdfs' })).not.toContain('sudo -u hdfs')
  const told = adviceOnRights({ conf, user: 'hdfs', logIn: async () => expect.unreachable() })
  expect(told).toContain('kinit -k -t /etc/nn.keytab nn/$(hostname -f)@EXAMPLE.COM')
  expect(told).not.toContain('sudo')
})
