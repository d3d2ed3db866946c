import { Server, Socket } from 'node:net'
import { expect, test, vi } from 'vitest'
import { silentLogger } from '../../logging/logger.ts'
import { NodeNetwork, nodeHttp } from '../index.ts'

const FAMILIES = ['127.0.0.1', '::1']

/** Connects to the port on each loopback address and returns the peer that the listener saw. */
async function reached(
  network: NodeNetwork,
  port: number,
): Promise<readonly (string | undefined)[]> {
  return Promise.all(
    FAMILIES.map(async host => {
      const link = await network.connect({ host, port }, { timeoutMs: 5000 }).catch(() => undefined)
      link?.close()
      return link?.local.host
    }),
  )
}

test.each([
  ['0.0.0.0', FAMILIES],
  ['::', FAMILIES],
  ['localhost', FAMILIES],
  ['127.0.0.1', ['127.0.0.1', undefined]],
  ['::1', [undefined, '::1']],
])('a listener on %s is reachable at %j', async (host, expected) => {
  const network = new NodeNetwork()
  const seen: string[] = []
  const listener = await network.listen({ host, port: 0 }, link => {
    seen.push(link.remote.host)
    link.close()
  })
  expect(await reached(network, listener.address.port)).toEqual(expected)
  const named = expected.filter(one => one !== undefined)
  await vi.waitFor(() => expect([...seen].sort()).toEqual(named))
  await listener.close()
  expect(await reached(network, listener.address.port)).toEqual([undefined, undefined])

  const answer = { status: 200, headers: {}, body: new Uint8Array(0) }
  const web = await nodeHttp(silentLogger)({ host, port: 0 }, () => Promise.resolve(answer))
  expect(await reached(network, web.address.port)).toEqual(expected)
  await web.close()
})

test('a listener binds the IPv4 address of a name that also has an IPv6 address, as Java does', async () => {
  const network = new NodeNetwork()
  vi.spyOn(network, 'resolve').mockResolvedValue(['::1', '127.0.0.1'])
  const listener = await network.listen({ host: 'both', port: 0 }, () => {})
  expect(await reached(network, listener.address.port)).toEqual(['127.0.0.1', undefined])
  await listener.close()
})

test.each(['EADDRNOTAVAIL', 'EAFNOSUPPORT'])(
  'a listener binds localhost only on IPv4 if the machine has no IPv6 (%s)',
  async code => {
    const { listen } = Server.prototype
    const spy = vi.spyOn(Server.prototype, 'listen').mockImplementation(function (
      this: Server,
      ...args: unknown[]
    ) {
      const [{ host }] = args as [{ host: string }]
      if (host !== '::1') return Reflect.apply(listen, this, args)
      this.emit('error', Object.assign(new Error(code), { code }))
      return this
    })
    const network = new NodeNetwork()
    const listener = await network.listen({ host: 'localhost', port: 0 }, link => link.close())
    spy.mockRestore()
    expect(await reached(network, listener.address.port)).toEqual(['127.0.0.1', undefined])
    await listener.close()
  },
)

test('a listener refuses connections near the limit of open files and logs their number', async () => {
  const error = vi.fn()
  const network = new NodeNetwork({ logger: { ...silentLogger, error } })
  const listen = vi.spyOn(Server.prototype, 'listen')
  const taken = vi.fn()
  const listener = await network.listen({ host: '127.0.0.1', port: 0 }, taken)
  const [server] = listen.mock.contexts as [Server]
  listen.mockRestore()
  const late = Object.assign(new Socket(), { _handle: { fd: 2 ** 50, close: vi.fn() } })
  server.emit('connection', late)
  expect(late.destroyed).toBe(true)
  expect(error.mock.calls).toEqual([
    [expect.objectContaining({ refusedCount: 1 }), expect.stringContaining('LimitNOFILE')],
  ])
  expect(taken).not.toHaveBeenCalled()
  await listener.close()
})

test('a listener fails to bind localhost if the port is in use on one loopback address', async () => {
  const network = new NodeNetwork()
  const other = await network.listen({ host: '::1', port: 0 }, () => {})
  const { port } = other.address
  await expect(network.listen({ host: 'localhost', port }, () => {})).rejects.toMatchObject({
    code: 'EADDRINUSE',
    message: `could not listen on [::1]:${port}: EADDRINUSE`,
  })
  expect(await reached(network, port)).toEqual([undefined, '::1'])
  await other.close()
})
