import { readFileSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { run } from '../../../packages/cli/test/test-io.ts'
import { canConnect, until } from '../../support/child.ts'
import { IDS, Rig } from './rig.ts'

/*
 * Runs `baton fence test` on real processes. nn2 has a loopback address of its own, which stands for
 * a second host. Each test continues where the previous one ended.
 */

const SECOND_HOST = '127.0.0.2'
const REALLY = ['fence', 'test', '--really']
let rig: Rig

beforeAll(async () => {
  rig = await Rig.create('fence-test', { core: { 'ha.zookeeper.session-timeout.ms': '20000' } })
  const file = join(rig.conf, 'hdfs-site.xml')
  const { rpc, http } = rig.ports.nn2
  const ofNn2 = new RegExp(`127.0.0.1(?=:(${rpc}|${http})<)`, 'g')
  writeFileSync(file, readFileSync(file, 'utf8').replace(ofNn2, SECOND_HOST))
  for (const id of IDS) rig.startNameNode(id)
  rig.startController('nn1', [], ['env', 'PROFILE=of-the-controller'])
  await rig.untilActive('nn1')
  rig.startController('nn2')
  await rig.untilHeard('nn2', 'lockHeldByOther')
})
afterAll(() => rig.stop())

const switchTo = (id: string) =>
  until(
    `${id} is active`,
    async () =>
      (await rig.baton(['haadmin', '-failover', id === 'nn1' ? 'nn2' : 'nn1', id])).exitCode === 0,
  )

test('a check runs with the environment of the local controller', async () => {
  const { stdout, exitCode } = await rig.baton([
    ...['-D', 'dfs.ha.fencing.methods=shell(off)'],
    ...['-D', 'baton.fencing.shell.checks=shell(off) => echo $PROFILE'],
    ...['fence', 'test', 'nn2', '--json'],
  ])
  expect(JSON.parse(stdout).methods).toMatchObject([
    { environment: 'controller', output: 'of-the-controller' },
  ])
  expect(exitCode).toBe(0)
})

test.each([
  ['nn1', 'nn2', 'y\n', 'nn1 is the active NameNode'],
  ['nn2', 'nn1', '', 'you did not agree'],
  ['nn2', 'nn2', 'y\n', "Run this on another NameNode's host"],
])(
  '--really %s on the host of %s with the answer %j fences nothing: %s',
  async (id, own, answer, reason) => {
    const { stdout, exitCode } = await rig.baton(
      [`-Ddfs.ha.namenode.id=${own}`, ...REALLY, id],
      answer,
    )
    expect([exitCode, stdout, rig.fenced]).toEqual([1, expect.stringContaining(reason), []])
  },
)

test('--really does not fence a standby that has become active during the question', async () => {
  const readLine = () => switchTo('nn2').then(() => 'y')
  const io = { readLine, processUser: userInfo().username }
  const { rc, stdout } = await run(['--conf', rig.conf, ...REALLY, 'nn2'], { io })
  expect([rc, stdout, rig.fenced]).toEqual([
    1,
    expect.stringContaining('not run: nn2 is the active'),
    [],
  ])
})

test('--really refuses a standby whose host has the only coordination server', async () => {
  const { stdout, exitCode } = await rig.baton([...REALLY, 'nn1'], 'y\n')
  expect([exitCode, stdout, rig.fenced]).toEqual([1, expect.stringContaining('no majority'), []])
  await switchTo('nn1')
})

test('--really exposes a method that reports success without fencing', async () => {
  const methods = ['-D', 'dfs.ha.fencing.methods=shell(false)\nshell(sleep 0)']
  const { stdout, exitCode } = await rig.baton([...methods, ...REALLY, 'nn2'], 'y\n')
  expect(stdout).toContain('shell(sleep …) reported success, but nn2 still accepts connections')
  expect(exitCode).toBe(1)
})

test('--really fences the standby after a confirmation, and the active NameNode stays active', async () => {
  const { stdout, exitCode } = await rig.baton([...REALLY, 'nn2'], 'y\n')
  expect([exitCode, stdout, rig.fenced]).toEqual([
    0,
    expect.stringContaining('has fenced nn2'),
    ['nn2'],
  ])
  expect(await canConnect(SECOND_HOST, rig.ports.nn2.rpc)).toBe(false)
  expect(await rig.probe.state('nn1', 10_000)).toBe('active')
})
