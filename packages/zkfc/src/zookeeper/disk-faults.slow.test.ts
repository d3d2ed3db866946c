import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { World } from '../../test/support/world.ts'
import { findBlockingDisks } from './disk-faults.ts'

const serversOn = (...hosts) => hosts.map((host, at) => `server.${at}=${host}:2888:3888`).join('\n')
const THREE = serversOn('zk0', 'zk1', 'zk2')
const HEAVY_FIRST = '\ngroup.1=0:1:2\nweight.0=3'
const RULES = {
  unread: '',
  plain: serversOn('private0', 'private1', 'private2'),
  'of five': serversOn('zk0', 'zk1', 'zk2', 'zk3', 'zk4'),
  'with an observer': `${THREE}:observer`,
  weighted: THREE + HEAVY_FIRST,
  'weighted, with other names': serversOn('private0', 'private1', 'private2') + HEAVY_FIRST,
  grouped: `${THREE}\ngroup.1=0\ngroup.2=1:2`,
}

test.each([
  ['unread', ['hung', 'fine', 'fine'], []],
  ['unread', ['dead', 'fine', 'fine'], []],
  ['unread', ['hung', 'full', 'dead'], ['zk0:2181', 'zk1:2181']],
  ['plain', ['dead', 'fine', 'fine'], []],
  ['plain', ['hung', 'full', 'dead'], ['zk0:2181', 'zk1:2181']],
  ['of five', ['hung', 'full', 'fine'], []],
  ['with an observer', ['fine', 'fine', 'hung'], []],
  ['with an observer', ['hung', 'fine', 'fine'], ['zk0:2181']],
  ['weighted', ['fine', 'hung', 'full'], []],
  ['weighted', ['hung', 'fine', 'fine'], ['zk0:2181']],
  ['weighted, with other names', ['fine', 'hung', 'full'], []],
  ['grouped', ['fine', 'full', 'fine'], ['zk1:2181']],
])(
  'with the rule "%s" and the servers %j, the disks of %j block',
  async (rule, states, expected) => {
    const sim = new Simulation({ seed: 1, failOnCrash: true })
    for (const [at, state] of states.entries()) {
      sim.host(`zk${at}`).spawn('server', async ({ network }) => {
        await network.listen({ host: '0.0.0.0', port: 2181 }, link => {
          link.onData = () => {
            link.send(Buffer.from(`Mode: follower\nDisk: ${state}\n`))
            link.close()
          }
        })
      })
      if (state === 'dead') sim.network.isolate(`zk${at}`)
    }
    await sim.runFor(100)
    let found
    sim.host('nn2').spawn('zkfc', async runtime => {
      found = await findBlockingDisks(
        runtime,
        { quorum: 'zk0,zk1,zk2', tls: undefined },
        RULES[rule],
      )
    })
    await sim.runFor(100)
    expect(found).toEqual(expected)
  },
)

test('a controller that is stopped keeps its NameNode active while the coordination disk hangs', async () => {
  const world = new World()
  await world.startAll()
  await world.sim.runFor(5_000)
  world.sim.host('zk').disk.hang()
  await world.sim.runFor(16_000)
  const lines = []
  world.sim.onLog = ({ message }) => void lines.push(message)
  void world.zkfc('nn1').stop('handOver')
  await world.sim.runFor(20_000)
  expect(lines).toContainEqual(
    'no other NameNode can take over: nn2 cannot get the lock, because the disk of the coordination server zk:2181 hangs or is full',
  )
  expect(world.nameNodes.get('nn1').node.state).toBe('active')
})
