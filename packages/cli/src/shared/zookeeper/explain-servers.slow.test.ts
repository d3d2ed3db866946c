import type { Connection, Listener } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { afterEach, expect, test } from 'vitest'
import { explainServers } from './explain-servers.ts'
import { run } from '../../../test/test-io.ts'

const runtime = createNodeRuntime()
const listeners: Listener[] = []
const links: Connection[] = []
afterEach(async () => {
  for (const link of links.splice(0)) link.destroy()
  for (const listener of listeners.splice(0)) await listener.close()
})

/** Starts a fake server with the given behavior for new connections and incoming bytes. */
async function something(
  onData: (link: Connection) => void,
  onLink: (link: Connection) => void = () => {},
): Promise<Listener['address']> {
  const listener = await runtime.network.listen({ host: '127.0.0.1', port: 0 }, link => {
    links.push(link)
    link.onData = () => onData(link)
    link.onClose = () => {}
    onLink(link)
  })
  listeners.push(listener)
  return listener.address
}

const says =
  (text: string) =>
  (link: Connection): void => {
    link.send(new TextEncoder().encode(text))
    link.close()
  }

const ignore = (): void => {}

test.each([
  [
    'is a member of an ensemble without a leader',
    says('This ZooKeeper instance is not currently serving requests\n'),
    /^runs, but has no leader: a majority of its ensemble must have data, run,/,
  ],
  ['is read-only', says('Zookeeper version: x\nMode: read-only\n'), /^is read-only/],
  [
    'reports that it is serving',
    says('Zookeeper version: x\nMode: leader\n'),
    /^is serving, but granted no/,
  ],
  [
    'does not allow the srvr command',
    says('srvr is not executed because it is not in the whitelist.\n'),
    /^granted no session in time: its log says why/,
  ],
  [
    'is a web server',
    says('HTTP/1.1 400 Bad\u001b[31m Request\r\n\r\n'),
    /^is not a ZooKeeper server: it answers "HTTP\/1\.1 400 Bad\?\[31m Request"$/,
  ],
  ['accepts the connection but never answers', ignore, /^accepts connections but does not answer/],
  [
    'closes the connection without answering',
    (link: Connection) => link.close(),
    /^closed the connection without answering/,
  ],
])('zkcli explains why it got no session from a server that %s', async (_, behave, text) => {
  const { host, port } = await something(behave)
  const [line = ''] = await explainServers(runtime, [{ host, port }])
  expect(line.slice(0, line.indexOf('  '))).toBe(`${host}:${port}`)
  expect(line.slice(line.indexOf('  ') + 2)).toMatch(text)
})

test('if a read-only server refuses a read-only client, zkcli suggests localSessionsEnabled=true', async () => {
  const { host, port } = await something(says('Zookeeper version: x\nMode: read-only\n'))
  const [line] = await explainServers(runtime, [{ host, port }], true)
  expect(line).toContain('localSessionsEnabled=true')
})

test('if no server grants a session before the timeout, zkcli prints the reason for each server and exits with 3', async () => {
  const { port } = await something(says('hello\n'))
  const servers = `127.0.0.1:1,no-such-host.invalid:2181,127.0.0.1:${port}`
  const found = await run(['zkcli', '-server', `${servers}/top`, '-timeout', '200', 'ls', '/'])
  expect(found).toEqual({
    rc: 3,
    stdout: '',
    stderr:
      `No server granted a session in 200 ms (-server ${servers}/top):\n` +
      '  127.0.0.1:1  refuses connections: nothing listens there; check that the server runs' +
      ' and that this is its clientPort\n' +
      '  no-such-host.invalid:2181  the host name does not resolve\n' +
      `  127.0.0.1:${port}  is not a ZooKeeper server: it answers "hello"\n`,
  })
})
