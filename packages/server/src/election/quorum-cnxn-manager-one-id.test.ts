/** If two servers have the same id, both of them and their peers log the conflict. */
import { expect, test } from 'vitest'
import {
  decodeNotification,
  decodeRival,
  encodeRival,
  RIVAL_FRAME_BYTES_MAX,
} from './election-message.ts'
import { QuorumCnxnManager } from './quorum-cnxn-manager.ts'
import type { Notification } from '../core/election/vote.ts'
import { ensemble } from '../../test/zab/election-world.ts'
import { ElectionEnsemble, peersOf } from '../../test/election/election-ensemble.ts'

const VOTE: Notification = {
  state: 'looking',
  leader: 2,
  zxid: 0,
  electionEpoch: 1,
  peerEpoch: 0,
  version: 2,
  config: undefined,
}

/** Starts three servers, and then a second server with the id `sid` on another host. */
async function withTwin(sid: number): Promise<ElectionEnsemble> {
  const verifier = ensemble([1, 2, 3])
  const others = [1, 2, 3].filter(other => other !== sid)
  const world = new ElectionEnsemble(7, verifier)
  for (const each of [1, 2, 3]) world.start(each)
  await world.sim.runUntil(() => world.agreed(), { limitMs: 2_000 })
  world.sim.host('twin').spawn('twin', async runtime => {
    const manager = new QuorumCnxnManager({
      runtime,
      sid,
      electionAddress: { host: 'twin', port: 3888 },
      myIdFile: '/data/myid',
      peers: peersOf(verifier),
      onMessage: () => {},
      onConnected: () => {},
      onDown: () => {},
    })
    await manager.start()
    const askAll = (): void => others.forEach(other => manager.send(other, VOTE))
    askAll()
    runtime.clock.every(1_000, askAll)
  })
  await world.sim.runFor(20_000)
  return world
}

test.each([1, 2, 3])(
  'two servers that both have the id %i each log the address of the other, and what to do',
  async sid => {
    const world = await withTwin(sid)
    const [first, twin] = [`s${sid}`, 'twin'].map(name => world.sim.host(name))
    const remedy = 'Stop the wrong server, write the N of its own server.N line into its myid, and'
    for (const [host, other, file] of [
      [twin, first, '/data/myid'],
      [first, twin, 'its file myid'],
    ] as const) {
      const said = world.warnings.filter(text => text.startsWith(`${host?.name}: `))
      // If all peers have larger ids, they dial the first server, which then sees no conflict.
      if (sid === 1 && host === first) continue
      expect(said.length).toBeGreaterThan(0)
      for (const text of said) {
        expect(text).toMatch(
          /: election port: s\d:3888 \(server \d\) is connected to another server/,
        )
        const where = [`at ${other?.name}:`, `at ${other?.ip}:`]
        expect(where.some(words => text.includes(words))).toBe(true)
        expect(text).toContain(`This server has the id ${sid} from ${file}. ${remedy}`)
      }
    }
  },
)

test('if two servers have the same id, the other servers log that too, and the ensemble keeps running', async () => {
  const world = await withTwin(2)
  for (const sid of [1, 3]) {
    const said = world.warnings.filter(text => text.startsWith(`s${sid}: `))
    expect(said).toEqual([
      expect.stringContaining('claims to be server 2, and so does the server at'),
    ])
  }
  expect(world.agreed()).toBe(true)
})

test.each([
  [{ host: '10.1.2.3', port: 45_678 }, '10.1.2.3:45678'],
  [{ host: '255.255.255.255', port: 65_535 }, '255.255.255.255:65535'],
  [{ host: 'fd00:1:2:3:4:5:6:7', port: 45_678 }, ''],
])(
  'the frame that reports a duplicate server id at %j is too short to be mistaken for a notification',
  (address, text) => {
    const frame = encodeRival(address)
    const payload = frame.subarray(4)
    expect(Buffer.from(frame).readInt32BE(0)).toBe(payload.length)
    expect(payload.length).toBeLessThanOrEqual(RIVAL_FRAME_BYTES_MAX)
    expect(RIVAL_FRAME_BYTES_MAX).toBeLessThan(28)
    expect(decodeRival(payload)).toBe(text)
    expect(() => decodeNotification(payload)).toThrow('at least 28 are required')
  },
)

test('a malformed report of a duplicate server id is ignored, and escape codes are removed from a valid one', () => {
  expect(decodeRival(Buffer.alloc(27, 1))).toBeUndefined()
  expect(decodeRival(Buffer.alloc(3))).toBeUndefined()
  const frame = Buffer.from(encodeRival({ host: '\u001b[31mx', port: 1 }))
  expect(decodeRival(frame.subarray(4))).not.toContain('\u001b')
})
