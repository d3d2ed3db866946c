import { expect, test, vi } from 'vitest'
import { tapNetwork } from './controllers/wire-tap.ts'
import { FaultPoints, faultyNetwork } from './fault-points.ts'

test.each([
  ['the wire tap', network => tapNetwork(network, {})],
  ['a network with fault points', network => faultyNetwork({ network }, new FaultPoints(), '')],
])('%s passes on arguments and members that it does not know', async (_, wrap) => {
  const address = { host: 'a', port: 1 }
  const link = { remote: address, send: vi.fn(), newField: 7 }
  const network = { connect: vi.fn(async () => link), resolve: vi.fn(), newMethod: vi.fn() }
  for (const name of Object.keys(network)) {
    await wrap(network)[name](address, 'options', 'more')
    expect(network[name]).toHaveBeenCalledWith(address, 'options', 'more')
  }
  const wrapped = await wrap(network).connect(address)
  wrapped.onData = vi.fn()
  wrapped.send('request', 'more')
  link.onData('answer', 'more')
  expect(link.send).toHaveBeenCalledWith('request', 'more')
  expect(wrapped.onData).toHaveBeenCalledWith('answer', 'more')
  expect(wrapped.newField).toBe(7)
})
