import { sleep } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { SparedSockets } from './spared-sockets.ts'

test.each([
  ['a Router', true, [200]],
  ['a NameNode', false, [100, 200]],
  ['a silent server', undefined, [100, 200]],
])(
  "the user of %s on a NameNode's port is spared unless it is a Router",
  async (_, answer, uids) => {
    const listeners = [
      { cookie: 1n, uid: 100, local: { host: '0.0.0.0', port: 8020 } },
      { cookie: 2n, uid: 200, local: { host: '0.0.0.0', port: 8485 } },
    ]
    const server = (host, isRouter) => ({
      isPeerOf: ({ remote }) => remote.host === host && remote.port === 8020,
      askIsRouter: async () => isRouter,
    })
    const servers = [server('10.0.0.1', true), server('10.0.0.2', answer)]
    const spared = new SparedSockets({ sockets: { listeningOn: () => listeners } }, {}, servers)

    spared.identifyListeners([100, 200].map(uid => ({ uid, local: { host: '10.0.0.2' } })))
    await Promise.resolve()

    expect([...spared.daemonUids()]).toEqual(uids)
  },
)

test('the wait for a turn counts towards the second that a search may take', async () => {
  const sim = new Simulation({ seed: 1 })
  const waitsMs = []
  sim.host('h').spawn('agent', async ({ clock }) => {
    const sockets = { listeningOn: () => [{ cookie: 1n, uid: 200 }] }
    const findRouterSockets = () => sleep(clock, 900).then(() => new Set())
    const spared = new SparedSockets({ sockets, findRouterSockets }, clock, [])
    const startMs = clock.now()
    const search = async () => {
      await spared.findRouters([{ uid: 200 }])
      waitsMs.push(clock.now() - startMs)
    }
    await Promise.all([search(), search()])
  })
  await sim.runFor(3_000)
  expect(waitsMs).toEqual([expect.closeTo(900, -2), expect.closeTo(1_000, -2)])
})
