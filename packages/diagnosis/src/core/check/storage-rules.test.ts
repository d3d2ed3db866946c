import { Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { applyRules } from './findings.ts'
import { listStorages, STORAGE_RULES } from './storage-rules.ts'

const MOVED = { 'hadoop.tmp.dir': '/srv' }

test.each([
  [MOVED, { '/tmp/hadoop-hdfs/dfs/name': 'data' }, 'name-directory-hidden'],
  [MOVED, { '/tmp/hadoop-hdfs/dfs/data': 'data' }, 'data-directory-hidden'],
  [MOVED, { '/tmp/hadoop-hdfs/dfs/name': 'unknown' }, 'name-directory-perhaps-hidden'],
  [MOVED, { '/tmp/hadoop-hdfs/dfs/name': 'data', '/srv/dfs/name': 'data' }, undefined],
  [{}, { '/var/lib/hadoop/name': 'data' }, 'name-directory-hidden'],
])('with the keys %j and the directories %j, baton check finds %s', (keys, disk, rule) => {
  const conf = Configuration.fromEntries(Object.entries(keys))
  const storages = listStorages(
    conf,
    [{ nameserviceId: 'ns', namenodeId: 'nn1' }],
    ['/tmp/hadoop-hdfs'],
  )
  const paths = storages.flatMap(({ used, unused }) => [...used, ...unused])
  const contents = new Map(paths.map(path => [path, disk[path] ?? 'nothing']))
  expect(applyRules(STORAGE_RULES, { conf, storages, contents })[0]?.rule).toBe(rule)
})
