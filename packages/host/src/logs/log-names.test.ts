import { expect, test } from 'vitest'
import { chooseByOwner } from './log-names.ts'

test.each([
  'namenode-1',
  'prod-namenode.example.org',
  'namenode',
  'eu-gc-01',
  'Audit1.gc.org',
  'zkfc',
])('on the host %s, each daemon gets only its own log', host => {
  const own = {
    namenode: `hadoop-hdfs-namenode-${host}.log`,
    zkfc: `hadoop-cmf-hdfs-FAILOVERCONTROLLER-${host}.log.out`,
    server: `zookeeper-zk-server-${host}.out`,
  }
  const others = [
    `hadoop-hdfs-httpfs-${host}.log`,
    `hadoop-hdfs-namenode-${host}.gc.log`,
    'hadoop-hdfs-namenode-there.log',
  ]
  for (const [daemon, name] of Object.entries(own))
    expect(chooseByOwner([...Object.values(own), ...others], daemon, host)).toEqual([name])
})

test('a file without the name of this host belongs to the first daemon that it names', () => {
  const names = ['hadoop-hdfs-namenode.log', 'hadoop-hdfs-zkfc-namenode-2.log', 'namenode-gc.log']
  expect(chooseByOwner(names, 'namenode', 'namenode')).toEqual(['hadoop-hdfs-namenode.log'])
})
