import { once } from 'node:events'
import { createServer } from 'node:net'
import { NodeNetwork } from '@baton/runtime/node'
import { expect, test } from 'vitest'

/** Counts the sockets of the whole process, including any left open by earlier tests. */
const openSockets = (): number =>
  process.getActiveResourcesInfo().filter(name => name === 'TCPSocketWrap').length

test('a connection that is destroyed during a graceful close does not leak its file descriptor', async () => {
  const before = openSockets()
  const server = createServer(socket => socket.end())
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const address = server.address()
  const port = address !== null && typeof address === 'object' ? address.port : 0
  const link = await new NodeNetwork().connect({ host: '127.0.0.1', port }, { timeoutMs: 60_000 })
  await new Promise<void>(resolve => {
    link.onClose = () => {
      link.destroy()
      resolve()
    }
    link.onData = () => {}
  })
  await expect.poll(openSockets).toBeLessThanOrEqual(before)
  server.close()
})
