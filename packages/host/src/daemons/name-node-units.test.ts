import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { UNIT_RULES, applyRules } from '@baton/diagnosis/check'
import { Configuration } from '@baton/hadoop'
import { createNodeRuntime } from '@baton/runtime/node'
import { findDetachedNameNodes } from './name-node-processes.ts'
import { nameNodeUnits } from './name-node-units.ts'

let root = ''
beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'baton-units-'))
  const files = {
    'etc/hadoop-namenode.service': '[Service]\nRestart=no\n',
    'lib/hadoop-namenode.service': '[Service]\nRestart=always\n',
    'lib/hdfs-namenode@.service': '[Service]\nRestart=no\n',
    'etc/hdfs-namenode@.service.d/own.conf': '[Service]\nRestart=on-failure\n',
    'lib/hadoop-secondarynamenode.service': '[Service]\n',
    'lib/namenode.service': '[Service]\nType=simple\n',
  }
  writeFiles(root, files)
})
afterAll(() => rmSync(root, { recursive: true }))

test('baton check reports a systemd unit that would not restart its NameNode after a failure', async () => {
  const units = await unitsOn('192.0.2.1')
  const found = applyRules(UNIT_RULES, { units, processes: [] }).map(({ why }) =>
    why.replace(/:.*/, ''),
  )
  expect(found.sort()).toEqual(['"no" in hadoop-namenode.service', '"no" in namenode.service'])
})

test('baton check ignores such a unit on a host that has no NameNode', async () => {
  expect(await unitsOn('192.0.2.3')).toEqual([])
})

test.each([
  ['start-dfs.sh in a login', 1, 'session-3.scope', '', true],
  [
    'start-dfs.sh over ssh without a login session',
    1,
    'ssh.service',
    'MainPID=5\nRestart=on-failure',
    true,
  ],
  ['an init script', 1, 'hdfs.service', 'MainPID=0\nRestart=no', true],
  ['a unit that restarts it', 1, 'hdfs.service', 'MainPID=7\nRestart=always', false],
  ['a unit that misses exit code 1', 1, 'hdfs.service', 'MainPID=7\nRestart=on-abnormal', true],
  ['a supervisor', 5, 'supervisor.service', 'MainPID=5\nRestart=no', false],
])(
  'baton check knows whether anything restarts a NameNode from %s',
  async (_, parent, group, stdout, isWarned) => {
    const args = ['java', '-Dproc_namenode']
    const nameNode = { pid: 7, parentPid: parent, args, cgroup: `/system.slice/${group}` }
    const io = {
      env: {},
      host: async () => ({ processes: async () => [nameNode], read: async () => 'systemd\n' }),
      runtime: async () => ({ exec: { run: async () => ({ stdout }) } }),
    }
    const found = applyRules(UNIT_RULES, {
      units: [],
      processes: await findDetachedNameNodes(io),
    })
    expect(found.map(({ rule }) => rule)).toEqual(isWarned ? ['namenode-not-supervised'] : [])
  },
)

function unitsOn(address: string) {
  const io = {
    localAddresses: () => [address],
    runtime: async () => ({
      clock: createNodeRuntime().clock,
      network: { resolve: async host => [host] },
    }),
  }
  const conf = Configuration.fromEntries(
    Object.entries({
      'dfs.nameservices': 'ns',
      'dfs.ha.namenodes.ns': 'nn1,nn2',
      'dfs.namenode.rpc-address.ns.nn1': '192.0.2.1:8020',
      'dfs.namenode.rpc-address.ns.nn2': '192.0.2.2:8020',
    }),
  )
  return nameNodeUnits(
    io,
    conf,
    ['etc', 'none', 'lib'].map(name => join(root, name)),
  )
}

function writeFiles(directory, files) {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true })
    writeFileSync(join(directory, name), text)
  }
}
