import { expect, test } from 'vitest'
import { GssError } from './gssapi.ts'
import { ServiceTicket } from './service-ticket.ts'

function setUp() {
  const world = { seconds: 0, origin: 'first', isKdcUp: true, askedAt: [], caches: new Set() }
  const ticket = new ServiceTicket({
    now: () => 1000 * world.seconds,
    origin: () => world.origin,
    async fetch() {
      const cache = `cache ${world.askedAt.push(world.seconds)}`
      if (!world.isKdcUp) throw new GssError('Cannot contact any KDC', false, true)
      world.caches.add(cache)
      return cache
    },
    isValid: cache => world.caches.has(cache),
    destroy: cache => world.caches.delete(cache),
    report() {},
  })
  return { world, ticket }
}

test.each([true, false])('a lasting mismatch slows the requests down (KDC up: %s)', async isUp => {
  const { world, ticket } = setUp()
  world.isKdcUp = isUp
  const refuseUntil = async seconds => {
    for (; world.seconds < seconds; world.seconds += 0.5) await ticket.choose().replace('refused')
  }
  await refuseUntil(100)
  world.seconds = 300
  await refuseUntil(302)
  expect(world.askedAt).toEqual([0, 1, 3, 7, 15, 31, 61, 91, 300, 301])
  expect(world.caches.size).toBeLessThanOrEqual(2)
})

test('the late rejection of a ticket that was already replaced asks no KDC', async () => {
  const { world, ticket } = setUp()
  const late = ticket.choose()
  await ticket.choose().replace('refused')
  world.seconds = 10
  expect([await late.replace('refused'), world.askedAt]).toEqual([true, [0]])
})

test.each([1, 2])(
  'a host that ends %i logins and returns with new keys gets a new ticket',
  async count => {
    const { world, ticket } = setUp()
    for (let at = 0; at < count; at++) await ticket.choose().replace('closed')
    world.seconds = 10
    expect(await ticket.choose().replace('refused')).toBe(true)
    expect(ticket.choose().cache).toBe('cache 2')
  },
)

test.each(['closed', 'refused'])(
  'the original ticket and its replacement take turns while both logins are %s',
  async rejection => {
    const { ticket } = setUp()
    const caches = []
    while (caches.length < 4) {
      const chosen = ticket.choose()
      caches.push(chosen.cache)
      await chosen.replace(rejection)
    }
    expect(caches).toEqual([undefined, 'cache 1', undefined, 'cache 1'])
  },
)

test.each([
  ['closed', 'the original'],
  ['refused', 'cache 2'],
])('if the original ticket was %s, a closed login much later leads to %s', async (first, cache) => {
  const { world, ticket } = setUp()
  await ticket.choose().replace(first)
  world.seconds = 60
  await ticket.choose().replace('closed')
  expect(ticket.choose().cache ?? 'the original').toBe(cache)
  expect(world.askedAt).toEqual([0, 60])
})

test('a login that pauses between its attempts reaches the original ticket with the third', async () => {
  const { world, ticket } = setUp()
  await ticket.choose().replace('closed')
  for (world.seconds of [60, 63]) expect(await ticket.choose().replace('refused')).toBe(true)
  expect(ticket.choose().cache).toBeUndefined()
})

test.each([
  ['it expires', world => world.caches.clear()],
  ['all tickets are renewed', world => (world.origin = 'second')],
])('a replacement is used until %s', async (_, change) => {
  const { world, ticket } = setUp()
  await ticket.choose().replace('refused')
  expect(ticket.choose().cache).toBe('cache 1')
  change(world)
  expect(ticket.choose().cache).toBeUndefined()
})
