import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Rig } from './rig.ts'

/* Runs `baton check` on a real cluster, whose files it compares with the running daemons. */

let rig: Rig
beforeAll(async () => {
  rig = await Rig.start('check', { core: { 'ha.zookeeper.session-timeout.ms': '20000' } })
})
afterAll(() => rig.stop())

interface Finding {
  readonly severity: string
  readonly key: string
  readonly why: string
}

async function check(conf: string): Promise<{ exitCode: number; findings: readonly Finding[] }> {
  const { exitCode, stdout, text } = await rig.baton(['--conf', conf, 'check', '--json'])
  expect(stdout, text).not.toBe('')
  return { exitCode, findings: JSON.parse(stdout).findings }
}

test('baton check on a correct cluster only warns that there is a single server and a single JournalNode', async () => {
  const { exitCode, findings } = await check(rig.conf)
  expect(findings.map(({ severity, key }) => `${severity} ${key}`)).toEqual([
    'warning ha.zookeeper.quorum',
    'warning dfs.namenode.shared.edits.dir',
    // The rig's fencing command has arguments.
    'notice dfs.ha.fencing.methods',
  ])
  expect(exitCode).toBe(1)
})

test('baton check reports a configuration file that differs from what a running controller uses', async () => {
  const changed = join(rig.directory, 'changed')
  cpSync(rig.conf, changed, { recursive: true })
  const file = join(changed, 'hdfs-site.xml')
  const { zkfc } = rig.ports.nn1
  writeFileSync(file, readFileSync(file, 'utf8').replace(`<value>${zkfc}<`, `<value>${zkfc + 1}<`))
  const { exitCode, findings } = await check(changed)
  expect(findings).toContainEqual(
    expect.objectContaining({
      severity: 'error',
      key: 'dfs.ha.zkfc.port.mycluster.nn1',
      why: expect.stringContaining(`ActiveStandbyElectorLock has port ${zkfc}`),
    }),
  )
  expect(exitCode).toBe(2)
})

test('baton check names the key if the files point to another parent znode than the controllers use', async () => {
  const key = 'ha.zookeeper.parent-znode'
  const { stdout } = await rig.baton(['-D', `${key}=/misspelt`, 'check', '--json'])
  expect(JSON.parse(stdout).findings).toContainEqual(
    expect.objectContaining({ rule: 'wrong-coordination', key }),
  )
})

test('baton check names a breadcrumb that holds no record of a NameNode', async () => {
  const znode = '/hadoop-ha/mycluster/ActiveBreadCrumb'
  const [, quorum] = /ha.zookeeper.quorum<.*?<value>([^<]*)/s.exec(
    readFileSync(join(rig.conf, 'core-site.xml'), 'utf8'),
  )
  await rig.baton(['zkcli', '-server', quorum, 'set', znode, 'nn1'])
  const { exitCode, findings } = await check(rig.conf)
  expect(findings).toContainEqual(
    expect.objectContaining({ rule: 'znode-unreadable', about: znode }),
  )
  expect(exitCode).toBe(2)
})

test('baton check reports that the coordination service does not answer', async () => {
  await rig.server.kill()
  const { findings } = await check(rig.conf)
  const silent = findings.filter(({ why }) => /cannot be reached at/.test(why))
  expect(silent.map(({ key }) => key)).toEqual(['ha.zookeeper.quorum'])
})
