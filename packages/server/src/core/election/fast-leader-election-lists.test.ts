/** Elections while some servers have the new quorum configuration and others the old one. */
import { expect, test } from 'vitest'
import { ElectionWorld, ensemble, newCore, type History } from '../../../test/zab/election-world.ts'
import { jointly } from '../membership/quorum-verifier.ts'
import type { QuorumVerifier } from '../membership/quorum-verifier.ts'
import type { Vote } from './vote.ts'

const [OLD, NEW] = [ensemble([1, 2, 3]), ensemble([1, 2, 3, 4, 5])]
const LED: History = { zxid: 7, peerEpoch: 1 }

/** Gives each server its own configuration. */
class ChangingWorld extends ElectionWorld {
  startWith(verifier: QuorumVerifier, sid: number, history: History = LED): void {
    this.stop(sid)
    this.cores.set(sid, newCore(sid, verifier))
    this.look(sid, history)
  }
}

function threeServe(): ChangingWorld {
  const world = new ChangingWorld(NEW)
  for (const sid of [1, 2, 3]) world.startWith(OLD, sid)
  world.run()
  for (const sid of [1, 2, 3]) world.settle(sid, 2)
  return world
}

test('a new server finds the leader before most servers of the new configuration run', () => {
  const world = threeServe()
  world.stop(1)
  world.startWith(ensemble([1, 2, 3, 4, 5, 6, 7]), 4, { blank: true })
  world.run()
  expect(world.leader()).toBe(3)
})

test('newly added voters do not form a second ensemble while the existing ensemble is running', () => {
  const world = threeServe()
  for (const sid of [4, 5]) world.startWith(ensemble([3, 4, 5]), sid, {})
  world.run()
  expect(world.leader()).toBe(3)
})

test('newly added servers do not start a second ensemble while the existing one is electing a leader', () => {
  const core = newCore(5, ensemble([1, 4, 5]))
  core.step({ kind: 'lookForLeader', zxid: 0, peerEpoch: 0, blank: false }, 0)
  const says = (from: number, vote: Vote) => {
    const message = { ...vote, state: 'looking', electionEpoch: 1, version: 2, config: '' } as const
    return core.step({ kind: 'notification', from, message }, 0)
  }
  says(1, { leader: 3, zxid: 9, peerEpoch: 1 })
  says(4, { leader: 5, zxid: 0, peerEpoch: 0 })
  expect(core.step({ kind: 'tick' }, 1_000).filter(({ kind }) => kind === 'elected')).toEqual([])
})

test('an election needs a majority of both the old and the new configuration', () => {
  const world = new ChangingWorld(NEW)
  for (const sid of [1, 4, 5]) world.startWith(jointly(NEW, [OLD]), sid)
  world.run()
  expect(world.elected.size).toBe(0)
  world.startWith(jointly(NEW, [OLD]), 2)
  world.run()
  expect(world.elected.size).toBe(4)
})

test('a server that was not a voter in the old configuration votes for another server, even if its own log is longer', () => {
  const world = new ChangingWorld(NEW)
  const longer = { zxid: 9, peerEpoch: 1, mayLead: false }
  for (const sid of [1, 2]) world.startWith(jointly(NEW, [OLD]), sid)
  for (const sid of [4, 5]) world.startWith(jointly(NEW, [OLD]), sid, longer)
  world.run()
  expect(world.leader()).toBe(2)
})

test.each([
  [{ zxid: 9, peerEpoch: 2 }, true],
  [{ zxid: 8, peerEpoch: 2 }, false],
  [{ zxid: 10, peerEpoch: 1 }, false],
])('a server that stands aside votes for no older history: %j', (history, isSupported) => {
  const core = newCore(3, OLD)
  const own = { zxid: 9, peerEpoch: 2, blank: false }
  core.step({ kind: 'lookForLeader', ...own, mayLead: false, refusesOlder: true }, 0)
  const message = { leader: 1, ...history, state: 'looking', electionEpoch: 1, version: 2 }
  core.step({ kind: 'notification', from: 1, message }, 10)
  expect(core.state.proposal.leader === 1).toBe(isSupported)
})

test('an election that passes its deadline lookAgainAt asks its caller to start a new round, and elects no leader', () => {
  const core = newCore(1, OLD)
  core.step({ kind: 'lookForLeader', ...LED, blank: false, mayLead: true, lookAgainAt: 100 }, 0)
  const message = { leader: 1, ...LED, state: 'looking', electionEpoch: 1, version: 2, config: '' }
  core.step({ kind: 'notification', from: 2, message }, 90)
  expect(core.wakeAt).toBe(100)
  expect(core.step({ kind: 'tick' }, 400)).toEqual([{ kind: 'lookAgain' }])
  core.step(
    { kind: 'lookForLeader', ...LED, blank: false, mayLead: false, lookAgainAt: 1_100 },
    400,
  )
  expect(core.state.lookAgainAt).toBe(1_100)
})
