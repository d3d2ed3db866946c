/** The parts have tests of their own. These check that a whole controller connects them. */
import { JournalEpochs } from '@baton/journal'
import { readFile, replaceFile } from '@baton/runtime'
import { expect, test } from 'vitest'
import { ask } from '../../../../packages/zkfc/test/support/ask.ts'
import { World } from '../../../../packages/zkfc/test/support/world.ts'

test("the NameNode's hosts file lists the JournalNodes and the other NameNode", async () => {
  const world = new World({
    controller: ({ network }) => ({
      env: { BATON_NAMENODE_HOSTS_FILE: '/etc/shared' },
      openJournal: (conf, id) => JournalEpochs.open(conf, id, network),
    }),
  })
  const { disk } = world.sim.host('nn1').spawn('shell', () => new Promise(() => {})).runtime
  await ask(world.sim, async () => {
    await disk.makeDirectory('/etc')
    for (const path of ['/etc/hosts', '/etc/shared']) await replaceFile(disk, path, Buffer.from(''))
    return true
  })
  await world.startAll()
  await world.sim.runFor(6_000)
  const bytes = await ask(world.sim, () => readFile(disk, '/etc/shared', 1000))
  const lines = new TextDecoder().decode(bytes).trim().split('\n')
  expect(lines.map(line => line.split(' ').slice(0, 2))).toEqual(
    ['j1', 'j2', 'j3', 'nn2'].map(name => [world.sim.host(name).ip, name]),
  )
})

test.each([
  [['zk1'], ['nn2 cannot get the lock']],
  [['zk2', 'zk3'], []],
])(
  'if zk1 outweighs the other servers and the disks of %j hang, the obstacles are %j',
  async (hosts, expected) => {
    const world = new World({ weights: [3, 1, 1] })
    await world.startAll()
    await world.sim.runFor(5_000)
    for (const host of hosts) world.sim.host(host).disk.hang()
    await world.sim.runFor(16_000)
    const answer = await ask(world.sim, control =>
      control.getControllerStatus({ host: 'nn2', port: 8019 }, { checksTakeover: true }),
    )
    const obstacles = answer.value.takeover.obstacles
    expect(obstacles.map(({ text }) => text)).toEqual(
      expected.map(text => expect.stringContaining(text)),
    )
  },
)
