import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'
import { ZooKeeper } from '@baton/client'
import { parseAddress } from '@baton/runtime'
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { startServer } from '../../test/running-server.ts'
import { run } from '../../test/test-io.ts'

let server
beforeAll(async () => void (server = await startServer()))
afterAll(() => server.stop())
afterEach(() => void vi.restoreAllMocks())

/**
 * Starts a stand-in that answers `srvr` with this mode, and returns its line for zoo.cfg. It passes
 * sessions on to the real server, or to a second one if it is `foreign`. If it is `locked`, it reports
 * the real server's zxid, and its sessions need a login that the command lacks.
 */
async function startMember(kind: string, at: number): Promise<string> {
  const mode = /foreign|differing/.test(kind) ? 'follower' : kind
  const tree = kind === 'differing' ? 'Tree: differs\n' : ''
  const lines = kind.includes('locked')
    ? ['enforce.auth.enabled=true', 'enforce.auth.schemes=digest']
    : []
  const behind = /foreign|locked/.test(kind) ? await startServer(undefined, lines) : server
  if (behind !== server) onTestFinished(() => behind.stop())
  const modes = mode.split(', then ')
  const answerSrvr = () => {
    const now = modes.length > 1 ? modes.shift() : modes[0]
    return now === 'out' ? 'not currently serving' : `Zxid: 0x1\nMode: ${now}\n${tree}`
  }
  const member = createServer(socket =>
    socket.once('data', first => {
      const isSrvr = String(first).startsWith('srvr')
      if (isSrvr && kind !== 'locked') return void socket.end(answerSrvr())
      const upstream = connect(parseAddress((isSrvr ? server : behind).address))
      upstream.write(first)
      pipeline(socket, upstream, socket, () => {})
    }),
  )
  await once(member.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void member.close())
  return `server.${at + 1}=127.0.0.1:288${at}:388${at};127.0.0.1:${member.address().port}`
}

test.each([
  ['remove 3', 'out', 'out', 0],
  ['remove 2', 'out', 'out', 1],
  ['remove 2', 'foreign', 'out', 1],
  ['show', 'foreign', 'out', 1],
  ['show', 'follower', 'out', 0],
  ['show', 'differing', 'out', 1],
  ['show', 'locked', 'out', 0],
  ['show', 'locked and foreign', 'out', 1],
  ['add NEW', 'follower', 'follower', 0],
  ['add NEW', 'follower', 'standalone', 1],
  ['add NEW', 'follower', 'read-only, then read-only, then standalone', 1],
  ['add NEW', 'follower', 'read-only, then follower', 0],
  ['replace 3 NEW', 'out', 'follower', 0],
  ['replace 3 NEW', 'follower', 'standalone', 1],
])(
  'baton ensemble %s, while server 3 is %s and the new one %s, exits with %i',
  async (line, third, fourth, code) => {
    const lines = await Promise.all(['leader', 'follower', third, fourth].map(startMember))
    const data = Buffer.from(lines.slice(0, 3).join('\n'))
    vi.spyOn(ZooKeeper.prototype, 'getConfig').mockImplementation(async function (options) {
      await this.exists('/', options)
      return { data }
    })
    vi.spyOn(ZooKeeper.prototype, 'session', 'get').mockImplementation(function () {
      return { id: BigInt(lines.findIndex(one => one.endsWith(`;${this.server}`)) + 1) << 56n }
    })
    const reconfig = vi.spyOn(ZooKeeper.prototype, 'reconfig').mockResolvedValue({ data })
    const words = line.replace('NEW', lines[3]).split(' ')
    const { rc, stderr } = await run(['ensemble', ...words, '--server', server.address])
    if (line === 'show') return expect(rc).toBe(code)
    expect([rc, stderr.includes('nothing was changed')]).toEqual([code, code === 1])
    expect(reconfig).toHaveBeenCalledTimes(code === 0 ? 1 : 0)
  },
)
