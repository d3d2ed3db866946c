import { NetworkError, DiskError } from '@baton/runtime'
import { JournalEpochs } from '@baton/journal'
import { ReferenceNameNode } from '@baton/reference-namenode'
import { parseZooCfg, startServer } from '@baton/server'
import { describeEvent, formatZk, readZkfcConfig } from '@baton/zkfc'
import { Zkfc } from '@baton/zkfc/daemon'
import { simHttp } from '../journal/sim-http.ts'
import { NAMESERVICE, RPC_PORT, ZKFC_PORT, ZOO_CFG } from './cluster-conf.ts'
import { SHARED_EDITS, startJournalNode } from './journal-quorum.ts'
import { cpuMsOf, isCollecting, rejectAsTooBusy } from './jvm.ts'
import { SessionAnswers } from './session-answers.ts'
import { watchdogStarter } from './watchdog.ts'
import { CallFinder, tapNetwork } from './wire-tap.ts'

const MANUAL = ['dfs.ha.automatic-failover.enabled', 'false']
const isTransition = call => call.startsWith('transitionTo')

/* The main functions of the simulated processes. They run the same code as in production. */

export async function serverMain(cluster, runtime, self) {
  const config = parseZooCfg(ZOO_CFG, 'zoo.cfg')
  await orEnd(self, async () => {
    const server = await startServer({ runtime: cluster.wrap(runtime, 'zk'), config })
    await server.whenEnded
    self.exit(1)
  })
}

export async function journalNodeMain(cluster, name, runtime, self, onServing) {
  const findMissingMount = async () => (cluster.unmounted.has(name) ? '/data' : undefined)
  await orEnd(self, async () => {
    await startJournalNode(name, runtime, cluster.options.journalEntries, { findMissingMount })
    onServing()
    await new Promise(() => {})
  })
}

/** Creates the election's parent znode like `zkfc -formatZK`. It does not format the journal. */
export async function formatZkMain(conf, runtime) {
  const config = await readZkfcConfig(conf, NAMESERVICE, runtime)
  const confirm = () => Promise.resolve(false)
  await formatZk(runtime, config, { force: false, interactive: false, confirm, nodes: [] })
}

export async function formatMain(conf, runtime) {
  await formatZkMain(conf, runtime)
  const whose = { nameserviceId: NAMESERVICE, namenodeId: 'nn1' }
  const made = await ReferenceNameNode.format({ runtime, conf: withJournal(conf), ...whose })
  if (!made) throw new Error('the JournalNodes hold data already')
}

/**
 * Sets the shared edits directory in `conf` to the simulated JournalNodes. The NameNodes always
 * write to the JournalNodes, even in runs whose controllers are told that the shared edits are in a
 * file.
 */
function withJournal(conf) {
  return conf.with([SHARED_EDITS])
}

/**
 * The number of txns after which a NameNode rolls its edit log. The number is small, so that most
 * simulation runs include a roll.
 */
const SEGMENT_TXNS_MAX = 40

export async function nameNodeMain(cluster, id, runtime, self) {
  const wrapped = cluster.wrap(runtime, `${id}/namenode`)
  const network = tapNetwork(wrapped.network, nameNodeTap(cluster, id, runtime.clock))
  await orEnd(self, async () => {
    const node = await ReferenceNameNode.start({
      runtime: { ...wrapped, network },
      conf: withJournal(cluster.conf(id)).with(cluster.manualIds.has(id) ? [MANUAL] : []),
      nameserviceId: NAMESERVICE,
      namenodeId: id,
      startHttp: cluster.options.hasJvms
        ? cluster.oldImage.wrapHttp(id, simHttp(runtime.network))
        : undefined,
      tailIntervalMs: 2000,
      segmentTxnsMax: SEGMENT_TXNS_MAX,
      updateCommittedTxid: cluster.updateCommittedTxid,
    }).catch(error => {
      // Hadoop's NameNode refuses to start at a gap too.
      if (!cluster.hasGoneBack || error.kind !== 'gap') throw error
      self.exit(1)
    })
    if (!self.alive) return
    cluster.runningNameNodes.set(id, node)
    const { exitCode, reason } = await node.whenEnded
    if (reason.includes('cannot follow the edits') && !cluster.hasGoneBack)
      cluster.sim.fail('the journal', reason)
    self.exit(exitCode)
  })
}

export async function controllerMain(cluster, id, runtime, self) {
  const wrapped = cluster.wrap(runtime, `${id}/zkfc`)
  const tap = controllerTap(cluster, id, runtime.clock)
  const zkfc = new Zkfc({
    runtime: { ...wrapped, network: tapNetwork(wrapped.network, tap) },
    conf: cluster.conf(id),
    identity: { nameserviceId: NAMESERVICE, namenodeId: id },
    localProcesses: localProcesses(cluster, id),
    startWatchdog: watchdogStarter(cluster, self, localProcesses(cluster, id, 'watchdog')),
    listeners: [
      event => {
        cluster.sim.note(`${id}/zkfc`, 'event', describeEvent(event))
        cluster.onEvent(event)
      },
    ],
    stateDirectory: '/state',
    user: 'hdfs',
    ...(cluster.options.lease && {
      openJournal: conf => JournalEpochs.open(conf, NAMESERVICE, runtime.network),
    }),
  })
  await orEnd(self, async () => {
    await zkfc.start()
    cluster.runningControllers.set(id, zkfc)
    const { exitCode } = await zkfc.whenEnded
    self.exit(exitCode)
  })
}

const EXPECTED = new Set([
  'StartError',
  'ConfigurationError',
  'SecondInstanceError',
  'PersistenceError',
  'QuorumError',
  'JournalError',
])

/**
 * The kinds of journal error that indicate a bug, because no fault of a JournalNode may cause them.
 * See also `journal-spy.ts`.
 */
const NEVER_EXPECTED = new Set(['inconsistent', 'gap', 'misuse'])

function isExpected(error) {
  if (error instanceof NetworkError || error instanceof DiskError) return true
  if (!(error instanceof Error) || !EXPECTED.has(error.name)) return false
  return !('kind' in error && NEVER_EXPECTED.has(String(error.kind)))
}

/**
 * Runs the main function of a simulated process. An expected error makes only this process exit.
 * Any other error fails the simulation.
 */
export async function orEnd(self, run) {
  try {
    await run()
  } catch (error) {
    if (!(error instanceof Error && isExpected(error))) throw error
    self.sim.note(self.label, 'could not start', error.message)
    self.exit(1)
  }
}

function controllerTap(cluster, by, clock) {
  const { sim, lateAnswerMs } = cluster
  const finders = new WeakMap()
  /** For each connection of health checks, when its pending call was sent, or null. */
  const healthCalls = new WeakMap()
  /** The connections that await the answer to `monitorHealth`, and what its last answer said. */
  const awaitingHealth = new WeakSet()
  let wasHealthy = false
  /** The last `transitionToActive`, until the NameNode answers it or ends its connection. */
  let activation
  const sessions = new SessionAnswers((asked, answered) => {
    cluster.sessions.set(answered, cluster.controllers.get(by).process)
    cluster.observe({ kind: 'sessionAnswered', asked, answered })
  })
  return {
    onReceive(bytes, link) {
      sessions.onReceive(bytes, link)
      if (healthCalls.has(link)) healthCalls.set(link, null)
      if (activation?.link === link) activation = undefined
      if (awaitingHealth.delete(link))
        wasHealthy = !Buffer.from(bytes).includes('HealthCheckFailedException')
      if (link.local.port !== ZKFC_PORT) return
      const calls = finderOf(finders, link).find(bytes)
      if (calls.includes('cedeActive')) cluster.observe({ kind: 'askedToGo', node: by })
    },
    onSend(bytes, link) {
      sessions.onSend(bytes, link)
      // Look only at traffic to a NameNode's RPC port, because a controller's reply to an operator
      // may also contain the names of these calls.
      if (link.remote.port !== RPC_PORT) return
      const calls = finderOf(finders, link).find(bytes)
      if (calls.includes('monitorHealth')) awaitingHealth.add(link)
      if (calls.includes('monitorHealth') || healthCalls.get(link) === null)
        healthCalls.set(link, sim.now)
      for (const call of calls.filter(isTransition)) {
        if (call === 'transitionToActive') activation = { link, sentMs: sim.now }
        const to = hostOf(sim, link.remote.host)
        cluster.observe({ kind: 'transitionSent', call, by, to, port: link.local.port })
      }
    },
    onLeave(link) {
      const askedMs = healthCalls.get(link)
      healthCalls.delete(link)
      if (!askedMs) return
      const facts = { askedMs, wasHealthy, unansweredActivationMs: activation?.sentMs }
      cluster.observe({ kind: 'healthCallAbandoned', node: by, ...facts })
    },
    onClose({ kind }, link) {
      if (kind !== 'local' && activation?.link === link) activation = undefined
      if (kind !== 'reset' || link.local.port === ZKFC_PORT) return
      cluster.observe({ kind: 'linkBroken', by, target: hostOf(sim, link.remote.host) })
    },
    deliver: delayInOrder(clock, link => {
      if (link.remote.port !== RPC_PORT) return 0
      if (hostOf(sim, link.remote.host) !== by) return cluster.remoteDelayMs
      const delayMs = cluster.answerDelayMs()
      if (delayMs > 0) lateAnswerMs.set(by, Math.max(lateAnswerMs.get(by) ?? 0, sim.now + delayMs))
      return delayMs
    }),
  }
}

function nameNodeTap(cluster, node, clock) {
  const finders = new WeakMap()
  let needsLock = false
  return {
    drops(link) {
      const { what, untilMs } = cluster.busy.get(node) ?? {}
      const isFull = what === 'queue' && cluster.sim.now < untilMs && link.local.port === RPC_PORT
      if (!isFull) return false
      const { host, port } = link.remote
      cluster.observe({ kind: 'rejectedAsTooBusy', node, by: hostOf(cluster.sim, host), port })
      rejectAsTooBusy(link)
      return true
    },
    onReceive(bytes, link) {
      // Ignore the replies from JournalNodes.
      if (link.local.port !== RPC_PORT) return
      const calls = finderOf(finders, link).find(bytes)
      needsLock = calls.some(call => call !== 'getServiceStatus' && call !== 'monitorHealth')
      for (const call of calls) {
        const by = hostOf(cluster.sim, link.remote.host)
        if (isTransition(call)) cluster.observe({ kind: 'transitionReceived', call, by, node })
        if (call === 'getServiceStatus') cluster.observe({ kind: 'stateAsked', call, by, node })
      }
    },
    deliver: delayInOrder(clock, link => {
      const { what, untilMs = 0 } = cluster.busy.get(node) ?? {}
      const mustWait = link.local.port === RPC_PORT && (needsLock || what === 'handlers')
      return mustWait ? untilMs - cluster.sim.now : 0
    }),
  }
}

/** Delays what a connection receives by `delayOf(link)` ms. Each connection keeps its order. */
function delayInOrder(clock, delayOf) {
  const queues = new WeakMap()
  return (link, deliver) => {
    if (queues.has(link)) return void queues.get(link).push(deliver)
    const delayMs = delayOf(link)
    if (delayMs <= 0) return deliver()
    const queue = [deliver]
    queues.set(link, queue)
    clock.after(delayMs, () => {
      queues.delete(link)
      for (const run of queue) run()
    })
  }
}

function finderOf(finders, link) {
  let finder = finders.get(link)
  if (finder === undefined) finders.set(link, (finder = new CallFinder()))
  return finder
}

function hostOf(sim, address) {
  return sim.network.find(address)?.name ?? address
}

const SIGNALS = {
  stop: process => process.freeze(),
  continue: process => process.thaw(),
  kill: process => process.kill(),
}

/** A fake `LocalProcesses` that reports the true state of the simulated host to the program `by`. */
export function localProcesses(cluster, id, by = 'controller') {
  const host = cluster.sim.host(id)
  const bootId = () => `boot-${host.bootCount}`
  const running = () => cluster.nameNodes.get(id)?.process
  return {
    bootId: () => Promise.resolve(bootId()),
    listener(ports) {
      const found = running()
      if (found === undefined || !cluster.runningNameNodes.has(id)) {
        return Promise.resolve(undefined)
      }
      return Promise.resolve({
        pid: found.pid,
        startTicks: String(Math.round(found.startedAtMs)),
        bootId: bootId(),
        pidNamespace: 'pid:[1]',
        networkNamespace: 'net:[1]',
        ports: [...ports],
      })
    },
    async inspect(ports) {
      return { identity: await this.listener(ports) }
    },
    gone(identity) {
      if (identity.bootId !== bootId()) return Promise.resolve('unknown')
      return Promise.resolve(running() === undefined ? 'gone' : 'alive')
    },
    signal(identity, signal) {
      const found = running()
      if (found?.pid !== identity.pid) return 'gone'
      if (signal === 'probe') return 'done'
      cluster.observe({ kind: 'nameNodeSignalled', node: id, pid: found.pid, signal, by })
      SIGNALS[signal](found)
      return 'done'
    },
    isStopped: ({ pid }) => running()?.pid === pid && running().frozen,
    isStandby: () => !cluster.isBlind && cluster.runningNameNodes.get(id)?.state === 'standby',
    whyCannotFreeze: ({ pid }) =>
      running()?.pid === pid ? undefined : { cause: 'the process has ended', remedy: 'Start it' },
    // The simulated network has no kernel that goes on sending for a frozen process.
    frozenSockets() {
      const idle = { busyCount: 0, stuckCount: 0, deliveredCount: 0, hasAbandonedCalls: false }
      const isActive = cluster.activeNameNodes().includes(id)
      return Promise.resolve({ ...idle, ...(isActive && cluster.sockets) })
    },
    sampler: {
      dumpThreads: async () => undefined,
      lacksAttachSocket: async () => false,
      sample({ pid }) {
        const found = running()
        if (found?.pid !== pid || cluster.isBlind) return Promise.resolve(undefined)
        const idle = { readBytes: 0, diskWaits: [], disks: [] }
        return Promise.resolve({
          isStopped: found.paused && !isCollecting(found),
          cpuMs: cpuMsOf(found),
          ...idle,
        })
      },
    },
  }
}
