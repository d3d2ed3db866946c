import { Configuration } from '@baton/hadoop'
import { NetworkError } from '@baton/runtime'
import { expect, test } from 'vitest'
import { listenFailure, requireAddress } from './start-failure.ts'

const conf = Configuration.fromEntries([
  ['dfs.nameservices', 'c1'],
  ['dfs.ha.namenodes.c1', 'nn1,nn2'],
  ['dfs.namenode.rpc-address.c1.nn1', 'h:8020'],
  ['dfs.namenode.servicerpc-address.c1.nn1', 'h:8021'],
])
const nn1 = { nameserviceId: 'c1', namenodeId: 'nn1' }

test('the error for a NameNode without an address names the key, the file and the known IDs', () => {
  requireAddress(conf, nn1, '/conf')
  const nn3 = { nameserviceId: 'c1', namenodeId: 'nn3' }
  expect(() => requireAddress(conf, nn3, '/conf/')).toThrow(
    'dfs.namenode.rpc-address.c1.nn3 is not set: set it in /conf/hdfs-site.xml,' +
      ' or pass another --id (dfs.ha.namenodes.c1 lists nn1, nn2)',
  )
})

test.each([
  [8020, 'EADDRINUSE', /^dfs\.namenode\.rpc-address\.c1\.nn1 = "h:8020" .*: port 8020 is in use/],
  [8021, 'EADDRINUSE', /^dfs\.namenode\.servicerpc-address\.c1\.nn1 .*: port 8021 is in use/],
  [8020, 'ENOTFOUND', /the host name "h" does not resolve$/],
  [8020, 'EMFILE', /: too many$/],
])(
  'if the NameNode cannot listen on port %i (%s), the error names the key and the cause',
  (port, code, text) => {
    const error = new NetworkError(code, { host: 'h', port }, 'too many')
    expect(listenFailure(conf, nn1, error)).toMatch(text)
  },
)

test('listenFailure explains only errors from listening on an address that is in the configuration', () => {
  const other = new NetworkError('EADDRINUSE', { host: 'h', port: 1 }, '')
  expect(listenFailure(conf, nn1, other)).toBeUndefined()
  expect(listenFailure(conf, nn1, new Error('x'))).toBeUndefined()
})
