/**
 * Generates random streams of requests from three sessions on a few paths. A seed determines its
 * stream.
 */
import type { ACL } from '@baton/jute'
import {
  acl,
  addWatch,
  auth,
  check,
  checkWatches,
  create,
  create2,
  createContainer,
  createSession,
  createTtl,
  del,
  error,
  exists,
  getAcl,
  getAllChildrenNumber,
  getChildren,
  getChildren2,
  getData,
  getEphemerals,
  multi,
  multiRead,
  notification,
  OPEN,
  ping,
  reconfig,
  removeWatches,
  sasl,
  setAcl,
  setData,
  setWatches,
  sync,
  unknown,
  whoAmI,
} from './operations.ts'
import type { Operation } from './operations.ts'

/**
 * A small seeded random number generator (mulberry32). A failed run can be repeated from its seed.
 */
export class Dice {
  #state: number

  constructor(seed: number) {
    this.#state = seed | 0
  }

  below(limit: number): number {
    this.#state = (this.#state + 0x6d2b79f5) | 0
    let t = Math.imul(this.#state ^ (this.#state >>> 15), 1 | this.#state)
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t
    return ((t ^ (t >>> 14)) >>> 0) % limit
  }

  one<T>(values: readonly T[]): T {
    return values[this.below(values.length)] as T
  }

  chance(percent: number): boolean {
    return this.below(100) < percent
  }
}

export const LINKS: readonly string[] = ['a', 'b', 'c']

export type Step =
  /** Sends the operations in one write. */
  | { readonly kind: 'ask'; readonly link: number; readonly operations: readonly Operation[] }
  /** Pings on every session, to collect the watch events that have arrived. */
  | { readonly kind: 'look' }
  /**
   * Disconnects and connects again. If `end` is true, the session is closed. Otherwise only the
   * connection is closed.
   */
  | { readonly kind: 'leave'; readonly link: number; readonly end: boolean }

const STEPS = 150
export const ROOT = '/random'
/** A read-only znode, which no step can change or delete. */
export const LOCKED = '/random-locked'
const NAMES = ['a', 'b', 'a/x', 'a/y', 'b/x', 'a/x/p', 'e/x', 'none/x']
export const PATHS = [...NAMES.map(name => `${ROOT}/${name}`), `${LOCKED}/x`]
/**
 * Paths whose parents never get a restrictive ACL, so a delete of these paths is always permitted.
 */
const WATCHED = ['a', 'b', 'e'].map(name => `${ROOT}/${name}`)
const ODD = ['bad', `${ROOT}/a/`, `${ROOT}/a/..`, `${ROOT}//`, `${ROOT}/\u0001`]
export const CLOSED = [acl(1, 'world', 'anyone')]
const ANN = 'digest:ann:secret'
/**
 * Unusual ACL lists: empty, with invalid ids or schemes, and with `auth`, which needs a logged-in
 * client.
 */
const LISTS: readonly (readonly ACL[] | null)[] = [
  [],
  CLOSED,
  [acl(31, 'auth', '')],
  [acl(31, 'digest', 'ann:no-hash')],
  [acl(31, 'digest', 'nobody')],
  [acl(31, 'ip', '127.0.0.1')],
  [acl(31, 'ip', 'no address')],
  [acl(31, 'unknown', 'x')],
  [acl(0, 'world', 'anyone')],
  [acl(31, 'world', 'anyone'), acl(31, 'world', 'anyone'), acl(1, 'ip', '127.0.0.0/8')],
]
export const QUOTA = `/zookeeper/quota${ROOT}`
const LIMITS = [
  'count=5,bytes=-1',
  'count=-1,bytes=20',
  'count=9,bytes=99=;countHardLimit=-1',
  'count=-1,bytes=-1=;byteHardLimit=30;countHardLimit=9',
  'count=2,bytes=5=;countHardLimit=4',
]

function path(dice: Dice): string {
  return dice.chance(6) ? dice.one(ODD) : dice.one(PATHS)
}

/**
 * Returns a random path, which is sometimes the root. Use it only for creates and deletes, because
 * other writes would change the root and so affect later request streams.
 */
const pathOrRoot = (dice: Dice): string => (dice.chance(2) ? dice.one(['', '/']) : path(dice))

const version = (dice: Dice): number => dice.one([-1, -1, -1, 0, 1, 2, -2])
const flag = (dice: Dice): number => dice.one([0, 0, 0, 1, 1, 2, 3, 4, 5, 6, 9])

function list(dice: Dice): readonly ACL[] | null {
  return dice.chance(15) ? dice.one(LISTS) : OPEN
}

type Maker = (dice: Dice) => Operation

type Creation = typeof create

const made = (dice: Dice, operation: Creation, flags: number): Operation =>
  operation(pathOrRoot(dice), {
    flags,
    acl: list(dice),
    data: dice.one([null, Buffer.from('d'), Buffer.from('more data')]),
  })

const creation: Maker = dice => {
  const flags = flag(dice)
  // Never create a container with the ephemeral flag. In ZooKeeper, the answers to later requests
  // for such a znode depend on timing, so they cannot be compared.
  const isEphemeral = flags === 1 || flags === 3
  return made(dice, dice.one([create, create2, isEphemeral ? create : createContainer]), flags)
}
const removal: Maker = dice => del(pathOrRoot(dice), version(dice))
const change: Maker = dice => setData(path(dice), dice.one(['u', '', null]), version(dice))
const checked: Maker = dice => check(path(dice), version(dice))

const listed: Maker = dice =>
  multi(...few(dice).map(() => dice.one([creation, removal, change, checked])(dice)))

const listedReads: Maker = dice =>
  multiRead(...few(dice).map(() => dice.one([getData, getChildren])(path(dice))))

/**
 * Builds a random setWatches request. Its zxid is an offset from the last zxid that the session has
 * seen, and is converted to a real zxid when the request is sent.
 */
const rearmed: Maker = dice =>
  setWatches(-dice.below(20), {
    data: few(dice).map(() => path(dice)),
    exist: few(dice).map(() => path(dice)),
    child: few(dice).map(() => path(dice)),
    ...(dice.chance(50) ? { recursive: [path(dice)] } : {}),
  })

function few(dice: Dice): readonly undefined[] {
  return Array.from({ length: 1 + dice.below(3) }, () => undefined)
}

/** Pairs of a relative weight and a function that builds an operation. */
type Weighted = readonly (readonly [number, Maker])[]

const USUAL: Weighted = [
  [20, creation],
  [3, dice => create(`${ROOT}/e`, { flags: 1, data: dice.one([null, Buffer.from('e')]) })],
  [2, () => create(`${ROOT}/e/x`)],
  [1, () => del(`${ROOT}/e`)],
  [1, () => create(`${LOCKED}/x`)],
  [2, dice => dice.one([setData(LOCKED), setAcl(LOCKED, OPEN)])],
  [1, dice => multi(setData(path(dice)), getData(path(dice)))],
  [12, removal],
  [12, change],
  [8, listed],
  [3, listedReads],
  [6, dice => setAcl(path(dice), dice.chance(50) ? OPEN : dice.one(LISTS), version(dice))],
  [2, dice => createTtl(path(dice), { flags: dice.one([5, 6]), ttl: dice.one([9e9, 0, 2 ** 41]) })],
  [6, dice => exists(path(dice), dice.chance(60))],
  [6, dice => getData(path(dice), dice.chance(60))],
  [4, dice => getChildren(path(dice), dice.chance(60))],
  [4, dice => getChildren2(path(dice), dice.chance(60))],
  [4, dice => getAcl(path(dice))],
  [2, dice => getEphemerals(path(dice))],
  [2, dice => getAllChildrenNumber(path(dice))],
  [2, dice => sync(path(dice))],
  [2, () => whoAmI()],
  [4, () => getData(`${QUOTA}/zookeeper_stats`)],
  [3, dice => setData(`${QUOTA}/zookeeper_limits`, dice.one(LIMITS))],
  [4, dice => addWatch(dice.one(WATCHED), dice.one([0, 1, 1, 7]))],
  [4, dice => removeWatches(dice.one(WATCHED), dice.one([1, 2, 3, 3, 4, 5, 6, 6]))],
  [4, dice => checkWatches(dice.one(WATCHED), dice.one([1, 2, 3, 3, 3, 5, 6, 6]))],
  [4, rearmed],
]

/**
 * The operations that are always sent alone, and never pipelined with others. The server answers
 * them out of order, or closes the connection after them.
 */
const ALONE: Weighted = [
  [4, () => auth('digest', ANN.slice(7))],
  [1, dice => dice.one([auth('unknown', 'x'), auth('digest', 'nobody'), auth('ip', '')])],
  [1, dice => sasl(dice.one([null, '', 'token']))],
  [2, dice => reconfig(dice.one([null, 'server.9=h:1:2;3', 'nonsense']))],
  [1, dice => check(path(dice), version(dice))],
  [1, dice => made(dice, createContainer, dice.one([1, 3]))],
  [1, dice => dice.one([unknown(), error(), notification(), createSession()])],
  [4, dice => ({ ...pick(dice, USUAL), cutBytes: dice.one([1, 2, 4, 9, -1, -8]) })],
  [4, dice => ({ ...pick(dice, USUAL), garbledAt: dice.below(60) })],
]

function pick(dice: Dice, weighted: Weighted): Operation {
  let at = dice.below(weighted.reduce((sum, [weight]) => sum + weight, 0))
  for (const [weight, maker] of weighted) {
    if (at < weight) return maker(dice)
    at -= weight
  }
  return ping()
}

function stepOf(dice: Dice): Step {
  const link = dice.below(LINKS.length)
  if (dice.chance(2)) return { kind: 'leave', link, end: dice.chance(50) }
  // Sometimes add a step that collects the watch events. Until then, the events wait in order on
  // each connection.
  if (dice.chance(20)) return { kind: 'look' }
  if (dice.chance(5)) return { kind: 'ask', link, operations: [pick(dice, ALONE)] }
  const count = dice.chance(15) ? 2 + dice.below(6) : 1
  const operations = Array.from({ length: count }, () => pick(dice, USUAL))
  return { kind: 'ask', link, operations }
}

export function randomStream(seed: number): readonly Step[] {
  const dice = new Dice(seed)
  return Array.from({ length: STEPS }, () => stepOf(dice))
}
