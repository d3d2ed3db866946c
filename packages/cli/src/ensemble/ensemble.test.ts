import { once } from 'node:events'
import { createServer } from 'node:net'
import { ZooKeeper } from '@baton/client'
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { startServer } from '../../test/running-server.ts'
import { run } from '../../test/test-io.ts'

let server
beforeAll(async () => void (server = await startServer()))
afterAll(() => server.stop())
afterEach(() => void vi.restoreAllMocks())

/** Starts a stand-in that answers `srvr` with this mode, and returns its line for zoo.cfg. */
async function startMember(mode: string, at: number): Promise<string> {
  const text = mode === 'out' ? 'not currently serving' : `Zxid: 0x1\nMode: ${mode}\n`
  const member = createServer(socket => socket.once('data', () => socket.end(text)))
  await once(member.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void member.close())
  return `server.${at + 1}=127.0.0.1:288${at}:388${at};127.0.0.1:${member.address().port}`
}

test.each([
  ['remove 3', 'out', 'out', 0],
  ['remove 2', 'out', 'out', 1],
  ['add NEW', 'follower', 'follower', 0],
  ['add NEW', 'follower', 'standalone', 1],
  ['replace 3 NEW', 'out', 'follower', 0],
  ['replace 3 NEW', 'follower', 'standalone', 1],
])(
  'baton ensemble %s, while server 3 is %s and the new one %s, exits with %i',
  async (line, third, fourth, code) => {
    const lines = await Promise.all(['follower', 'follower', third, fourth].map(startMember))
    const data = Buffer.from(lines.slice(0, 3).join('\n'))
    vi.spyOn(ZooKeeper.prototype, 'getConfig').mockResolvedValue({ data })
    const reconfig = vi.spyOn(ZooKeeper.prototype, 'reconfig').mockResolvedValue({ data })
    const words = line.replace('NEW', lines[3]).split(' ')
    const { rc, stderr } = await run(['ensemble', ...words, '--server', server.address])
    expect([rc, stderr.includes('nothing was changed')]).toEqual([code, code === 1])
    expect(reconfig).toHaveBeenCalledTimes(code === 0 ? 1 : 0)
  },
)
