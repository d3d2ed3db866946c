import { once } from 'node:events'
import { createServer } from 'node:net'
import { NodeDisk } from '@baton/runtime/node'
import { expect, onTestFinished, test } from 'vitest'
import { parseListeners, readListeners } from './local-listeners.ts'

const line = (local, state = '0A') => `   0: ${local} 00000000:0000 ${state} 00000000:00000000\n`

test('the listeners of IPv4 and IPv6 are decoded, and connections are left out', () => {
  const table = [
    line('0101007F:1F54'),
    line('00000000:0016'),
    line('0000000000000000FFFF00000200000A:1F53'),
    line('00000000000000000000000001000000:0019'),
    line('0200000A:1F54', '01'),
  ]
  expect(parseListeners(table.join(''))).toEqual([
    { ip: '127.0.1.1', port: 8020 },
    { ip: '*', port: 22 },
    { ip: '10.0.0.2', port: 8019 },
    { ip: '::1', port: 25 },
  ])
})

test('a list of listeners that was cut off proves nothing', () => {
  expect(parseListeners(line('00000000:0016').repeat(5_000))).toBeUndefined()
})

test("a socket that listens on this host is found in the kernel's table", async () => {
  const server = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const { port } = server.address()
  expect(await readListeners(new NodeDisk({}))).toContainEqual({ ip: '127.0.0.1', port })
})
