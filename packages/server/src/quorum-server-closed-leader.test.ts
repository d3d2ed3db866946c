/** Tests elections whose winner has a closed quorum port. A Java server opens it only to lead. */
import { NetworkError } from '@baton/runtime'
import { expect, test } from 'vitest'
import { NOTIFICATION_VERSION } from './core/election/vote.ts'
import { QuorumCnxnManager } from './election/quorum-cnxn-manager.ts'
import { aFollower, withEnsemble } from '../test/support/ensemble-world.ts'

const FIRST_VOTE = {
  state: 'looking',
  leader: 2,
  zxid: 0,
  peerEpoch: 0,
  electionEpoch: 1,
  version: NOTIFICATION_VERSION,
}

test.each([
  [2, ''],
  [6, 'leaderConnectDelayDuringRetryMs=1500'],
])(
  'a follower votes again after %i s if the elected server changes its vote and keeps its quorum port closed %s',
  async (seconds, config) => {
    await withEnsemble(
      async world => {
        world.kill(2)
        world.kill(3)
        let heard
        let manager
        world.sim.host('s2').spawn('java', async runtime => {
          manager = new QuorumCnxnManager({
            runtime,
            sid: 2,
            electionAddress: { host: 's2', port: 3888 },
            peers: new Map([[1, { host: 's1', port: 3888 }]]),
            onMessage: (_from, message) => (heard = message),
            onConnected: () => {},
            onDown: () => {},
          })
          await manager.start()
          await new Promise(() => {})
        })
        await world.until('server 1 follows', 1_000, async () => {
          if (heard?.state === 'looking') manager.send(1, FIRST_VOTE)
          return heard?.state === 'following'
        })
        const begunMs = world.client.clock.now()
        manager.send(1, { ...FIRST_VOTE, leader: 3 })
        await world.until('server 1 votes again', 20_000, async () => heard.electionEpoch > 1)
        expect((world.client.clock.now() - begunMs) / 1_000).toBeCloseTo(seconds, 0)
      },
      { config },
    )
  },
)

/** Makes a server's connections to quorum ports fail as behind a firewall that rejects them. */
function rejectQuorumPorts({ network }, isClosed) {
  const connect = network.connect.bind(network)
  network.connect = (address, options) =>
    address.port === 2888 && isClosed()
      ? Promise.reject(new NetworkError('ECONNREFUSED', address, 'the port is closed'))
      : connect(address, options)
}

test.each([
  ['process is killed', (world, sid) => world.kill(sid)],
  ['host loses its power', (world, sid) => world.sim.host(`s${sid}`).crash()],
])(
  "if the leader's %s, and the next leader's quorum port stays closed for 8 s, the servers serve a second later",
  async (_, lose) => {
    let isClosed = false
    const prepare = runtime => rejectQuorumPorts(runtime, () => isClosed)
    await withEnsemble(
      async world => {
        const { leader } = await aFollower(world)
        const others = world.sids.filter(sid => sid !== leader)
        isClosed = true
        lose(world, leader)
        await world.sleep(8_000)
        expect(await Promise.all(others.map(sid => world.mode(sid)))).not.toContain('follower')
        isClosed = false
        await world.until('the other servers serve', 1_000, async () => {
          const modes = await Promise.all(others.map(sid => world.mode(sid)))
          return modes.includes('leader') && modes.includes('follower')
        })
      },
      { prepare },
    )
  },
)
