/*
 * A model of the old controller's side of the lease. `lease-world.ts` runs the real `LeaseKeeper`,
 * `OfferedLease`, `ObservedState` and `Shutdown`, and this file lists what can happen to them.
 *
 * The controller activates its NameNode, may lose the lock at any moment, and may win it again. One
 * successor may take over, by the lease or because the NameNode steps down. It may also give up
 * after it has raised the epoch, or lose its NameNode after the takeover, and then leave no
 * breadcrumb or write our name back. While our controller is down, an operator may activate the other
 * NameNode for a moment. The restarted controller tests a doubtful epoch with a roll.
 *
 * The real `Watchdog` runs beside the controller, and outlives its crash or stop.
 *
 * The bounds limit three kinds of faults:
 *
 *   lost       ZooKeeper or the JournalNodes are cut off, the NameNode falls silent, or the lease
 *              file can no longer be replaced or removed
 *   timeouts   one answer is late: a state, an epoch, or the result of a write of the lease znode
 *   crashes    the controller crashes, stalls or is stopped, its host is suspended, or its clock steps
 *
 * Time advances in ticks of a quarter of the lease time, so the timer for 7/8 of the lease time
 * fires an eighth late. One JournalNode stands for a majority; `takeover-model.ts` has three.
 */
import { Interner } from '../actors/interner.ts'
import { hasLeft, spend } from '../engine/model.ts'
import { LeaseWorld, TICK_MS } from './lease-world.ts'

const isRunning = w => w.controller === 'running'
const answers = w => w.process === 'running' && !w.isSilent
const reachesZooKeeper = w => isRunning(w) && w.cut !== 'both' && w.cut !== 'zooKeeper'
const mayFence = w => (w.successor === 'standby' && w.lock === 'free') || w.successor === 'asking'
const set = change => world => Object.assign(world.w, change)

/** Each step has its words, a condition, an action, and the kind of fault that it is, if any. */
const stepsFor = waitTicks => [
  ['time goes by', () => true, world => world.pass(waitTicks)],

  // Our controller's election
  [
    'our controller wins the lock',
    w => w.lock === 'free' && w.crumb !== 'theirs' && reachesZooKeeper(w) && !w.isStopping,
    world => world.win(),
  ],
  [
    'our controller activates its NameNode, or finds it active',
    w =>
      w.stage === 'activating' &&
      w.call === null &&
      w.roll === null &&
      w.lock === 'ours' &&
      reachesZooKeeper(w) &&
      answers(w),
    world => world.activate(),
  ],
  [
    'transitionToActive is answered',
    w => w.call === 'done' && isRunning(w),
    world => world.confirm(),
  ],
  ['the NameNode tries the roll', w => w.roll === 'sent' && answers(w), world => world.roll()],
  [
    'the roll is answered, and the lock is still ours',
    w => w.roll === 'done' && w.lock === 'ours' && reachesZooKeeper(w),
    world => world.keepAfterRoll(),
  ],
  [
    'the roll is refused in safe mode, or its time is up',
    w => w.roll !== null && isRunning(w) && answers(w),
    world => world.stepDown(),
  ],
  [
    'our session expires',
    w => w.lock === 'ours' && w.successor === 'standby',
    set({ lock: 'free' }),
  ],

  // The successor
  [
    'the successor takes the lock, and waits for a slow step-down',
    w => w.successor === 'standby' && w.lock === 'free' && w.state === 'active',
    set({ successor: 'asking', lock: 'theirs' }),
  ],
  [
    'the successor takes the lock, and our NameNode steps down',
    w => mayFence(w) && w.call === null && answers(w),
    set({ successor: 'fenced', lock: 'theirs', state: 'standby', stepDown: 'new' }),
  ],
  [
    'the successor takes the lock, finds a valid lease, and raises the epoch',
    w => mayFence(w) && w.isLeaseValid && w.call !== 'sent',
    world => set({ successor: 'waiting', lock: 'theirs', epoch: world.w.epoch + 1 })(world),
  ],
  [
    'the successor gives up',
    w => w.successor === 'waiting' && w.waited > 0,
    set({ successor: 'gone', lock: 'free', waited: 0 }),
  ],
  [
    'the successor writes the breadcrumb',
    w => w.successor === 'fenced' || (w.successor === 'waiting' && w.waited === waitTicks),
    set({ successor: 'activating', crumb: 'theirs', isLeaseValid: false, waited: 0 }),
  ],
  [
    'the successor activates its NameNode',
    w => w.successor === 'activating',
    world => set({ successor: 'active', epoch: world.w.epoch + 1, isReplaced: true })(world),
  ],
  [
    "the successor's NameNode dies, and its breadcrumb is deleted",
    w => w.successor === 'active',
    set({ successor: 'gone', lock: 'free', crumb: 'none' }),
  ],
  [
    "the successor's NameNode dies, and its controller writes our name back",
    w => w.successor === 'active' && w.process === 'frozen',
    set({ successor: 'gone', lock: 'free', crumb: 'foreign' }),
  ],

  [
    'an operator activates the other NameNode for a moment',
    w => w.successor === 'standby' && w.controller === 'crashed' && w.lock === 'free',
    world => set({ successor: 'gone', epoch: world.w.epoch + 1 })(world),
  ],

  // Faults, and their ends
  ...['zooKeeper', 'journalNodes', 'both'].map(cut => [
    `cut off: ${cut}`,
    w => w.cut === 'none',
    set({ cut }),
    'lost',
  ]),
  ['only ZooKeeper is reached again', w => w.cut === 'both', set({ cut: 'journalNodes' })],
  ['the network is back', w => w.cut !== 'none', set({ cut: 'none' })],
  ['the NameNode falls silent', answers, set({ isSilent: true }), 'lost'],
  ['the NameNode answers again', w => w.isSilent, set({ isSilent: false })],
  [
    'the state directory becomes read-only, with a lease file in it',
    w => !w.isReadOnly,
    world => world.protectFile(),
    'lost',
  ],
  ...['status', 'epochAnswered', 'leaseWritten'].map(kind => [
    `the next answer of the kind ${kind} is late`,
    w => w.late === null && isRunning(w),
    set({ late: { kind } }),
    'timeouts',
  ]),
  [
    'the late answer arrives',
    w => w.late?.input !== undefined && isRunning(w),
    world => world.deliverLate(),
  ],
  ['the controller stalls', isRunning, set({ controller: 'stalled' }), 'crashes'],
  ['the host is suspended', isRunning, set({ controller: 'suspended' }), 'crashes'],
  [
    'the controller goes on',
    w => w.controller === 'stalled' || w.controller === 'suspended',
    world => world.resume(),
  ],
  ['the wall clock steps forward', isRunning, world => world.stepClock(), 'crashes'],
  ['the controller crashes', isRunning, world => world.exit('crashed'), 'crashes'],
  ['the controller starts again', w => w.controller === 'crashed', world => world.restart()],
  ...[
    ['keep', true],
    ['keep', false],
    ['handOver', true],
  ].map(([mode, isHealthy]) => [
    `the controller is stopped in the mode ${mode}, and its NameNode is ${isHealthy ? 'healthy' : 'unhealthy'}`,
    w => isRunning(w) && !w.isStopping && w.stage === undefined,
    world => world.stop(mode, isHealthy),
    'crashes',
  ]),
]

export class LeaseModel {
  #bounds
  #steps
  #states = new Interner()

  /**
   * `waitTicks` is how long the successor waits after it has raised the epoch. `without` is a
   * pattern for the words of the steps to leave out, for a short search.
   */
  constructor({ waitTicks = 5, without = '^$', ...bounds }) {
    this.#bounds = bounds
    this.#steps = stepsFor(waitTicks).filter(([words]) => !new RegExp(without).test(words))
  }

  get distinctCount() {
    return `${this.#states.size} states`
  }

  get initial() {
    return [Int32Array.of(this.#states.idOf(new LeaseWorld().save()), 0)]
  }

  expand(row, steps) {
    const { w } = this.#states.valueOf(row[0])
    if (w.process === 'killed') return
    for (const [words, isPossible, act, fault] of this.#steps) {
      if (!isPossible(w) || (fault !== undefined && !hasLeft(row, this.#bounds, fault))) continue
      const next = steps.begin(row, fault !== undefined, () => words)
      const world = new LeaseWorld(this.#states.copyOf(row[0]))
      act(world)
      world.settle()
      next[0] = this.#states.idOf(world.save())
      if (fault !== undefined) spend(next, fault)
      steps.end()
    }
  }

  check(row) {
    const { w } = this.#states.valueOf(row[0])
    const isServing = w.state === 'active' && w.process === 'running'
    // These are the cases of `deploy/manual/failover.md`: the controller does not run, or has run
    // for less than half the lease time since. A planned stop is no excuse unless it has warned.
    const isAway =
      w.controller === 'stopped' ? w.hasWarned : !isRunning(w) || w.backMs > -2 * TICK_MS
    // On a host that has been cut off for a tick, the watchdog leaves no such excuse.
    const isExcused = isAway && !(w.wasWatched && !isRunning(w) && w.controller !== 'suspended')
    if (w.successor === 'active' && isServing && !isExcused) return 'both NameNodes answer'
    const isUnknown = w.process === 'frozen' && isRunning(w) && !w.isKnownFrozen
    if (isUnknown) return 'the NameNode is frozen, and its running controller does not know that'
    return w.wrong
  }

  describe(row) {
    const { w } = this.#states.valueOf(row[0])
    const lease = w.isLeaseValid ? 'a valid lease' : 'no lease'
    return `${w.state} and ${w.process}, controller ${w.controller}, ${lease}, successor ${w.successor}`
  }
}
