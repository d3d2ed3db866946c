import { Configuration } from '@baton/hadoop'
import { expect, test } from 'vitest'
import { applyRules } from './findings.ts'
import { JOURNAL_RULES, listStorages, STORAGE_RULES } from './storage-rules.ts'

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

test.each([
  [undefined, '/etc/hadoop', 1],
  ['/tmp/journal', '/tmp/copies/host1', 1],
  ['/var/tmp/journal', '/etc/hadoop', 1],
  ['${hadoop.tmp.dir}/journal', '/etc/hadoop', 1],
  ['/data/tmp/journal', '/etc/hadoop', 0],
  ['/tmpfs-free/journal', '/etc/hadoop', 0],
  ['/tmp/trial/journal', '/tmp/trial/conf', 0],
])('a journal in %s with site files in %s gets %i warnings', (path, directory, count) => {
  const conf = Configuration.fromEntries(path ? [['dfs.journalnode.edits.dir', path]] : [])
  expect(applyRules(JOURNAL_RULES, { conf, directory })).toHaveLength(count)
})
