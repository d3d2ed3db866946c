/*
 * A model of the successor. It runs the real `FencingSequence` through any number of attempts, and
 * checks its four rules and the cases of two active NameNodes in `deploy/manual/failover.md`. It
 * relies on two other models: `takeover-model.ts` shows that the old controller has no valid
 * evidence after the expiry, and `lease-model.ts` that a running controller has then frozen its
 * NameNode.
 *
 * A method may end at any moment. Each change of the world counts as the fault `lost`, and each late
 * answer as the fault `timeouts`. The rules read only the world, and the effects of the sequence.
 */
import { Interner } from '../actors/interner.ts'
import { hasLeft, spend } from '../engine/model.ts'
import { CONTROLLERS, FencingWorld, initialWorld } from './fencing-world.ts'

export const FENCING_STARTS = [
  { methods: ['sshfence', 'shell(power)'], isCut: true },
  { methods: ['sshfence', 'shell(power)'], nameNode: 'hung' },
  { methods: ['shell(true)'], isCut: true, isReady: false },
  { methods: ['shell(true)'], nameNode: 'hung', isReady: false },
  { methods: ['sshfence', 'shell(true)'], nameNode: 'hung', controller: 'dead' },
  { methods: ['shell(power)', 'shell(power)'], isCut: true },
  { methods: ['sshfence'], isCut: true, hasLease: false },
  { methods: ['sshfence'], isCut: true, reachesJournal: true, controller: 'stalled' },
  { methods: ['sshfence', 'shell(power)'], isCut: true, reachesJournal: true },
]

const set = changes => world => Object.assign(world.w, changes)
const toggle = field => world => (world.w[field] = !world.w[field])
const always = () => true
const isKept = w => w.controller === 'running' && w.expiresIn !== 0

/** Each row has the words, the condition, the action and the kind of fault. */
const MOVES = [
  ['an attempt begins', w => w.order === 'none', world => world.order('gracefulFence')],
  ['the lock is still held', w => w.order === 'lockCheck', world => world.order('runFencing')],
  ['the method fails', w => w.method !== null, world => world.endMethod(false)],
  [
    'the method succeeds',
    w => w.method !== null && !(w.isCut && w.method.name === 'sshfence'),
    world => world.endMethod(true),
  ],
  ['the late answer is on its way', w => w.late !== null, set({ late: null })],
  ['the lock is lost', w => w.order === 'runFencing', world => world.callOff(), 'lost'],
  ['the link changes', always, toggle('isCut'), 'lost'],
  ['the readiness of our NameNode changes', always, world => world.toggleNeed('isReady'), 'lost'],
  ["a JournalNode's name is lost or found", always, world => world.toggleNeed('hasNames'), 'lost'],
  [
    'the old controller has held the lock again',
    w => w.order === 'none' && w.age > 0 && w.expiresIn === null,
    ({ w }) => Object.assign(w, { age: 0, breadcrumbZxid: w.breadcrumbZxid + 1 }),
    'lost',
  ],
  [
    'the old host is lost',
    w => w.reachesJournal,
    set({ isCut: true, reachesJournal: false }),
    'lost',
  ],
  ['the link to the JournalNodes changes', always, toggle('hasJournal'), 'lost'],
  ...Object.keys(CONTROLLERS).map(controller => [
    `the controller is ${controller}`,
    w => w.controller !== controller,
    set({ controller }),
    'lost',
  ]),
  ['the NameNode ends', w => w.nameNode !== 'gone', set({ nameNode: 'gone' }), 'lost'],
  ['the NameNode is a standby', always, set({ nameNode: 'standby' }), 'lost'],
  ["the NameNode's queue is full", w => w.nameNode === 'hung', set({ isQueueFull: true }), 'lost'],
  [
    'the controller freezes its NameNode',
    w => isKept(w) && ['active', 'hung'].includes(w.nameNode),
    set({ nameNode: 'frozen' }),
    'lost',
  ],
  [
    'an answer continues the NameNode',
    w => isKept(w) && w.nameNode === 'frozen',
    set({ nameNode: 'active' }),
    'lost',
  ],
]

export class FencingModel {
  #options
  #states = new Interner()

  constructor({ starts, bounds }) {
    this.#options = { starts, bounds }
  }

  get distinctCount() {
    return `${this.#states.size} states`
  }

  get initial() {
    return this.#options.starts.map(one => Int32Array.of(this.#states.idOf(initialWorld(one)), 0))
  }

  expand(row, steps) {
    const { bounds } = this.#options
    const load = () => new FencingWorld(this.#states.copyOf(row[0]))
    const step = (words, act, fault) => {
      if (fault !== undefined && !hasLeft(row, bounds, fault)) return
      const next = steps.begin(row, fault !== undefined, () => words)
      const world = load()
      act(world)
      next[0] = this.#states.idOf(world.save())
      if (fault !== undefined) spend(next, fault)
      steps.end()
    }
    const { w, dueRequest: request } = load()
    if (w.order === 'done') return
    for (const [words, isPossible, act, fault] of MOVES) if (isPossible(w)) step(words, act, fault)
    if (request !== undefined) {
      step(`${request} is answered`, world => world.answer(request))
      if (w.late === null) step(`${request} is late`, world => world.delay(request), 'timeouts')
    } else if (w.order !== 'none' && w.order !== 'lockCheck') {
      step('a tick goes by', world => world.tick())
    }
  }

  /** The world throws as soon as an effect breaks a rule. */
  check() {
    return undefined
  }

  describe(row) {
    return JSON.stringify(this.#states.copyOf(row[0]).w)
  }
}
