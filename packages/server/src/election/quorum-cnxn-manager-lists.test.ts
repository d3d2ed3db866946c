/** If two configurations differ in an address, both servers warn about it once. */
import type { Address } from '@baton/runtime'
import { Simulation, type SimProcess } from '@baton/simulation'
import { expect, test } from 'vitest'
import { QuorumCnxnManager } from './quorum-cnxn-manager.ts'
import type { Notification } from '../core/election/vote.ts'
import { hostOf } from '../../test/election/election-ensemble.ts'

/** The configuration in the zoo.cfg of one of the two servers. */
interface List {
  readonly 1: Address
  readonly 2: Address
  readonly config: string
}

function membershipOf(first: Address, second: Address): List {
  const line = (sid: number, { host, port }: Address): string =>
    `server.${sid}=${host}:2888:${port}:participant`
  const config = [line(1, first), line(2, second), 'version=0'].join('\n')
  return { 1: first, 2: second, config }
}

const at = (sid: number, port = 3888): Address => ({ host: hostOf(sid), port })

class Pair {
  readonly sim = new Simulation({ seed: 9 })
  readonly warnings: string[] = []
  readonly managers = new Map<number, QuorumCnxnManager>()
  readonly #lists: Readonly<Record<1 | 2, List>>

  constructor(first: List, second: List) {
    this.#lists = { 1: first, 2: second }
    this.sim.onLog = ({ level, process, message }) => {
      if (level === 'warn') this.warnings.push(`${process.host.name}: ${message}`)
    }
  }

  /** Runs a server that sends its vote every second. */
  async start(sid: 1 | 2): Promise<SimProcess> {
    const list = this.#lists[sid]
    const other = sid === 1 ? 2 : 1
    const vote: Notification = {
      state: 'looking',
      leader: sid,
      zxid: 0,
      electionEpoch: 1,
      peerEpoch: 0,
      version: 2,
      config: list.config,
    }
    const process = this.sim.host(hostOf(sid)).spawn('port', async runtime => {
      const manager = new QuorumCnxnManager({
        runtime,
        sid,
        electionAddress: list[sid],
        peers: new Map([[other, list[other]]]),
        configText: list.config,
        onMessage: () => {},
        onConnected: () => {},
        onDown: () => {},
      })
      this.managers.set(sid, manager)
      await manager.start()
      manager.send(other, vote)
      runtime.clock.every(1_000, () => manager.send(other, vote))
    })
    await this.sim.runFor(200)
    return process
  }
}

test('two servers with different server.N lines each warn once, even if they reconnect', async () => {
  const wrong = {
    ...membershipOf(at(1), at(2)),
    config: 'server.1=s1:2888:3888\nserver.2=s2:2889:3888',
  }
  const world = new Pair(membershipOf(at(1), at(2)), wrong)
  await world.start(1)
  for (let times = 0; times < 3; times++) {
    const second = await world.start(2)
    await world.sim.runFor(100_000)
    second.kill()
  }
  const said = (host: string): string[] => world.warnings.filter(text => text.startsWith(host))
  expect(said('s1: ')).toEqual([
    expect.stringMatching(
      /\(server 2\) has server\.2=s2:2889:3888, here it is s2:2888:3888: one of the two is wrong/,
    ),
  ])
  // A restarted process warns again.
  expect(said('s2: ')).toHaveLength(3)
  for (const text of said('s2: ')) {
    expect(text).toContain('(server 1) has server.2=s2:2888:3888, here it is s2:2889:3888: one')
  }
})

test('a peer that connects from another address than the configured one causes one warning', async () => {
  const world = new Pair(membershipOf(at(1, 3999), at(2)), membershipOf(at(1), at(2)))
  await world.start(2)
  await world.start(1)
  await world.sim.runFor(100_000)
  expect(world.managers.get(2)?.isConnected(1)).toBe(false)
  expect(world.warnings).toEqual([
    expect.stringMatching(
      /^s2: .*\(server 1\) says its election port is s1:3999, but the line server\.1 here has s1:3888,/,
    ),
  ])
})

test('equal configurations cause no warning, even if a server lists itself with a wildcard', async () => {
  const own = {
    ...membershipOf(at(1), at(2)),
    config: 'server.1=s1:2888:3888\nserver.2=0.0.0.0:2888:3888',
  }
  const world = new Pair(membershipOf(at(1), at(2)), own)
  await world.start(1)
  await world.start(2)
  await world.sim.runFor(10_000)
  expect(world.managers.get(1)?.isConnected(2)).toBe(true)
  expect(world.warnings).toEqual([])
})
