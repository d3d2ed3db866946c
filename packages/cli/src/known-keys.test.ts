import { Configuration, promoteKeys } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { unknownKeyWarnings } from '@baton/diagnosis/settings'
import { run } from '../test/test-io.ts'

test('the warning for an unknown key names its file and a similar key, but not its value', () => {
  const conf = Configuration.fromEntries([
    ['baton.zkfc.onstop', 'keep'],
    ['baton.nonsense', '1'],
    ['baton.log.level', 'info'],
    ['dfs.nonsense', '1'],
  ])
  expect(unknownKeyWarnings(conf).map(({ text }) => text)).toEqual([
    'baton.zkfc.onstop (-D): no such key is known; did you mean baton.zkfc.on-stop?',
    'baton.nonsense (-D): no such key is known',
  ])
})

test('a baton.* key causes no warning if its suffix names an existing nameservice or NameNode', () => {
  const conf = Configuration.fromEntries([
    ['dfs.nameservices', 'ns'],
    ['dfs.ha.namenodes.ns', 'nn1,nn2'],
    ['baton.zkfc.http-address.ns.nn1', '9500'],
    ['baton.fencing.ssh.known-hosts.ns', 'strict'],
    ['baton.zkfc.http-address.ns.nn3', '9500'],
    ['baton.zkfc.http-adress.ns.nn1', '9500'],
    ['baton.journalnode.http.trust-user-name.ns', 'true'],
  ])
  expect(unknownKeyWarnings(conf).map(({ text }) => text.replace(/ \(.*known/, ''))).toEqual([
    'baton.zkfc.http-address.ns.nn3: "ns.nn3" is not a configured nameservice or NameNode',
    'baton.zkfc.http-adress.ns.nn1; did you mean baton.zkfc.http-address.ns.nn1?',
    'baton.journalnode.http.trust-user-name.ns: baton.journalnode.http.trust-user-name does not take a suffix',
  ])
  const own = promoteKeys(conf, 'ns', 'nn1')
  expect(own.get('baton.zkfc.http-address')).toBe('9500')
  expect(own.get('baton.fencing.ssh.known-hosts')).toBe('strict')
})

test('a command warns once about an unknown key and continues', async () => {
  const argv = ['-D', 'baton.log.levle=info', '-D', 'dfs.nameservices=']
  const found = await run(['haadmin', ...argv, '-getAllServiceState'])
  expect(found.stderr).toBe(
    'WARN: baton.log.levle (-D): no such key is known; did you mean baton.log.level?\n' +
      'Failed to get service IDs\n',
  )
})
