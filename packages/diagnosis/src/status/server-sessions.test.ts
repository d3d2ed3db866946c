import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { groupLists } from '../core/spare/lists.ts'
import { collectServerLists } from './server-sessions.ts'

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
