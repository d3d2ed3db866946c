/** Tests what `run` guarantees for inner calls, and if its lock is lost. */
import { describe, expect, test, vi } from 'vitest'
import { LOCKS } from '../test/contract-table.ts'
import { SESSION_TIMEOUT_MS, World } from '../test/world.ts'
import { InterProcessMultiLock, InterProcessMutex, InterProcessReadWriteLock } from './index.ts'
import { InterProcessSemaphoreV2, LockLostError } from './index.ts'

async function inWorld(program) {
  const world = new World()
  world.run('a', (zk, wait, self) => program({ zk, wait, self, world }))
  await world.end()
}

/** An account that loses a deposit if two of them overlap. */
function makeAccount(wait) {
  const account = {
    balance: 0,
    async deposit() {
      const before = account.balance
      await wait(10)
      account.balance = before + 1
    },
  }
  return account
}

const times = (count, run) => Promise.all(Array.from({ length: count }, (_, at) => run(at)))
const REENTRANT = Object.entries(LOCKS).filter(([name]) => !name.includes('Semaphore'))

describe.each(REENTRANT)('inside run of %s', (_, make) => {
  test('parallel calls take turns at every depth, and nested ones enter', () =>
    inWorld(async ({ zk, wait }) => {
      const [lock, account] = [make(zk), makeAccount(wait)]
      const nested = () => lock.run(() => times(3, () => lock.run(account.deposit)))
      await lock.run(() => times(3, at => wait(15 * at).then(nested)))
      expect(account.balance).toBe(9)
    }))

  test('run and acquire take turns, whichever begins first', () =>
    inWorld(async ({ zk, wait }) => {
      const [lock, account] = [make(zk), makeAccount(wait)]
      const withAcquire = async () => {
        const lease = await lock.acquire()
        await account.deposit()
        await lease.release()
      }
      const withRun = () => wait(5).then(() => lock.run(account.deposit))
      const all = () => Promise.all([withAcquire(), withRun(), withAcquire(), withRun()])
      await lock.run(all)
      await lock.run(() => times(2, () => lock.run(all)))
      expect(account.balance).toBe(12)
    }))

  test('the calls that follow an acquire enter, and parallel ones wait', () =>
    inWorld(async ({ zk, wait }) => {
      const [lock, account] = [make(zk), makeAccount(wait)]
      const worker = async () => {
        for (let round = 0; round < 2; round += 1) {
          const leases = [await lock.acquire(), await lock.acquire().catch(expect.unreachable)]
          await account.deposit()
          await times(2, () => lock.run(() => lock.run(account.deposit)))
          for (const lease of leases) await lease.release()
        }
      }
      const sibling = at => wait(15 * at).then(() => lock.run(account.deposit))
      await lock.run(() => Promise.all([times(3, worker), times(6, sibling)]))
      expect(account.balance).toBe(24)
    }))

  test('a parallel call waits although the holder of an acquire has woken it', () =>
    inWorld(async ({ zk, wait }) => {
      const [lock, account] = [make(zk), makeAccount(wait)]
      const shared = {}
      const woken = new Promise(resolve => (shared.wake = resolve))
      const holder = async () => {
        const lease = await lock.acquire()
        shared.promise = wait(1)
        shared.wake()
        await account.deposit()
        await lease.release()
      }
      const sibling = async () => {
        await woken
        await shared.promise
        await lock.run(account.deposit)
      }
      await lock.run(() => Promise.all([holder(), sibling()]))
      expect(account.balance).toBe(2)
    }))

  test('a call enters after an outage that the session has survived', () =>
    inWorld(async ({ zk, wait, world }) => {
      const lock = make(zk)
      const outage = async () => {
        world.restartServer(1.5 * SESSION_TIMEOUT_MS)
        await wait(1.2 * SESSION_TIMEOUT_MS)
      }
      await lock.run(async lease => {
        await outage()
        expect((lease.leases?.[0] ?? lease).isInDoubt).toBe(true)
        await lock.run(outage)
        expect(lease.isHeld).toBe(true)
      })
    }))

  test('calls that outlive their run exclude each other and other holders', () =>
    inWorld(async ({ zk, wait }) => {
      const [lock, account] = [make(zk), makeAccount(wait)]
      const later = []
      const start = async () => {
        later.push(times(6, at => wait(4 * at).then(() => lock.run(account.deposit))))
        await wait(9)
      }
      await lock.run(() => times(2, () => lock.run(start)))
      await Promise.all([...later, make(zk).run(account.deposit)])
      expect(account.balance).toBe(13)
    }))

  test('a call that gives up waiting for its turn leaves the lock free', () =>
    inWorld(async ({ zk, wait }) => {
      const lock = make(zk)
      await lock.run(async () => {
        const first = lock.run(() => wait(100))
        for (const timeoutMs of [0, 10]) {
          const trying = lock.run(() => {}, { timeoutMs })
          await expect(trying).rejects.toMatchObject({ codeName: 'requestTimeout' })
        }
        await first
        await lock.run(() => {}, { timeoutMs: 0 })
      })
      expect(await zk.getEphemerals()).toEqual([])
    }))
})

test('readers inside a writer run together, but not with an inner writer, which they may call', () =>
  inWorld(async ({ zk, wait }) => {
    const { readLock, writeLock } = new InterProcessReadWriteLock(zk, '/l')
    const log = []
    const use = (lock, name) =>
      lock.run(async () => {
        log.push(name)
        await wait(50)
        log.push(`/${name}`)
      })
    await writeLock.run(async () => {
      await Promise.all([use(readLock, 'r'), use(readLock, 'r'), use(writeLock, 'w')])
      await times(2, () => readLock.run(() => use(writeLock, 'w')))
      const reader = await readLock.acquire()
      await use(writeLock, 'w')
      await reader.release()
    })
    expect(log.join(' ')).toBe('r r /r /r w /w w /w w /w w /w')
  }))

test('writers take turns, however many inner readers they are nested in', () =>
  inWorld(async ({ zk, wait }) => {
    const { readLock, writeLock } = new InterProcessReadWriteLock(zk, '/l')
    const account = makeAccount(wait)
    const deep = () => readLock.run(() => readLock.run(() => writeLock.run(account.deposit)))
    await writeLock.run(() => times(3, deep))
    expect(account.balance).toBe(3)
  }))

test('a writer inside a reader inside a writer runs beside no other reader', () =>
  inWorld(async ({ zk, wait }) => {
    const { readLock, writeLock } = new InterProcessReadWriteLock(zk, '/l')
    const log = []
    const work = name => async () => {
      log.push(name)
      await wait(50)
      log.push(`/${name}`)
    }
    const upgrade = () => readLock.run(() => writeLock.run(work('w')).then(work('after')))
    const late = () => wait(75).then(() => readLock.run(work('late')))
    await writeLock.run(() => Promise.all([upgrade(), upgrade(), readLock.run(work('r')), late()]))
    expect(log.join(' ')).toMatch(/^r \/r w \/w after \/after w \/w (after late|late after) /)
  }))

test("a multi-lock inside a writer's run enters, although its locks share their turns", () =>
  inWorld(async ({ zk, wait }) => {
    const { readLock, writeLock } = new InterProcessReadWriteLock(zk, '/l')
    const all = new InterProcessMultiLock(zk, [writeLock, writeLock, readLock])
    const account = makeAccount(wait)
    await writeLock.run(() => times(3, () => all.run(account.deposit, { timeoutMs: 5_000 })))
    expect(account.balance).toBe(3)
  }))

test('a long wait of inner calls for their turn is logged once', () =>
  inWorld(async ({ zk, wait }) => {
    const mutex = new InterProcessMutex(zk, '/l')
    const logged = vi.spyOn(zk.runtime.logger, 'error')
    await mutex.run(async () => {
      const [lease] = await times(1, () => mutex.acquire())
      const waiting = times(2, () => mutex.run(() => {}))
      await wait(61_000)
      await Promise.all([lease.release(), waiting])
    })
    expect(logged.mock.calls).toEqual([[{}, expect.stringContaining('/l has waited 60 s')]])
  }))

test('a call that would wait for itself fails at once, unless it has a time-out', () =>
  inWorld(async ({ zk }) => {
    const both = new InterProcessReadWriteLock(zk, '/both')
    const slots = new InterProcessSemaphoreV2(zk, '/slots', 2)
    const mutex = () => new InterProcessMutex(zk, '/l')
    const uses = [
      options => both.readLock.run(() => both.writeLock.acquire(options)),
      options => mutex().run(() => mutex().run(() => {}, options)),
      options => mutex().run(() => new InterProcessMultiLock(zk, ['/k', '/l']).acquire(options)),
      options => slots.run(() => slots.run(() => slots.acquire(options))),
      options => new InterProcessMultiLock(zk, [both.readLock, both.writeLock]).acquire(options),
    ]
    for (const use of uses) {
      await expect(use({})).rejects.toThrow('would wait for itself')
      await expect(use({ timeoutMs: 100 })).rejects.toMatchObject({ codeName: 'requestTimeout' })
    }
    await both.readLock.run(() => new InterProcessReadWriteLock(zk, '/both').readLock.run(() => {}))
    expect(await zk.getEphemerals()).toEqual([])
  }))

test('a call that its run only starts gets the lock after that run', () =>
  inWorld(async ({ zk, wait }) => {
    const { readLock, writeLock } = new InterProcessReadWriteLock(zk, '/both')
    const slot = new InterProcessSemaphoreV2(zk, '/slot', 1)
    const mutex = path => new InterProcessMutex(zk, path)
    const pairs = [
      [readLock, writeLock],
      [slot, slot],
      [mutex('/l'), mutex('/l')],
    ]
    for (const [first, second] of pairs) {
      const account = makeAccount(wait)
      const direct = () => second.run(account.deposit)
      const nested = () => mutex('/between').run(async () => await direct())
      const started = []
      await mutex('/around').run(() =>
        first.run(async () => {
          started.push(direct(), nested())
          await wait(100).then(account.deposit)
        }),
      )
      await Promise.all(started)
      expect(account.balance).toBe(3)
    }
  }))

describe.each(Object.entries(LOCKS))('run of %s', (_, make) => {
  test('resolves after an outage that its session has survived', () =>
    inWorld(async ({ zk, wait, world }) => {
      const work = async () => {
        world.restartServer(1.5 * SESSION_TIMEOUT_MS)
        await wait(1.2 * SESSION_TIMEOUT_MS)
      }
      await make(zk).run(work)
      await make(zk).run(async () => {
        await work()
        while (zk.state !== 'connected') await wait(100)
        await zk.create('/written', null)
      })
    }))

  test.each([
    ['signal', lease => (lease.leases?.[0] ?? lease).signal.aborted],
    ['isHeld', lease => !lease.isHeld],
  ])('rejects if %s has told its function to stop, although the session survives', (_, mustStop) =>
    inWorld(async ({ zk, wait, world }) => {
      const running = make(zk).run(async lease => {
        world.restartServer(1.5 * SESSION_TIMEOUT_MS)
        while (!mustStop(lease)) await wait(100)
        while (!lease.isHeld) await wait(100)
        return 'half done'
      })
      await expect(running).rejects.toMatchObject({ name: 'LockLostError', result: 'half done' })
    }),
  )

  test('rejects if its program was suspended for longer than the session', () =>
    inWorld(async ({ zk, wait, self, world }) => {
      const running = make(zk).run(async () => {
        world.sim.schedule(world.sim.now + 5, () => self.stall(2 * SESSION_TIMEOUT_MS))
        await wait(10)
        return 'written'
      })
      const error = await running.catch(thrown => thrown)
      expect(error).toBeInstanceOf(LockLostError)
      expect(error).toMatchObject({ mayHaveHappened: true, result: 'written' })
      expect(error.message).toContain('The work may have happened')
    }))

  test('rejects if its znode was deleted, even before the watch has fired', () =>
    inWorld(async ({ zk }) => {
      const running = make(zk).run(lease => void zk.delete((lease.leases?.[1] ?? lease).path))
      await expect(running).rejects.toBeInstanceOf(LockLostError)
    }))
})

test('run resolves if the session ends only after its function has released the lease or ended', () =>
  inWorld(async ({ zk, wait, world }) => {
    const mutex = new InterProcessMutex(zk, '/l')
    const expire = () => {
      world.sim.network.cut('a', 'zk')
      world.sim.schedule(world.sim.now + 2 * SESSION_TIMEOUT_MS, () => world.sim.network.healAll())
      return 'done'
    }
    expect(await mutex.run(expire)).toBe('done')
    const releaseEarly = async lease => {
      await lease.release()
      expire()
      await wait(3 * SESSION_TIMEOUT_MS)
      return 'done'
    }
    expect(await mutex.run(releaseEarly)).toBe('done')
  }))
