import { ZooKeeper } from '@baton/client'
import { HAServiceProtocol, ZKFCProtocol } from '@baton/hadoop'
import { ControlClient, describeEvent, znodeData } from '@baton/zkfc'
import { PARENT, RPC_PORT, ZKFC_PORT } from '../../worlds/controllers/cluster-conf.ts'
import { readCautiousSettings } from '../../../support/cautious-settings.ts'
import { Cluster } from '../../worlds/controllers/cluster.ts'
import { collectGarbage } from '../../worlds/controllers/jvm.ts'
import { formatZkMain } from '../../worlds/controllers/programs.ts'
import { parseMs } from '../parse-ms.ts'

const QUIET = new Set(['standbyStarted', 'activationStarted', 'electionJoined'])

/**
 * The commands of a scenario. They run on the simulated cluster with all its checkers. Every
 * scenario begins with nn1 active and nn2 standby. Fencing works, and a dead NameNode is not
 * restarted. A command's output is the controllers' events, without durations. The controllers
 * offer leases if the scenario has the line "The controllers offer leases.". With the line "There
 * are three NameNodes.", nn3 is a second standby. With the line "The controllers have the cautious
 * settings.", they get the keys that deploy/manual/failover.md recommends for the first weeks. The
 * command `collect` needs the line "The NameNodes have JVMs.".
 */
export async function openControllers(text) {
  const told = []
  const isCautious = text.includes('\nThe controllers have the cautious settings.\n')
  const cluster = new Cluster({
    seed: 'scenario',
    nodes: text.includes('\nThere are three NameNodes.\n') ? ['nn1', 'nn2', 'nn3'] : ['nn1', 'nn2'],
    entries: [
      ['dfs.ha.nn.not-become-active-in-safemode', 'false'],
      ...(isCautious ? Object.entries(readCautiousSettings()[1]) : []),
    ],
    first: 'nn1',
    hasJvms: text.includes('\nThe NameNodes have JVMs.\n'),
    lease: isCautious || text.includes('\nThe controllers offer leases.\n'),
    fenceMode: () => 'really',
    onEvent: event => {
      if (!QUIET.has(event.kind)) told.push(inWords(event))
    },
  })
  const { sim, nameNodes, controllers, runningNameNodes, runningControllers } = cluster
  await cluster.start()
  // Each scenario begins just after a health check.
  await sim.runFor(3120)
  for (const slot of cluster.slots) slot.supervised = slot === cluster.writer
  told.length = 0

  const slotOf = (what, id) =>
    ({ namenode: nameNodes.get(id), controller: controllers.get(id), server: cluster.server })[what]
  const commands = {
    run: ([time]) => sim.runFor(parseMs(time)),
    kill: ([what, id]) => slotOf(what, id).process?.kill({ sockets: 'end' }),
    /** Kills a controller as soon as its NameNode receives the next transitionToActive. */
    'kill-in-activation': ([id]) => cluster.killInActivation(id),
    start: ([what, id]) => slotOf(what, id).start(),
    pause: ([what, id, time]) =>
      what === 'namenode'
        ? cluster.pauseNameNode(id, parseMs(time))
        : slotOf(what, id).process?.stall(parseMs(time)),
    collect: ([id, time]) => collectGarbage(cluster, id, parseMs(time)),
    overload: ([id, time]) => cluster.makeBusy(id, parseMs(time), 'queue'),
    stop: ([id, mode]) => void runningControllers.get(id).stop(mode === 'keep' ? mode : 'handOver'),
    /**
     * Prevents the controllers from inspecting their NameNodes' processes. A controller then cannot
     * detect a hang and kill its NameNode, so the other controller has to fence that NameNode.
     */
    blind: () => void (cluster.isBlind = true),
    'safe-mode': ([id]) => runningNameNodes.get(id).setSafeMode(true),
    /** From its next start on, the NameNode has `manual` or `automatic` failover. */
    configure: ([id, how]) => void cluster.manualIds[how === 'manual' ? 'add' : 'delete'](id),
    /** An operator makes a NameNode active under manual failover. */
    activate: ([id]) => {
      cluster.observe({ kind: 'movedByHand' })
      cluster.ask('activate', ipc =>
        ipc.call(
          { host: id, port: RPC_PORT },
          HAServiceProtocol.transitionToActive,
          BY_USER,
          ASK_OPTIONS,
        ),
      )
    },
    fences: ([mode]) => void (cluster.fenceMode = () => mode),
    lose: ([id]) => (id === 'server' ? cluster.loseData() : sim.host(id).disk.wipe()),
    format: () => cluster.format(formatZkMain),
    /**
     * Slows down every disk sync of the JournalNodes, so that a NameNode's transition exceeds its
     * timeout.
     */
    slow: ([_edits, time]) => {
      const latency = { syncMinMs: parseMs(time), syncMaxMs: parseMs(time) }
      for (const { host } of cluster.journalNodes.values()) host.disk.setLatency(latency)
    },
    clock: ([id, time]) => sim.host(id).stepWallClock(parseMs(time)),
    ask: ([what, id]) =>
      cluster.ask(what, ipc =>
        ipc
          .call({ host: id, port: ZKFC_PORT }, ZKFCProtocol.gracefulFailover, {}, ASK_OPTIONS)
          .then(
            () => told.push(`operator: ${what} is answered`),
            error => told.push(`operator: ${what} failed: ${error.message.split('\n')[0]}`),
          ),
      ),
    /** An operator runs `baton pause`. */
    'pause-failover': () =>
      cluster.ask('pause', ipc => {
        const control = new ControlClient(ipc, { ...ASK_OPTIONS, connectTimeoutMs: 1000 })
        const request = { reason: 'maintenance', untilMs: sim.wallTimeAtStartMs + 3_600_000 }
        return Promise.all(
          cluster.nodes.map(host => control.pause({ host, port: ZKFC_PORT }, request)),
        )
      }),
    /** The host loses its power, and stays off. */
    'power-off': ([id]) => sim.host(id).crash(),
    /**
     * Cuts the named hosts off from all other hosts. Hosts after the word `except` stay reachable.
     */
    cut: words => {
      const [hosts, except = ''] = words.join(' ').split(' except ')
      cluster.cutOff(hosts.split(' '), except.split(' '))
    },
    reconnect: () => sim.network.healAll(),
    delete: () => deleteBreadcrumb(cluster),
    put: ([znode, whose]) => put(cluster, znode, whose),
    show: () => {
      for (const id of cluster.nodes) {
        const isFrozen = nameNodes.get(id).process?.frozen === true
        const state = isFrozen ? 'frozen' : (runningNameNodes.get(id)?.state ?? 'down')
        const role = runningControllers.get(id)?.status().role ?? 'down'
        told.push(`${id}: NameNode ${state}, controller ${role}`)
      }
      const isWritten = sim.now - cluster.lastAcknowledgedMs < 1000
      told.push(`writes ${isWritten ? 'go on' : 'stand still'}`)
    },
  }
  return { told, commands, end: () => cluster.end(), dispose: () => cluster.dispose() }
}

const BY_USER = { source: 'user' }
const ASK_OPTIONS = { rpcTimeoutMs: 60_000 }

/**
 * Overwrites the lock znode or the breadcrumb znode, using a ZooKeeper client that is not a
 * controller.
 */
async function put(cluster, znode, whose) {
  const isForeign = whose === 'foreign'
  const node = {
    nameserviceId: isForeign ? 'othercluster' : 'mycluster',
    namenodeId: whose,
    host: isForeign ? 'elsewhere' : whose,
    port: RPC_PORT,
    zkfcPort: ZKFC_PORT,
  }
  const name = znode === 'lock' ? 'ActiveStandbyElectorLock' : 'ActiveBreadCrumb'
  if (znode === 'breadcrumb') cluster.observe({ kind: 'crumbByHand' })
  await asOperator(cluster, zk => zk.setData(`${PARENT}/${name}`, znodeData(node)))
}

function deleteBreadcrumb(cluster) {
  cluster.observe({ kind: 'crumbByHand' })
  return asOperator(cluster, zk => zk.delete(`${PARENT}/ActiveBreadCrumb`))
}

async function asOperator(cluster, change) {
  let isDone = false
  cluster.sim.host('admin').spawn('zkcli', async runtime => {
    const zk = new ZooKeeper({ runtime, connectString: 'zk:2181', sessionTimeoutMs: 4000 })
    await change(zk)
    await zk.close()
    isDone = true
  })
  await cluster.sim.runUntil(() => isDone)
}

/**
 * Describes a controller event for the scenario's output. It leaves out numbers such as durations,
 * because any change of the code would change them and so the expected output.
 */
function inWords(event) {
  return describeEvent(event)
    .replace(/ (in|after) \d+ ms| \([^(]* \d+ ms earlier\)/g, '')
    .replace(/ \(((graceful|fencing|activation)[^)]*)\)/, '')
    .replace(/0x[0-9a-f]{6,}/g, '0x…')
    .replace(/hdfs at [\d.]+:\d+/, 'hdfs')
    .replace(/ \(process \d+\)/g, '')
    .replace(/for \d{3,} ms/g, 'for … ms')
    .replace(/by \d\d:\d\d:\d\d UTC/, 'in time')
}
