import { Simulation } from '@baton/simulation'
import { expect, test } from 'vitest'
import { AnswerCache } from './answer-cache.ts'
import { askPartyLists } from './party-lists.ts'

const tell = value => ({ kind: 'answered', value })
const asked = { journalnode: ['h1:8485', 'h2:8485'], server: ['h1:2181', 'h2:2181'] }
const FORBIDDEN = { kind: 'withheld', cause: 'webForbidden', why: 'HTTP status 403' }
const assumed = part => ({ part, addresses: asked[part], unknown: { isLasting: true } })

/** Reads on h1 the lists of a NameNode on h2, whose web port denies the caller, and of its controller. */
async function read(reportWith, { known = {}, lastTxid = FORBIDDEN } = {}) {
  const sim = new Simulation({ seed: 1 })
  const node = {
    ...{ id: 'nn2', address: 'h2:8020', status: tell({ state: 'standby' }) },
    lastTxid,
    controller: { answer: tell(reportWith(sim.host('h2').ip)) },
  }
  const results = []
  sim.host('h1').spawn('status', async runtime => {
    const tools = {
      cache: new AnswerCache(runtime.clock),
      runtime,
      localAddresses: [sim.host('h1').ip],
    }
    results.push(await askPartyLists(tools, [node], { asked, configured: asked, ...known }))
  })
  await sim.runUntil(() => results.length > 0)
  return results[0]
}

const knowing = (...servers) => ({ members: { servers, journalNodes: [] } })

test.each([
  ["is Hadoop's", () => null, [assumed('server')]],
  ['names localhost', () => knowing('localhost:2181'), [{ addresses: ['h2:2181'] }]],
  ['uses another network', () => knowing('p1:2181', 'p2:2181'), [assumed('server')]],
])("the lists have this host's addresses if the controller %s", async (_, report, expected) => {
  expect(await read(report)).toMatchObject([assumed('journalnode'), ...expected])
})

test.each([
  ['one of the voters', 'h2:2181', false],
  ['an observer', 'h4:2181', false],
  ['a load balancer', 'balancer:2181', true],
])(
  "a controller's only server stands for all, or not, if it is %s",
  async (_, onlyServer, isAll) => {
    const server = [...new Set([onlyServer, ...asked.server])]
    const known = {
      asked: { ...asked, server },
      onlyServer,
      voters: asked.server,
      observers: ['h4:2181'],
    }
    const [, { addresses }] = await read(() => knowing(onlyServer), { known })
    expect(addresses).toEqual(isAll ? server : [onlyServer])
  },
)

test('the configured list is assumed if a firewall hides all web ports', async () => {
  const lastTxid = { kind: 'withheld', why: 'its web port does not answer' }
  expect(await read(() => null, { lastTxid })).toMatchObject([
    assumed('journalnode'),
    assumed('server'),
  ])
})
