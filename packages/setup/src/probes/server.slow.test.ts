import { readZooCfg, startServer } from '@baton/server'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { reasonsToKeep } from '../adopt/quorum.ts'
import { viewEnsemble } from './server.ts'

const IDS = [1, 2, 3]
const line = id => `server.${id}=h${id}:2888:3888`
const COMMON = [
  ...['dataDir=/zk', 'clientPort=2181', 'clientPortAddress=0.0.0.0', 'preAllocSize=64'],
  ...['tickTime=1000', 'initLimit=10', 'syncLimit=3', ...IDS.map(line)],
]

test.each([
  ['nothing else', [], 2, true],
  ['no weight for another server', ['group.1=1:2:3', 'weight.3=0'], 2, false],
  ['no weight for this server', ['group.1=1:2:3', 'weight.3=0'], 3, true],
  ['two retired servers', [line(4), line(5)], 2, false],
])(
  'adopt knows whether the ensemble survives if it runs with %s, whatever zoo.cfg says now',
  async (_, running, id, survives) => {
    const sim = new Simulation({ seed: 1 })
    for (const one of IDS) {
      const host = sim.host(`h${one}`)
      host.disk.put('/zk/myid', Buffer.from(String(one)))
      host.disk.put('/zoo.cfg', Buffer.from(COMMON.join('\n')))
      host.disk.put('/running.cfg', Buffer.from([...COMMON, ...running].join('\n')))
      host.spawn('server', async runtime => {
        const server = await startServer({
          runtime,
          config: await readZooCfg(runtime.disk, '/running.cfg'),
        })
        await server.whenEnded
      })
    }
    const viewOn = async host => {
      await sim.runFor(20_000)
      const views = []
      sim.host(host).spawn('adopt', async runtime => {
        views.push(await viewEnsemble(runtime, await readZooCfg(runtime.disk, '/zoo.cfg')))
      })
      await sim.runUntil(() => views.length > 0)
      // A view reaches the command as JSON.
      return JSON.parse(JSON.stringify(views[0]))
    }
    const view = await viewOn(`h${id}`)
    expect(view.servers.flatMap(({ fault }) => fault ?? [])).toEqual([])
    expect(reasonsToKeep('server', view, false)).toMatchObject(
      survives ? [] : [{ kind: 'majority' }],
    )
    sim.host(`h${id}`).crash()
    expect((await viewOn('h1')).servers.some(({ isLeader }) => isLeader)).toBe(survives)
  },
)
