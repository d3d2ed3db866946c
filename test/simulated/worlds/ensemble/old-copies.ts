/*
 * Lets any server, also the leader, return from an old copy of its disk.
 *
 * Nothing reveals such a copy, so the server votes without the txns that it has acknowledged. It
 * counts as a failed member, and a second failure may then lose confirmed writes
 * (deploy/manual/maintenance.md). So the copy returns when the other faults are over, and no new
 * fault begins until that server has the history again. Any fault may come between the copy and its
 * return, and every checker judges that server like the others.
 */
const LOOKS_EVERY_MS = 20
/** By then, slow operations have ended, and the servers have noticed a link that was lost silently. */
const SHOWS_WITHIN_MS = 3_000

export class OldCopies {
  #world
  /** The copies that are due to return, in order. */
  #due = []
  #runningCount = 0
  #lastFaultMs = 0

  constructor(world) {
    this.#world = world
  }

  /** A description of the copy that has yet to return or catch up, if any. */
  get isDue() {
    const [next] = this.#due
    return next && `server ${next.sid} returns from an old copy`
  }

  /** Copies a server's disk. The returned function lets the server go back to that copy. */
  take(sid) {
    const { disk } = this.#world.host(sid)
    const files = disk.paths().map(path => [path, Uint8Array.from(disk.peek(path))])
    return () => {
      this.#due.push({ sid, files })
      if (this.#due.length === 1) this.#returnNext()
    }
  }

  /** Injects a fault unless a copy is due, and records how long that fault lasts. */
  inject(fault, context) {
    if (this.isDue !== undefined) return false
    this.#lastFaultMs = this.#world.sim.now
    const undoAfter = (ms, undo) => {
      this.#runningCount += 1
      context.undoAfter(ms, () => {
        this.#runningCount -= 1
        this.#lastFaultMs = this.#world.sim.now
        undo()
      })
    }
    return fault({ ...context, undoAfter })
  }

  get #isHealthy() {
    const world = this.#world
    if (this.#runningCount > 0 || world.sim.now < this.#lastFaultMs + SHOWS_WITHIN_MS) return false
    if ([...world.servers.values()].some(slot => slot.process?.paused)) return false
    return (world.whoDoesNotServe() ?? world.operator.isDue) === undefined
  }

  #returnNext() {
    const world = this.#world
    const [next] = this.#due
    if (next === undefined) return
    const { sid, files } = next
    const finish = () => {
      this.#due.shift()
      this.#returnNext()
    }
    this.#when(
      () => this.#isHealthy,
      () => {
        if (!world.servers.has(sid) || !world.mayWipe(sid)) return finish()
        world.sim.note('fault', `server ${sid} returns from an old copy`)
        world.options.count(`an old copy of ${world.leader() === sid ? 'the leader' : 'a learner'}`)
        world.wipe(sid)
        for (const [path, bytes] of files) world.host(sid).disk.put(path, bytes)
        this.#when(() => world.whole.has(sid), finish)
      },
    )
  }

  #when(holds, run) {
    const { sim } = this.#world
    sim.schedule(sim.now + LOOKS_EVERY_MS, () => (holds() ? run() : this.#when(holds, run)))
  }
}
