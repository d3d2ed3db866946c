import { SimRandom } from '@baton/simulation'
import { LOSSES, NOTICE_SECONDS, STATUS_AHEAD_SECONDS } from './check.ts'
import { PLAIN_SETUP, SETUPS } from './schedule.ts'
import type { Action, Schedule, Setup, Step } from './schedule.ts'

/** This many consecutive seeds have the same hosts, so that one cluster can run them all. */
export const SEEDS_PER_CLUSTER = 10

/**
 * The timeouts around which durations cluster: the host timeout, the lease, the session, the limit
 * for a hang, a write to the JournalNodes, and the health check. Some are listed more often.
 */
const TIMEOUT_SECONDS = [2, 5, 10, 10, 12, 20, 20, 20, 20, 45]

/*
 * In these lists, `a|b` is a choice, N is the number of a NameNode, M that of another NameNode, and
 * S that of a server.
 */
const FAILURES = [
  'kill|stop|slow nnN',
  'kill|stop|slow|restart zkfcN',
  'kill|stop|slow|restart jnS|zkS|jn|zk',
  'kill|stop|slow sshdN|datanodes',
  'stop|slow|power-off hostN|hostN|serverS',
  'fill|freeze hostN|serverS',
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

/** The failures that can move the active role. */
const OF_THE_ACTIVE = [
  ...Object.keys(LOSSES),
  'kill|stop zkfc1',
  'slow|stop|fill|freeze host1',
  'cut host1|all servers',
  'cut all all',
  'block host1 servers journal|zookeeper',
  'switchover nn2',
]

/** Returns the schedule of a seed. */
export function generate(seed: number): Schedule {
  const cluster = new SimRandom(`cluster ${Math.floor(seed / SEEDS_PER_CLUSTER)}`)
  const random = new SimRandom(`schedule ${seed}`)
  const setup: Setup = {
    ...PLAIN_SETUP,
    namenodes: cluster.chance(0.3) ? '3' : '2',
    servers: cluster.pick(SETUPS.servers),
    fencing: random.pick(SETUPS.fencing),
    clients: random.chance(0.2) ? 'read' : 'write',
  }
  const numbers = setup.namenodes === '3' ? ['1', '2', '3'] : ['1', '2']
  const targets = new Set<string | undefined>()

  /** Draws a failure whose target no other step has. `among` lists the values for N. */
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
    const target = setup.servers === 'shared' ? args[0]?.replace(/server(?=\d)/, 'host') : args[0]
    if (targets.has(target)) return draw(list, among)
    targets.add(target)
    return { action: action as Action, args }
  }
  const duration = (): number => Math.round(random.pick(TIMEOUT_SECONDS) * random.between(0.8, 1.5))
  const during = ({ seconds }: Step): Step => ({
    at: random.int(seconds),
    seconds: duration(),
    ...draw(FAILURES),
  })

  const overlapping = (): Step[] => {
    const list = random.pick([FAILURES, OF_THE_ACTIVE])
    const first = { at: 0, seconds: duration(), ...draw(list) }
    return [first, ...Array.from({ length: random.int(3) }, () => during(first))]
  }
  const duringFailover = (): Step[] => {
    const first = { at: 0, seconds: Math.max(15, duration()), ...draw(OF_THE_ACTIVE) }
    const third = random.chance(0.3) ? [during(first)] : []
    return [first, ...third, { at: 'failover', seconds: duration(), ...draw(FAILURES) }]
  }
  /** The active NameNode is lost in a cluster that has had another problem for a while. */
  const weakened = (): Step[] => {
    const [failure, seconds] = random.pick(Object.entries(LOSSES))
    const at = NOTICE_SECONDS + STATUS_AHEAD_SECONDS + 1
    const loss = { at, seconds, ...draw([failure]) }
    return [{ at: 0, seconds: at + seconds, ...draw(FAILURES, numbers.slice(1)) }, loss]
  }
  return { setup, steps: random.pick([overlapping, overlapping, duringFailover, weakened])() }
}
