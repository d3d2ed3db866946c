import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import { pipeline } from 'node:stream'
import type { Address } from '@baton/runtime'
import type { Teardown } from './child.ts'

/** A program that passes each connection from a Unix socket on to a TCP address. */
const RELAY = `
const [path, host, port] = process.argv.slice(1)
net.createServer(client => {
  stream.pipeline(client, net.connect({ host, port, noDelay: true }), client, () => {})
}).listen(path)`

interface RelayOptions {
  /** Where the relay creates its Unix socket. */
  readonly path: string
  readonly target: Address
  /** Wraps a command so that it runs on the host of the target. */
  readonly wrap: (command: readonly string[]) => readonly string[]
}

/**
 * Starts a relay to a server in another network namespace, and returns the relay's loopback port.
 * The relay uses a Unix socket, because those work across network namespaces.
 */
export async function startRelay(
  teardown: Teardown,
  { path, target, wrap }: RelayOptions,
): Promise<number> {
  const command = wrap([process.execPath, '-e', RELAY, path, target.host, `${target.port}`])
  teardown.start({ name: `relay to ${target.host}`, command, logFile: `${path}.log` })
  // Ignore connection errors here. The poll that used the connection sees them as a missing answer.
  const server = createServer({ noDelay: true }, client =>
    pipeline(client, connect(path), client, () => {}),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  teardown.add(() => server.close())
  return (server.address() as AddressInfo).port
}
