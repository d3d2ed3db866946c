import { expect, test } from 'vitest'
import { cacheThrough, OUTAGES } from '../test/busy-tree.ts'
import { TABLE } from '../test/contract-table.ts'
import { cutting, World } from '../test/world.ts'

test.each(Object.keys(OUTAGES))(
  'after %s, a cache of any depth matches the znodes on the server',
  async outage => {
    for (let seed = 1; seed <= 30; seed += 1) {
      await cacheThrough(outage, { depthMax: [0, 1, Infinity][seed % 3], seed })
    }
  },
)

test.each(['GroupMember', 'ServiceDiscovery', 'LiveConfiguration', 'SharedValue'])(
  'a %s shows its own write, whichever request loses its connection to the ensemble',
  async name => {
    for (let nth = 1; nth <= 20; nth += 1) {
      for (const when of ['before', 'after']) {
        const world = new World(nth, ['zk1', 'zk2', 'zk3'])
        const program = async zk => {
          const one = TABLE[name](zk, () => {}, 'one')
          await one.start()
          for (const number of [1, 2, 3]) {
            await one.write(number)
            expect(one.read()).toBe(number)
          }
        }
        await world.sim.runFor(2_000)
        world.run('a', program, { network: cutting(nth, when) })
        await world.end()
      }
    }
  },
)
