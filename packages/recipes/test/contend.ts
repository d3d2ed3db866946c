import { expect } from 'vitest'
import { Holders, World } from './world.ts'
import {
  InterProcessMultiLock,
  InterProcessMutex,
  InterProcessReadWriteLock,
  InterProcessSemaphoreV2,
} from '../src/index.ts'

const alone = kinds => kinds.length <= 1

/**
 * Describes each lock type for the contention tests: which holders may have the lock at the same
 * time, how to create the lock, and which znodes should remain after a test.
 */
export const LOCKS = {
  InterProcessMutex: {
    isAllowed: alone,
    make: zk => new InterProcessMutex(zk, '/l'),
    left: ['/l'],
  },
  InterProcessReadWriteLock: {
    isAllowed: kinds => !kinds.includes('write') || kinds.length === 1,
    make: (zk, kind) => new InterProcessReadWriteLock(zk, '/l')[`${kind}Lock`],
    left: ['/l'],
  },
  InterProcessSemaphoreV2: {
    isAllowed: kinds => kinds.length <= 2,
    make: zk => new InterProcessSemaphoreV2(zk, '/l', 2),
    left: ['/l', '/l/leases', '/l/locks'],
  },
  InterProcessMultiLock: {
    isAllowed: alone,
    make: zk => new InterProcessMultiLock(zk, ['/l/1', '/l/2']),
    left: ['/l', '/l/1', '/l/2'],
  },
}

const ROUNDS = 2

/**
 * Lets four programs contend for a lock while `fault` injects faults. Checks that holders never
 * conflict, that each surviving program gets the lock in every round, and that no znodes leak.
 */
export async function contend(name, { seed = 1, hosts, network, fault = () => {} }) {
  const { isAllowed, make, left } = LOCKS[name]
  const world = new World(seed, hosts)
  const holders = new Holders(isAllowed)
  const done = new Set()
  const processes = ['a', 'b', 'c', 'd'].map((host, at) => {
    const kind = at < 2 ? 'write' : 'read'
    const contender = async (zk, wait) => {
      const lock = make(zk, kind)
      for (let round = 0; round < ROUNDS; round += 1) {
        await holders.hold(await lock.acquire(), kind, wait)
      }
      done.add(host)
    }
    return world.run(host, contender, host === 'a' && network ? { network } : {})
  })
  fault(world, processes, holders)
  await world.end()
  const living = processes.filter(one => one.exited.kind === 'exit').map(one => one.name)
  const waiting = living.filter(host => !done.has(host))
  expect({ seed, problems: holders.problems, waiting }).toEqual({ seed, problems: [], waiting: [] })
  expect(living.length).toBeGreaterThan(2)
  expect(await world.tree()).toEqual(left)
}
