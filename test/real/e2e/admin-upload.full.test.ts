import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterEach, expect, test } from 'vitest'
import { canConnect, freePorts, Teardown, until } from '../../support/child.ts'
import { EnsembleServer } from '../../support/ensemble-server.ts'
import { temporaryDirectory } from '../../support/paths.ts'

const teardown = new Teardown()
afterEach(() => teardown.run())

function field(bytes: Buffer): Buffer {
  const length = Buffer.alloc(4)
  length.writeInt32BE(bytes.length)
  return Buffer.concat([length, bytes])
}

/** Returns 2 MB of gzip that expand to a snapshot with 2 GB of znodes. */
function expandingSnapshot(): Buffer {
  const aclAndStat = Buffer.concat([Buffer.alloc(8, 0xff), Buffer.alloc(60)])
  const header = Buffer.from(`5a4b534e00000002${'ff'.repeat(8)}`, 'hex')
  // No sessions, no ACLs, and a root with an empty path and no data.
  const pieces = [gzipSync(Buffer.concat([header, Buffer.alloc(16), aclAndStat]))]
  const content = gzipSync(Buffer.concat([field(Buffer.alloc(1_000_000)), aclAndStat]))
  for (let at = 0; at < 2000; at++) pieces.push(gzipSync(field(Buffer.from(`/n${at}`))), content)
  return Buffer.concat(pieces)
}

test('the server refuses an uploaded snapshot that expands beyond its memory, and keeps running', async () => {
  const { path, remove } = temporaryDirectory('admin-upload')
  teardown.add(remove)
  const [port, admin] = await freePorts(2)
  const place = {
    sid: 1,
    directory: join(path, 'server'),
    client: { host: '127.0.0.1', port },
    lines: [
      `admin.serverPort=${admin}`,
      'DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=',
    ],
    command: command => ['sh', '-c', 'ulimit -c 0; ulimit -d 700000; exec "$@"', 'sh', ...command],
  }
  const server = new EnsembleServer(place, 'baton', { teardown })
  const watch = [server.start()]
  await until('the AdminServer listens', () => canConnect('127.0.0.1', admin), { watch })
  const response = await fetch(`http://127.0.0.1:${admin}/commands/restore`, {
    method: 'POST',
    headers: { Authorization: 'digest super:test' },
    body: expandingSnapshot(),
  })
  expect((await response.json()).error).toContain('needs more memory')
  expect(await server.mode()).toBe('standalone')
})
