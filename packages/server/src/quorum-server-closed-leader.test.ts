/** Tests a follower of a Java server, which opens its quorum port only once it leads. */
import { expect, test } from 'vitest'
import { NOTIFICATION_VERSION } from './core/election/vote.ts'
import { QuorumCnxnManager } from './election/quorum-cnxn-manager.ts'
import { withEnsemble } from '../test/support/ensemble-world.ts'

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
