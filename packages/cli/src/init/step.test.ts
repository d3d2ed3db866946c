import { createNodeRuntime } from '@baton/runtime/node'
import { expect, test, vi } from 'vitest'
import { BY_HAND, remembering } from '../../../setup/test/init-layouts.ts'
import { FOLDER, type SimulatedHdfs } from '../../../setup/test/simulated-hdfs.ts'
import { run } from '../../test/test-io.ts'

const before = remembering()

/** Runs a step on a simulated host, as in `h2 undo`. */
function step(cluster: SimulatedHdfs, line: string) {
  const [name, ...words] = line.split(' ')
  const host = cluster.host(name)
  const runtime = { ...createNodeRuntime(), ...cluster.runtimeOf(host) }
  const io = { processUser: 'root', host: async () => host, runtime: async () => runtime }
  return run(['init', '--like', FOLDER, '--step', ...words], { io })
}

test('step convert stops the NameNode only if the other hosts are prepared', async () => {
  const cluster = await before(BY_HAND, 'h1 convert')
  const host = cluster.host('h1')
  const { pid } = host.daemon('namenode')
  cluster.silent.add('h3')
  expect([(await step(cluster, 'h1 convert')).rc, host.daemon('namenode').pid]).toEqual([1, pid])
  expect((await step(cluster, 'h1 convert --allow-differences')).rc).toBe(2)
  cluster.silent.clear()
  host.sleep = async ms => {
    host.nowMs += ms
    cluster.settle()
  }
  expect([(await step(cluster, 'h1 convert')).rc, host.daemon('namenode').isHa]).toEqual([0, true])
})

test.each([[[]], [['--allow-differences']]])(
  'step undo passes only %j on to the switchover',
  async flags => {
    const cluster = await before(BY_HAND, 'h2 undo')
    const baton = vi.spyOn(cluster, 'baton')
    expect((await step(cluster, ['h2 undo', ...flags].join(' '))).rc).toBe(0)
    expect(baton).toHaveBeenCalledWith([
      'switchover',
      'nn1',
      '--reason',
      expect.any(String),
      ...flags,
    ])
  },
)

test('--allow-differences does not let step undo begin on the wrong host', async () => {
  const cluster = await before(BY_HAND, 'h2 undo')
  const { rc, stderr } = await step(cluster, 'h1 undo --allow-differences')
  expect([rc, stderr]).toEqual([1, expect.stringContaining('h2 still runs its daemons')])
  expect(cluster.host('h1').daemon('zkfc')).toBeDefined()
})
