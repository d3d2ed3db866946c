/**
 * The procedures of deploy/manual/maintenance.md, step by step. Each begins and ends with a healthy
 * site, and yields the name of every state in between. `needs` is what the site must have at the
 * beginning.
 */
import { HAServiceProtocol } from '@baton/hadoop'
import { hostOf, membershipLines, NEW_HOSTS, plainServers, seatsOf, shuffle } from './layout.ts'
import { awaitRestoration, maySpare, restart, restartControllers } from './steps.ts'
import { restartNameNodes, roll, settle, start, stop, switchOver } from './steps.ts'

const [NEW_HOST] = NEW_HOSTS
const THREE_NAMENODES = { nameNodes: ['h1', 'h2', 'h3'] }

export const PROCEDURES = {
  'rolling restart': { steps: rebootHosts },
  'restart every NameNode': { steps: restartWithObserver, needs: THREE_NAMENODES },
  upgrade: { steps: upgrade },
  "replace a JournalNode's disk": { steps: replaceJournalDisk },
  "replace a server's disk": { steps: replaceServerDisk },
  'rebuild a host': { steps: rebuildHost },
  'add a NameNode': { steps: addNameNode },
  'remove a NameNode': { steps: removeNameNode, needs: THREE_NAMENODES },
  'move a JournalNode to another host': { steps: moveJournalNode },
  'move a JournalNode to another disk': { steps: moveJournalDirectory },
  'replace a server by reconfig': { steps: replaceByReconfig, needs: { isDynamic: false } },
  'continue without most servers': {
    steps: continueWithRest,
    needs: { ...plainServers(['h1', 'h2', 'h3', 'h4', 'h5']), isDynamic: true },
  },
  'add servers by restarts': {
    steps: site => changeByRestarts(site, [...site.files.quorum, ...NEW_HOSTS]),
    needs: plainServers(['h1', 'h2', 'h3']),
  },
  'remove servers by restarts': {
    steps: (site, random) => changeByRestarts(site, shuffle(random, site.files.quorum).slice(2)),
    needs: plainServers(['h1', 'h2', 'h3', 'h4', 'h5']),
  },
  'replace a server by restarts': {
    steps: (site, random) =>
      changeByRestarts(site, site.files.quorum.with(random.int(3), NEW_HOST)),
    needs: plainServers(['h1', 'h2', 'h3']),
  },
  'from one server to three': {
    steps: growFromOne,
    needs: { ...plainServers(['h1']), isDynamic: false },
  },
}

async function* rebootHosts(site) {
  const { active } = site
  for (const host of [...site.hosts.filter(host => host !== active), active]) {
    await settle(site)
    if (host === site.active) yield* switchOver(site)
    if (!(await maySpare(site, host))) continue
    const daemons = site.daemonsOn(host)
    site.sim.host(host).crash()
    yield `${host} is off`
    site.sim.host(host).restart()
    for (const { seat, part } of daemons) yield* start(site, seat, part)
  }
}

async function* restartWithObserver(site) {
  const request = { source: 'userForced' }
  const observe = () => site.call('h3', HAServiceProtocol.transitionToObserver, request)
  await site.until(observe)
  yield* restart(site, 'h3', 'namenode')
  await site.until(observe)
  yield 'h3 is an Observer again'
  yield* restartNameNodes(site)
}

/** The package restarts Baton's daemons together, and leaves the NameNode alone. */
async function* upgrade(site) {
  for (const host of site.hosts) {
    const daemons = site.daemonsOn(host).filter(({ part }) => part !== 'namenode')
    const parts = daemons.map(({ part }) => part).filter(part => part !== 'zkfc')
    if (parts.length > 0 && !(await maySpare(site, host, parts))) continue
    for (const { seat, part } of daemons) yield* stop(site, seat, part, 'keep')
    for (const { seat, part } of daemons.toReversed()) yield* start(site, seat, part)
  }
}

async function* replaceJournalDisk(site, random) {
  const seat = random.pick(site.files.journalNodes)
  site.replaceDisk(seat, 'journalnode')
  yield `journalnode ${seat} has lost its disk`
  yield* start(site, seat, 'journalnode')
  yield* awaitRestoration(site, seat)
}

/** Returns one of `seats` without which the site goes on. The loss of another needs the runbook. */
async function findSpare(site, seats, parts = []) {
  for (const seat of seats) if (await maySpare(site, hostOf(seat), parts)) return seat
  return undefined
}

async function* replaceServerDisk(site, random) {
  const seat = await findSpare(site, shuffle(random, site.files.quorum), ['server'])
  if (seat === undefined) return
  site.replaceDisk(seat, 'server')
  yield `server ${seat} has lost its disk`
  yield* start(site, seat, 'server')
}

/** Baton's daemons stand in for the Java parts, which cannot be simulated. */
async function* rebuildHost(site) {
  const host = await findSpare(site, site.nameNodesIn('standby'))
  if (host === undefined) return
  const daemons = site.daemonsOn(host)
  site.sim.host(host).crash()
  yield `${host} is lost`
  site.sim.host(host).disk.wipe()
  site.sim.host(host).restart()
  yield `${host} is empty`
  for (const { seat, part } of daemons) {
    // Hadoop's JournalNode stays empty until it is adopted.
    yield* start(site, seat, part, [['dfs.journalnode.enable.sync.format', 'false']])
  }
  for (const { seat, part } of daemons) {
    yield* restart(site, seat, part)
    if (part === 'journalnode') yield* awaitRestoration(site, seat)
  }
}

async function* addNameNode(site) {
  const old = site.files.nameNodes
  site.edit({ nameNodes: [...old, NEW_HOST] })
  yield 'the files name the new NameNode'
  yield* restartControllers(site, old)
  yield* restartNameNodes(site)
  yield* start(site, NEW_HOST, 'namenode')
  yield* start(site, NEW_HOST, 'zkfc')
}

async function* removeNameNode(site, random) {
  const host = random.pick(site.files.nameNodes)
  if (host === site.active) yield* switchOver(site)
  yield* stop(site, host, 'zkfc')
  yield* stop(site, host, 'namenode')
  site.edit({ nameNodes: site.files.nameNodes.filter(other => other !== host) })
  yield `the files lack ${host}`
  yield* restartControllers(site)
}

async function* moveJournalNode(site, random) {
  const { journalNodes } = site.files
  const old = random.pick(journalNodes)
  yield* stop(site, old, 'journalnode')
  site.edit({ journalNodes: journalNodes.map(seat => (seat === old ? NEW_HOST : seat)) })
  yield 'the files name the new JournalNode'
  yield* start(site, NEW_HOST, 'journalnode')
  yield* awaitRestoration(site, NEW_HOST)
  yield* restartNameNodes(site)
  yield* restartControllers(site)
  for (const seat of journalNodes.filter(seat => seat !== old)) {
    await roll(site)
    yield* restart(site, seat, 'journalnode')
  }
}

async function* moveJournalDirectory(site, random) {
  const seat = random.pick(site.files.journalNodes)
  const { disk } = site.sim.host(hostOf(seat))
  const from = site.directoryOf(seat, 'journalnode')
  yield* stop(site, seat, 'journalnode')
  site.replaceDisk(seat, 'journalnode')
  for (const path of disk.paths().filter(path => path.startsWith(from) && disk.peek(path)))
    disk.put(path.replace(from, site.directoryOf(seat, 'journalnode')), disk.peek(path))
  yield* start(site, seat, 'journalnode')
}

async function* replaceByReconfig(site, random) {
  site.edit({ isDynamic: true })
  yield* restartServers(site, site.files.quorum)
  yield* reconfigure(site, random.pick(site.files.quorum))
  yield* updateClients(site)
}

/** Replaces the server `old` with one on a new host, which takes over its group and weight. */
async function* reconfigure(site, old) {
  const { servers, quorum } = site.files
  const added = { ...servers.find(({ seat }) => seat === old), seat: NEW_HOST }
  site.edit({ servers: [...servers, added] })
  yield* start(site, NEW_HOST, 'server')
  site.edit({ servers: site.files.servers.filter(({ seat }) => seat !== old) })
  const members = membershipLines(site.files)
  const request = (zk, limits) => zk.reconfig({ members }, limits)
  await site.until(() => site.callEnsemble(quorum, request))
  yield `reconfig has replaced ${old}`
  yield* stop(site, old, 'server')
}

async function* continueWithRest(site, random) {
  yield* reconfigure(site, 'h5')
  await settle(site)
  const seats = shuffle(random, seatsOf(site.files.servers))
  const rest = seats.slice(-2)
  for (const seat of seats) yield* stop(site, seat, 'server')
  site.edit({ servers: plainServers(rest).servers })
  for (const seat of rest) {
    const host = site.sim.host(seat)
    const lists = host.disk.paths().filter(path => /\/(last|changed)Servers$/.test(path))
    for (const path of lists) host.disk.remove(path, path, host)
    yield* start(site, seat, 'server')
  }
  yield* updateClients(site)
}

async function* changeByRestarts(site, seats) {
  const old = site.files.quorum
  site.edit({ servers: plainServers(seats).servers })
  for (const seat of seats) if (!old.includes(seat)) yield* start(site, seat, 'server')
  const staying = old.filter(seat => seats.includes(seat))
  yield* restartServers(site, staying)
  for (const seat of old) if (!seats.includes(seat)) yield* stop(site, seat, 'server')
  yield* updateClients(site)
}

/** Restarts the leader last, and waits each time until the server has a `Mode`. */
async function* restartServers(site, seats) {
  const leaders = []
  for (const seat of seats) if ((await site.modeOf(seat)) === 'leader') leaders.push(seat)
  for (const seat of [...seats.filter(seat => !leaders.includes(seat)), ...leaders]) {
    yield* restart(site, seat, 'server')
    await site.until(() => site.modeOf(seat))
  }
}

async function* growFromOne(site) {
  const seats = ['h1', 'h2', 'h3']
  yield* stop(site, 'h1', 'server')
  site.edit({ servers: plainServers(seats).servers })
  for (const seat of seats) yield* start(site, seat, 'server')
  yield* updateClients(site)
}

async function* updateClients(site) {
  await settle(site)
  yield 'only the new list of servers runs'
  site.edit({ quorum: seatsOf(site.files.servers) })
  yield 'the files name the new servers'
  yield* restartControllers(site)
}
