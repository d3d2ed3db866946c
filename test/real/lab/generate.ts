import { SimRandom } from '@baton/simulation'
import { LOSSES, NOTICE_SECONDS, STATUS_AHEAD_SECONDS } from './check.ts'
import { PLAIN_SETUP, SETUPS } from './schedule.ts'
import type { Action, Schedule, Setup, Step } from './schedule.ts'
import { DELAYS, missingTrait, TRAITS } from './traits.ts'

/** This many consecutive seeds have the same site, so that one cluster can run them all. */
export const SEEDS_PER_CLUSTER = 10

/**
 * From this seed on, hosts return with new keys on every sixth site. Results name their seeds, so a
 * new kind of failure must leave the schedules of earlier seeds as they are.
 */
export const FIRST_SEED_WITH_NEW_KEYS = 1_000_000_000
/** From this seed on, some schedules strike the active NameNode's controller and cut its host off. */
export const FIRST_SEED_WITH_LATE_CONTROLLERS = 2_000_000_000

/**
 * The timeouts around which durations cluster: the host timeout, the lease, the session, the limit
 * for a hang, a write to the JournalNodes, and the health check. Some are listed more often.
 */
const TIMEOUT_SECONDS = [2, 5, 10, 10, 12, 20, 20, 20, 20, 45]

/**
 * The share of the sites that have each trait. Traits that need further JVMs are rarer. Kerberos is
 * drawn only for every second site, because the others always have it.
 */
const SHARES: Readonly<Record<keyof typeof TRAITS, number>> = {
  dns: 0.7,
  kerberos: 0.3,
  web: 0.5,
  ports: 0.5,
  addresses: 0.4,
  user: 0.6,
  observer: 0.2,
  nameservices: 0.2,
  journal: 0.2,
  zookeeper: 0.2,
  clocks: 0.4,
}

/*
 * In these lists, `a|b` is a choice, N is the number of a NameNode, M that of another NameNode, and
 * S that of a server.
 */
const FAILURES = [
  'kill|stop|slow nnN',
  'lock nnN',
  'long-gc nnN',
  'restart-unready nnN',
  'kill|stop|slow|restart zkfcN',
  'kill|stop|slow|restart jnS|zkS|jn|zk',
  'kill|stop|slow sshdN|datanodes',
  'stop|slow|power-off hostN|hostN|serverS',
  'cut hostN all|servers|serverS|hostM',
  'cut all|namenodes|serverS all',
  'drop hostN|servers all',
  'drop all|servers hostN',
  'block hostN servers journal|journal|zookeeper',
  'block hostN servers|serverS journal|zookeeper',
  'block hostN hostM rpc|http|zkfc|ssh',
  'block clients|datanodes|all hostN rpc',
  'block serverS servers quorum',
  'lose hostN|serverS|all 10%|25%|50%',
  'switchover nnN',
  'pause',
]

const OF_THE_SURROUNDINGS = [
  'kill|stop|stop dns1|dns1|dns',
  'kill|stop|stop kdc1|kdc1|kdc',
  `delay dns1|dns ${DELAYS.join('|')}`,
  `delay kdc1|kdc ${DELAYS.join('|')}`,
  'step-clock hostN -1h|-1m|+1m|+1h',
  'step-clock hostN|serverS -1h|-1m|+1m|+1h',
  'forget hostN|serverS|servers|all',
  'fill|freeze hostN|serverS',
  'fill-root|fill-root|freeze-root hostN|hostN|serverS',
]

/** The failures that can move the active role. */
const OF_THE_ACTIVE = [
  ...Object.keys(LOSSES),
  'lock|long-gc nn1',
  'kill|stop zkfc1',
  'slow|stop|fill|freeze host1',
  'cut host1|all servers',
  'cut all all',
  'block host1 servers journal|zookeeper',
  'switchover nn2',
]

function drawSite(number: number): Setup {
  const random = new SimRandom(`cluster ${number}`)
  const traits = Object.entries(TRAITS).map(([key, [plain, ...others]]) => {
    const isForced = key === 'kerberos' && number % 2 === 0
    return [key, random.chance(SHARES[key]) || isForced ? random.pick(others) : plain]
  })
  return {
    ...PLAIN_SETUP,
    ...Object.fromEntries(traits),
    variant: 'long-collections',
    namenodes: random.chance(0.3) ? '3' : '2',
    servers: random.pick(SETUPS.servers),
  }
}

/** Returns what a step strikes. Two steps of a schedule must differ in this. */
function targetOf({ action, args: [word = ''] }: Step, { servers }: Setup): string {
  const place = servers === 'shared' ? word.replace(/server(?=\d)/, 'host') : word
  return [/clock|forget|root/.exec(action), place.replace(/^(dns|kdc)\d/, '$1')].join()
}

/** A host returns with new keys, and the next failover needs that host. The first KDC may be silent. */
function withNewKeys(random: SimRandom): Step[] {
  const step = (failure: string, when: Pick<Step, 'at' | 'seconds'> = {}): Step => {
    const [action, ...args] = failure.split(' ')
    return { ...when, action: action as Action, args }
  }
  const host = random.pick(['host1', 'host2', `server${1 + random.int(3)}`])
  const [active, standby] = host === 'host2' ? [2, 1] : [1, 2]
  const silence = random.pick(['never', 'at the return', 'at the failover'])
  const move = random.pick([`kill zkfc${active}`, `kill nn${active}`, `switchover nn${standby}`])
  return [
    ...(silence === 'at the return' ? [step('stop kdc1', { at: 0, seconds: 30 })] : []),
    step(`rekey ${host}`, { at: 0, seconds: 1 + random.int(12) }),
    step(`until-booted ${host}`),
    step(`switchover nn${active}`, { seconds: 1 }),
    ...(silence === 'at the failover' ? [step('stop kdc1')] : []),
    step(move, { seconds: 20 }),
  ]
}

/** Returns the schedule of a seed. */
export function generate(seed: number): Schedule {
  const random = new SimRandom(`schedule ${seed}`)
  const site = Math.floor(seed / SEEDS_PER_CLUSTER)
  const setup: Setup = {
    ...drawSite(site),
    fencing: random.pick(SETUPS.fencing),
    clients: random.chance(0.2) ? 'read' : 'write',
    load: SETUPS.load[seed % 2],
  }
  // A site with an even number always has Kerberos.
  const hasNewKeys = seed >= FIRST_SEED_WITH_NEW_KEYS && site % 6 === 0
  if (hasNewKeys) return { setup, steps: withNewKeys(random) }
  const numbers = setup.namenodes === '3' ? ['1', '2', '3'] : ['1', '2']
  const targets = new Set<string>()

  /** Draws a failure that the site allows, with a new target. `among` lists the values for N. */
  const draw = (list: readonly string[], among = numbers): Pick<Step, 'action' | 'args'> => {
    const n = random.pick(among)
    const values = {
      N: n,
      M: random.pick(numbers.filter(number => number !== n)),
      S: random.pick(['1', '2', '3']),
    }
    const [action, ...args] = random
      .pick(list)
      .split(' ')
      .map(word => random.pick(word.split('|')).replace(/[NMS]/, letter => values[letter]))
    const failure = { action: action as Action, args }
    const target = targetOf(failure, setup)
    if (targets.has(target) || missingTrait(setup, failure)) return draw(list, among)
    targets.add(target)
    return failure
  }
  const anyList = (): string[] => random.pick([FAILURES, FAILURES, FAILURES, OF_THE_SURROUNDINGS])
  const duration = (): number => Math.round(random.pick(TIMEOUT_SECONDS) * random.between(0.8, 1.5))
  const during = ({ seconds }: Step): Step => ({
    at: random.int(seconds),
    seconds: duration(),
    ...draw(anyList()),
  })

  const overlapping = (): Step[] => {
    const list = random.pick([anyList(), OF_THE_ACTIVE])
    const first = { at: 0, seconds: duration(), ...draw(list) }
    return [first, ...Array.from({ length: random.int(3) }, () => during(first))]
  }
  const duringFailover = (): Step[] => {
    const first = { at: 0, seconds: Math.max(15, duration()), ...draw(OF_THE_ACTIVE) }
    const third = random.chance(0.3) ? [during(first)] : []
    return [first, ...third, { at: 'failover', seconds: duration(), ...draw(anyList()) }]
  }
  /** The active NameNode is lost in a cluster that has had another problem for a while. */
  const weakened = (): Step[] => {
    const [failure, seconds] = random.pick(Object.entries(LOSSES))
    const at = NOTICE_SECONDS + STATUS_AHEAD_SECONDS + 1
    const loss = { at, seconds, ...draw([failure]) }
    return [{ at: 0, seconds: at + seconds, ...draw(anyList(), numbers.slice(1)) }, loss]
  }
  /** The active NameNode is lost just after the surroundings have failed. */
  const inBadSurroundings = (): Step[] => {
    const [failure, seconds] = random.pick(Object.entries(LOSSES))
    const loss = { at: random.int(4), seconds: seconds + duration(), ...draw([failure]) }
    return [{ at: 0, seconds: loss.at + loss.seconds, ...draw(OF_THE_SURROUNDINGS) }, loss]
  }
  /** The controller hangs, dies or restarts, and its host is cut off briefly or for long. */
  const withLateController = (): Step[] => {
    const seconds = random.pick([1, duration(), duration()])
    const fault = { at: 0, seconds, ...draw(['stop|stop|kill|kill|restart zkfc1']) }
    const cut = {
      at: random.pick([0, random.int(15)]),
      seconds: random.pick([3, 10, 60, duration()]),
    }
    return [fault, { ...cut, ...draw(['cut host1 all']) }]
  }
  const shapes = [overlapping, overlapping, duringFailover, weakened, inBadSurroundings]
  if (seed >= FIRST_SEED_WITH_LATE_CONTROLLERS) shapes.push(withLateController, withLateController)
  return { setup, steps: random.pick(shapes)() }
}
