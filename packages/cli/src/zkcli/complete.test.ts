import type { ZooKeeper } from '@baton/client'
import { expect, test } from 'vitest'
import { complete } from './complete.ts'

const many = Array.from({ length: 300 }, (_, at) => `n${at}`)
const TREE: Readonly<Record<string, readonly string[]>> = {
  '/': ['hadoop-ha', 'hbase', 'zookeeper'],
  '/hadoop-ha': ['mycluster'],
  '/hadoop-ha/mycluster': ['ActiveBreadCrumb', 'ActiveStandbyElectorLock'],
  '/zookeeper': many,
}
const zk = {
  getChildren: async (path: string) => ({ children: TREE[path] ?? [] }),
} as unknown as ZooKeeper

test.each<readonly [string, readonly string[]]>([
  ['', expect.arrayContaining(['ls', 'get', 'quit'])],
  ['get', ['get', 'getAllChildrenNumber', 'getEphemerals', 'getAcl']],
  ['wh', ['whoami ']],
  ['help who', ['whoami ']],
  ['ls -', ['-s', '-w', '-R', '-json']],
  ['ls /h', ['/hadoop-ha', '/hbase']],
  ['ls /z', ['/zookeeper/']],
  ['get -s "/hadoop-ha/', ['/hadoop-ha/mycluster/']],
  ['get /hadoop-ha/mycluster/', ['/hadoop-ha/mycluster/Active']],
  ['get /hadoop-ha/mycluster/ActiveB', ['/hadoop-ha/mycluster/ActiveBreadCrumb ']],
  ['ls /zookeeper/n', expect.arrayContaining(['/zookeeper/n0', 'and 200 more'])],
  ['ls /nope/', []],
  ['set /hbase va', []],
])('pressing Tab after %j in zkcli offers %j', async (line, expected) => {
  const [found] = await complete(line, zk)
  expect(found).toEqual(expected)
})

test('tab completion offers no znode paths while zkcli is not connected to a server', async () => {
  expect(await complete('ls /', undefined)).toEqual([[], ''])
})
