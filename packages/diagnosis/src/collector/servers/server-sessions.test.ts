import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { groupLists } from '../../core/spare/lists.ts'
import { collectServerLists, confirmList } from './server-sessions.ts'

const tell = value => ({ kind: 'answered', value })
const server = (host, sid, third) => ({
  address: `${host}:2181`,
  answer: tell({ mode: 'follower' }),
  own: tell({
    sid,
    config: ['h1', 'h2', third].map((one, at) => `server.${at + 1}=${one}:2888:3888`).join('\n'),
  }),
})

test.each([
  ['the same server', 'h3', 1],
  ['the server from before a move', 'outer', 2],
])(
  'lists are compared correctly if the address that the peers use leads to %s',
  async (_, ownLine, listCount) => {
    const sim = new Simulation({ seed: 1 })
    const asked = [server('h1', 1, 'outer'), server('h2', 2, 'outer'), server('h3', 3, 'h3')]
    const results = []
    sim.host('h1').spawn('status', async runtime => {
      results.push(
        await collectServerLists(runtime, asked, '', async ({ host }) => server(host, 3, ownLine)),
      )
    })
    await sim.runUntil(() => results.length > 0)
    expect(groupLists(results[0].lists).size).toBe(listCount)
  },
)

const RUNNING = 'server.1=h1:2888:3888:participant\nversion=0'

test.each([
  [`serverId=1\nmembership: \n${RUNNING}`, { config: RUNNING, isConfirmed: true }],
  ['conf is not executed because it is not in the whitelist.\n', { config: 'old' }],
  ['membership: \nserver.1=h1:2888:3888:participant\n', { config: 'old' }],
])("the answer %j of Apache's leader to conf gives the list %j", async (text, expected) => {
  const link = {
    send() {
      link.onData(Buffer.from(text))
      link.onClose()
    },
  }
  const runtime = { network: { connect: async () => link }, clock: { after: () => () => {} } }
  const leader = { address: 'h1:2181', answer: tell({ mode: 'leader', isBaton: false }) }
  expect(await confirmList(runtime, leader, tell({ config: 'old' }))).toEqual(tell(expected))
})
