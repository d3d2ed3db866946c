/**
 * Describes where the daemons of a site run, and writes its configuration files.
 *
 * A seat is the place of a daemon. The seat `h1` is the host h1 with the usual ports, and `h1b` is the
 * same host with other ports and directories. A NameNode has the name of its host.
 */
import { JOURNAL_TIMEOUTS, NAMESERVICE, RPC_PORT } from '../controllers/cluster-conf.ts'

interface Server {
  readonly seat: string
  /** The default is the number of the seat. */
  readonly id?: number
  readonly isObserver?: boolean
  /** Either all voters have a group and a weight, or none has. */
  readonly group?: number
  readonly weight?: number
}

export interface Layout {
  readonly nameNodes: readonly string[]
  readonly journalNodes: readonly string[]
  /** The list in zoo.cfg. */
  readonly servers: readonly Server[]
  /** The seats in `ha.zookeeper.quorum`. */
  readonly quorum: readonly string[]
  /** Enables `reconfig`, and writes the client ports into the `server.N` lines. */
  readonly isDynamic?: boolean
  /** Further lines of zoo.cfg. */
  readonly zooLines?: readonly string[]
  /** Further entries of the site files. */
  readonly entries?: readonly string[][]
}

export const ZKFC_PORT = 18_019
const HOSTS = ['h1', 'h2', 'h3', 'h4', 'h5']
/** These hosts run no daemon until a change gives them one. */
export const NEW_HOSTS = ['h6', 'h7']

export const hostOf = seat => seat.replace(/b$/, '')
const offsetOf = seat => (seat === hostOf(seat) ? 0 : 10)
export const portOf = (seat, usualPort) => usualPort + offsetOf(seat)
export const addressOf = (seat, usualPort) => `${hostOf(seat)}:${portOf(seat, usualPort)}`
export const serverIdOf = seat => Number(hostOf(seat).slice(1)) + offsetOf(seat)
export const seatsOf = servers => servers.map(({ seat }) => seat)
export const plainServers = seats => ({ servers: seats.map(seat => ({ seat })), quorum: seats })
export const connectStringOf = seats => seats.map(seat => addressOf(seat, 2181)).join(',')

export function nameserviceEntries(name, { nameNodes, journalNodes }) {
  const addresses = journalNodes.map(seat => addressOf(seat, 8485))
  return [
    ['dfs.nameservices', name],
    [`dfs.ha.namenodes.${name}`, nameNodes.join(',')],
    [`dfs.namenode.shared.edits.dir.${name}`, `qjournal://${addresses.join(';')}/${name}`],
    ...nameNodes.flatMap(host => [
      [`dfs.namenode.rpc-address.${name}.${host}`, `${host}:${RPC_PORT}`],
      [`dfs.namenode.http-address.${name}.${host}`, `${host}:9870`],
    ]),
  ]
}

export function siteEntries(layout: Layout) {
  return [
    ...nameserviceEntries(NAMESERVICE, layout),
    ['dfs.ha.automatic-failover.enabled', 'true'],
    ['dfs.ha.fencing.methods', 'shell(power-off)'],
    ['dfs.ha.zkfc.port', String(ZKFC_PORT)],
    ['ha.zookeeper.quorum', connectStringOf(layout.quorum)],
    // A roll would repair the damage that the tests are about.
    ['baton.zkfc.roll-edits', 'false'],
    ...(layout.entries ?? []),
  ]
}

/** Returns the `server.N`, `group.N` and `weight.N` lines. */
export function membershipLines({ servers, isDynamic }: Layout): string[] {
  const weighted = servers.filter(({ group }) => group !== undefined)
  const groups = [...new Set(weighted.map(({ group }) => group))]
  const idsIn = group => seatsOf(weighted.filter(one => one.group === group)).map(serverIdOf)
  return [
    ...servers.map(({ seat, isObserver, id = serverIdOf(seat) }) => {
      const ports = `${addressOf(seat, 2888)}:${portOf(seat, 3888)}`
      const clients = isDynamic ? `;${portOf(seat, 2181)}` : ''
      return `server.${id}=${ports}${isObserver ? ':observer' : ''}${clients}`
    }),
    ...groups.map(group => `group.${group}=${idsIn(group).join(':')}`),
    ...weighted.map(({ seat, weight }) => `weight.${serverIdOf(seat)}=${weight}`),
  ]
}

export function zooCfg(layout: Layout, seat: string, directory: string): string {
  return [
    ...[`dataDir=${directory}`, `clientPort=${portOf(seat, 2181)}`, 'clientPortAddress=0.0.0.0'],
    ...['preAllocSize=64', 'tickTime=1000', 'initLimit=10', 'syncLimit=3'],
    ...(layout.isDynamic ? ['reconfigEnabled=true', 'skipACL=yes'] : []),
    ...(layout.zooLines ?? []),
    ...membershipLines(layout),
  ].join('\n')
}

/** With these entries, a JournalNode restores a lost disk in seconds instead of minutes. */
const QUICK_RESTORATION = [
  ...JOURNAL_TIMEOUTS,
  ['dfs.journalnode.enable.sync', 'true'],
  ['dfs.journalnode.sync.interval', '5000'],
]

/** The usual small site: three hosts with both quorums, and NameNodes on the first two. */
export const USUAL_LAYOUT: Layout = {
  nameNodes: HOSTS.slice(0, 2),
  journalNodes: HOSTS.slice(0, 3),
  ...plainServers(HOSTS.slice(0, 3)),
  entries: QUICK_RESTORATION,
}

export function randomLayout(random): Layout {
  const quorum = randomSeats(random, random.pick([3, 3, 4, 5]))
  return {
    ...USUAL_LAYOUT,
    nameNodes: HOSTS.slice(0, random.pick([2, 3])),
    journalNodes: randomSeats(random, random.pick([3, 3, 5])),
    servers: withRandomRule(random, quorum),
    quorum,
    isDynamic: random.chance(0.3),
  }
}

function randomSeats(random, count: number): string[] {
  const seats = shuffle(random, HOSTS).slice(0, count)
  return (random.chance(0.25) ? seats.with(1, `${seats[0]}b`) : seats).toSorted()
}

/** Each rule returns the role of the server with the index `at`. */
const QUORUM_RULES = {
  majority: () => ({}),
  observer: at => ({ isObserver: at === 2 }),
  weights: (at, random) => ({ group: 1, weight: at === 0 ? 1 : random.int(4) }),
  groups: at => ({ group: 1 + (at % 3), weight: 1 }),
}

export function withRandomRule(random, seats: readonly string[]): Server[] {
  const rule = random.pick(Object.values(QUORUM_RULES))
  return shuffle(random, seats).map((seat, at) => ({ seat, ...rule(at, random) }))
}

export function shuffle(random, items) {
  const left = [...items]
  return items.map(() => left.splice(random.int(left.length), 1)[0])
}
