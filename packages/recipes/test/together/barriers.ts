/** The workloads of the barriers. */

export function barrier({ random, anyPath, check }) {
  const path = `${anyPath()}/gate`
  /** The current or last time that the barrier was set. */
  let round = { isSet: false }
  async function work({ zk, wait, repeat, host, recipes }) {
    const gate = new recipes.DistributedBarrier(zk, path)
    const setAndRemove = async () => {
      // The barrier's znode may be the container that a lock has left.
      if (random.chance(0.3))
        await (await new recipes.InterProcessMutex(zk, path).acquire()).release()
      await gate.setBarrier()
      round = { isSet: true }
      await wait(random.int(1_000))
      round.isSet = false
      await gate.removeBarrier()
    }
    const pass = async () => {
      const begunIn = round
      if (!begunIn.isSet) return
      await gate.waitOnBarrier()
      check('no program passes a barrier that is set', !begunIn.isSet)
    }
    await (host === 'p2' ? repeat(1_000, setAndRemove) : repeat(100, pass))
  }
  return { work }
}

/** Each job has three new programs, which meet twice. Some jobs die before `leave`. */
export function doubleBarrier({ world, random, anyPath, libraryOf, stays, check }) {
  const path = `${anyPath()}/meeting`
  // If all members of the last round have died, nobody deletes this znode.
  stays(`${path}/ready`)
  const MEMBERS = ['m1', 'm2', 'm3']

  function startJob() {
    const rounds = [1, 2].map(() => ({ enteredCount: 0, insideCount: 0, leftCount: 0 }))
    const failing = random.pick([...rounds, undefined])
    const member = host => async (zk, wait, self) => {
      const meeting = new (libraryOf(host).DistributedDoubleBarrier)(zk, path, MEMBERS.length)
      const inTime = call =>
        call({ timeoutMs: 20_000 }).then(
          () => true,
          error => {
            if (error.codeName !== 'requestTimeout') throw error
            return false
          },
        )
      for (const round of rounds) {
        await wait(random.pick([0, 0, 600]))
        round.enteredCount += 1
        const hasEntered = await inTime(options => meeting.enter(options))
        check('a double barrier opens for its members', hasEntered)
        if (!hasEntered) return
        check('no member enters too early', round.enteredCount === MEMBERS.length)
        round.insideCount += 1
        await wait(random.int(300))
        if (round === failing) {
          for (let left = 100; left > 0 && round.insideCount < MEMBERS.length; left -= 1)
            await wait(100)
          return self.kill()
        }
        round.leftCount += 1
        const hasLeft = await inTime(options => meeting.leave(options))
        check('a double barrier lets its members leave', hasLeft)
        if (!hasLeft) return
        check('no member leaves too early', round.leftCount === MEMBERS.length)
      }
    }
    return MEMBERS.map(host => world.run(host, member(host)))
  }

  /** The next job starts at once, while the sessions of dead members still exist. */
  async function work({ wait, repeat, host }) {
    if (host !== 'p3') return
    await repeat(500, async () => {
      const members = startJob()
      while (members.some(one => one.alive)) await wait(200)
    })
  }
  return { work }
}
