import { silentLogger } from '@baton/runtime'
import { expect, test } from 'vitest'
import { QuorumWatch } from './quorum-watch.ts'

test('a server without a quorum logs why it has none after 5 s, and then every minute', () => {
  let nowMs = 0
  let look = (): void => {}
  const said: string[] = []
  let abstaining: readonly number[] = []
  let knowsHistory = false
  let isDiskHung = false
  let absent = [
    { sid: 2, address: { host: 'zk2', port: 3888 }, fault: 'ECONNREFUSED' },
    { sid: 3, address: { host: 'zk3', port: 3888 }, fault: 'ENOTFOUND' },
  ]
  const clock = {
    now: () => nowMs,
    every: (_: number, run: () => void) => {
      look = run
      return () => {}
    },
  }
  const watch = new QuorumWatch({
    clock: clock as never,
    logger: {
      ...silentLogger,
      warn: (_, text) => void said.push(text),
      info: (_, text) => void said.push(text),
    },
    serverCount: () => 3,
    absent: () => absent,
    abstaining: () => abstaining,
    knowsHistory: () => knowsHistory,
    advice: () => undefined,
    isDiskHung: () => isDiskHung,
  })
  const at = (ms: number): string[] => {
    nowMs = ms
    look()
    return said.splice(0)
  }
  expect(at(4_000)).toEqual([])
  expect(at(5_000)).toEqual([
    'no working leader for 5 s; 1 of 3 servers reachable: ' +
      'server 2 at zk2:3888 refuses connections (does it run?); ' +
      'server 3 at zk3:3888 does not resolve (check its server.N line)',
  ])
  expect(at(64_000)).toEqual([])
  const before = absent
  absent = [{ ...before[0], fault: 'ETLS', tlsFault: 'its certificate has expired' }]
  expect(at(65_000)).toEqual([
    expect.stringContaining('zk2:3888 fails the TLS handshake: its certificate has expired'),
  ])
  absent = before
  watch.onServing({ role: 'following', epoch: 1, leader: 2 })
  expect(at(200_000)).toEqual(['serving clients'])
  watch.onNotServing()
  expect(at(204_000)).toEqual([])
  abstaining = [1, 3]
  expect(at(205_000)).toEqual([
    expect.stringMatching(/; servers 1 and 3 started without data .* `initialize` in dataDir/),
  ])
  knowsHistory = true
  expect(at(265_000)).toEqual([
    expect.stringMatching(
      /; servers 1 and 3 cannot vote\. [^`]* follows as soon as there is a leader/,
    ),
  ])
  absent = []
  expect(at(325_000)).toEqual([
    expect.stringMatching(/servers 1 and 3 .* too few to elect a leader.* `initialize` in dataDir/),
  ])
  abstaining = []
  isDiskHung = true
  expect(at(385_000)).toEqual([
    expect.stringMatching(/3 of 3 servers reachable: the disk of this server does not answer/),
  ])
})
