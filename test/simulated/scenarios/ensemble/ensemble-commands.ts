/*
 * The commands of an ensemble scenario:
 *
 *   ensemble 3 [and 1 observer] [key=value ...]   must come first; the default is three voters
 *   start 1 2 3 [every 1s]      kill 1        pause 1       resume 1      wipe 1      tear 1
 *   crash 1 2 3                 these hosts lose power
 *   slow 1 300ms                each disk sync on server 1 takes this long
 *   hang 1 2     release 1      the disks of these servers stop answering, or answer again
 *   list 1 2 3 [observers 4 5]  sets the servers in zoo.cfg for later starts
 *   initialize 1                creates the file that lets a server with an empty disk vote
 *   cleanup 1 keeping 2         deletes all but the newest 2 txn logs and snapshots of server 1
 *   resume 1 reading first      the process reads its sockets before it runs its timers
 *   start 3 as 2                starts server 3 with the id of server 2
 *   start 1 alone               starts a standalone server
 *   cut 1 2      cut 1->2       split 1 2 | 3 4             heal
 *   forget 3888                 a firewall forgets all present connections to this port
 *   hold COMMIT 3->1            cuts the link just before leader 3 sends this packet (or `sync`)
 *   kill 1 before currentEpoch  kills the server just before it saves that file
 *   epoch 1 currentEpoch 7      writes 7 into the file; `missing` deletes the file
 *   c1 create /x=1 [...]        a request to server 1, also `set` and `read`; c1b is another client
 *   c1 open 2                   opens or resumes the session on server 2; also `c1 close`
 *   c1 reconfig join=4          adds a voter; also leave=4 and members=1,2,4
 *   c1 reconfig observe=4       adds server 4 as an observer
 *   c1 over-old /x=1            writes on the connection that the session has moved away from
 *   c1 timeout 1s, c1 takes read-only               sets an option before the session is opened
 *   tell epochs | proposals     adds these events to the trace from now on
 *   run 2s
 *   show roles | histories | epochs | logs | timeouts | disks | reads /x
 */
import { parseMs } from '../parse-ms.ts'
import { EnsembleScenarioWorld } from './ensemble-scenario-world.ts'
import { shortZxid } from './narrator.ts'
import { startOrders } from './start-orders.ts'

const ANSWER_MS = 200
const THREE = { voterCount: 3, observerCount: 0, config: '' }

export function openEnsemble() {
  const told = []
  const releases = new Map()
  let world
  const here = () => (world ??= new EnsembleScenarioWorld(THREE, told))
  const commands = {
    ensemble: words => {
      if (world !== undefined) throw new Error('the ensemble is there already')
      world = new EnsembleScenarioWorld(parseEnsemble(words), told)
    },
    orders: async ([count, , every]) => {
      told.push(...(await startOrders(Number(count), parseMs(every))))
    },
    start: words => start(here(), words),
    kill: ([sid, , file]) => {
      if (file === undefined) here().process(sid).kill()
      else here().killBeforeSaving(sid, file)
    },
    crash: sids => {
      for (const sid of sids) here().host(sid).crash()
      for (const sid of sids) here().host(sid).restart()
    },
    slow: ([sid, time]) =>
      here()
        .host(sid)
        .disk.setLatency({ syncMinMs: parseMs(time), syncMaxMs: parseMs(time) }),
    hang: sids => {
      for (const sid of sids) releases.set(sid, here().host(sid).disk.hang())
    },
    release: sids => {
      for (const sid of sids) releases.get(sid)()
    },
    list: words => {
      const at = words.indexOf('observers')
      here().list = words.filter(word => word !== 'observers').map(Number)
      here().observers = at < 0 ? [] : words.slice(at + 1).map(Number)
    },
    initialize: ([sid]) => here().host(sid).disk.put('/data/initialize', new Uint8Array(0)),
    pause: ([sid]) => here().process(sid).pause(),
    resume: ([sid, ...first]) => {
      here().takesTimersFirst = first.join(' ') !== 'reading first'
      here().process(sid).resume()
    },
    wipe: ([sid]) => here().wipe(Number(sid)),
    cleanup: ([sid, , count]) => here().cleanUp(Number(sid), Number(count)),
    tear: ([sid]) => here().tear(sid),
    epoch: ([sid, name, text]) =>
      here().putEpoch(Number(sid), name, text === 'missing' ? undefined : text),
    cut: words => cut(here(), words),
    split: words => {
      const groups = words.join(' ').split(' | ')
      here().sim.network.partition(groups.map(group => group.split(' ').map(sid => `s${sid}`)))
    },
    forget: ([port]) => {
      const { sids, sim } = here()
      for (const a of sids)
        for (const b of sids)
          if (a < b) sim.network.forget(`s${a}`, `s${b}`, { port: Number(port) })
    },
    heal: () => here().sim.network.healAll(),
    hold: ([what, link]) => here().hold(what, ...link.split('->').map(Number)),
    tell: ([what]) => {
      if (what === 'epochs') here().narrator.tellsEpochs = true
      else if (what === 'proposals') here().narrator.tellsProposals = true
      else if (what === 'violations') here().tellsViolations = true
      else throw new Error(`nothing to tell of ${what}`)
    },
    rule: words => {
      const text = words.join(' ')
      if (text !== 'off: an empty disk does not vote') throw new Error(`no such rule: ${text}`)
      here().rules.emptyDisksVote = true
    },
    counter: ([, hex]) => void (here().rules.counterFrom = Number(hex)),
    run: ([time]) => here().sim.runFor(parseMs(time)),
    show: ([what, ...words]) => SHOWS[what](here(), words),
    'c#': (words, name) => ask(here(), name, words),
  }
  return { told, commands, dispose: () => world?.dispose() }
}

function parseEnsemble([voters, ...words]) {
  const at = words.indexOf('and')
  const observerCount = at < 0 ? 0 : Number(words[at + 1])
  const config = words.filter(word => word.includes('=')).join('\n')
  return { voterCount: Number(voters), observerCount, config }
}

async function start(world, words) {
  if (words[1] === 'as') return world.start(Number(words[0]), Number(words[2]))
  if (words[1] === 'alone') return world.startAlone(Number(words[0]))
  const at = words.indexOf('every')
  for (const sid of at < 0 ? words : words.slice(0, at)) {
    world.start(Number(sid))
    if (at >= 0) await world.sim.runFor(parseMs(words[at + 1]))
  }
}

function cut({ sids, sim: { network } }, [a, b]) {
  const [from, to] = a.split('->')
  if (a === 'clients') network.cut(a, b)
  else if (b !== undefined) network.cut(`s${a}`, `s${b}`)
  else if (to !== undefined) network.cut(`s${from}`, `s${to}`, { oneWay: true })
  else for (const sid of sids) if (sid !== Number(a)) network.cut(`s${a}`, `s${sid}`)
}

/**
 * Runs a scenario command of a client. By default, the client `c1` connects to server 1, `c2` to
 * server 2, and so on.
 */
async function ask(world, name, [verb, ...words]) {
  const { sim, told } = world
  const client = await world.client(name)
  const settle = async () => {
    const endMs = sim.now + ANSWER_MS
    await sim.runUntil(() => client.isIdle || sim.now >= endMs)
    if (!client.isIdle) told.push(`${name}: no answer yet to ${client.unanswered}`)
  }
  if (verb === 'timeout') return void (client.options.timeoutMs = parseMs(words[0]))
  if (verb === 'takes') return void (client.options.readOnly = words[0] === 'read-only')
  if (verb === 'open' || !client.isOpen) {
    void client.open(verb === 'open' ? Number(words[0]) : Number(/\d+/.exec(name)[0]))
    await settle()
    if (verb === 'open' || !client.isOpen) return
  }
  if (verb === 'close') client.close()
  else if (verb === 'reconfig') client.reconfig(...reconfiguration(words[0]))
  else for (const word of words) client[verb](...word.split('='))
  await settle()
}

function reconfiguration(word) {
  const [how, ids] = word.split('=')
  if (how === 'leave') return [how, ids]
  const role = how === 'observe' ? ':observer' : ''
  const lines = ids.split(',').map(sid => `server.${sid}=s${sid}:2888:3888${role};2181`)
  return [how === 'observe' ? 'join' : how, lines.join(',')]
}

const downOf = (world, sid) => (world.stateOf(sid) === 'down' ? ' (down)' : '')
const epochsOf = (world, sid) =>
  ['currentEpoch', 'acceptedEpoch']
    .map(name => `${name} ${world.epochOnDisk(sid, name) ?? 'missing'}`)
    .join(', ')

const SHOWS = {
  roles: world => world.told.push(world.sids.map(sid => `${sid} ${world.stateOf(sid)}`).join(', ')),
  histories: world => {
    for (const sid of world.sids) {
      const end = shortZxid(world.narrator.logEnd(sid))
      world.told.push(`${sid}${downOf(world, sid)}: log ends at ${end}, ${epochsOf(world, sid)}`)
    }
  },
  epochs: world => {
    for (const sid of world.sids) world.told.push(`${sid}: ${epochsOf(world, sid)}`)
  },
  logs: world => {
    for (const sid of world.sids) {
      const writes = world.narrator.writes(sid).join(', ') || 'no write'
      world.told.push(`${sid}${downOf(world, sid)}: ${writes}`)
    }
  },
  timeouts: world => {
    const timeoutMs = sid => world.running.get(`s${sid}`)?.status().quorum.hostTimeoutMs ?? '-'
    world.told.push(`host timeouts: ${world.sids.map(timeoutMs).join(', ')}`)
  },
  disks: world => {
    const isHung = sid => world.running.get(`s${sid}`)?.status().isDiskHung
    world.told.push(`hung disks: ${world.sids.filter(isHung).join(', ') || 'none'}`)
  },
  reads: async (world, words) => {
    for (const sid of world.sids) await ask(world, `c${sid}`, ['read', ...words])
  },
}
