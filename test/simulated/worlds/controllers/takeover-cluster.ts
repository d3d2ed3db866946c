import { IpcClient } from '@baton/hadoop'
import { NetworkError } from '@baton/runtime'
import { ControlClient } from '@baton/zkfc'
import { intercept } from '../intercept.ts'
import { NAMESERVICE, ZKFC_PORT } from './cluster-conf.ts'
import { Cluster } from './cluster.ts'
import { whyNotConverged } from './convergence.ts'
import { JOURNAL_HOSTS } from './journal-quorum.ts'

const LASTING_MS = 600_000
const LIMITS = { rpcTimeoutMs: 3000, connectTimeoutMs: 1000 }

/** The fencing script: whether it works, and whether it supports rehearsals, which tell the truth. */
export const FENCINGS = {
  untested: { works: true, rehearses: false },
  proven: { works: true, rehearses: true },
  visiblyBroken: { works: false, rehearses: true },
  secretlyBroken: { works: false, rehearses: false },
}

/**
 * A cluster whose standbys can be hindered for good. By default it has leases and working fencing,
 * and a dead NameNode is not fenced. The options `fencing`, `isLeaseOff` and `fencesDead` change that.
 */
export class TakeoverCluster extends Cluster {
  /** The JournalNode whose name does not resolve, by the host on which it does not. */
  lostNames = new Map()
  /** True if the NameNodes' JVMs still have the lost names in their caches. */
  areNamesCached = false
  /** The NameNode that is missing from the configuration, by the host on which it is missing. */
  unknownIds = new Map()
  /** The ids of the NameNodes that have been put into safe mode. */
  safeModeIds = new Set()
  /** The pids of the NameNodes that their own controllers have killed. */
  killed = new Set()

  constructor({ fencing = 'untested', isLeaseOff = false, fencesDead = false, ...options }) {
    const { works, rehearses } = FENCINGS[fencing]
    // As by default in Hadoop, a standby in safe mode is healthy, and can be activated.
    const entries = [
      ['dfs.ha.nn.not-become-active-in-safemode', 'false'],
      ['baton.zkfc.fence-dead-process', String(fencesDead)],
      ...(isLeaseOff ? [['baton.zkfc.lease.ms', '0']] : []),
    ]
    const methods = [rehearses ? 'shell(/opt/fence)' : 'shell(fence)']
    const fenceMode = () => (works ? 'really' : 'fails')
    super({ lease: true, fenceMode, methods, entries, fencing, isLeaseOff, fencesDead, ...options })
  }

  conf(id) {
    const known = this.nodes.filter(other => other !== this.unknownIds.get(id))
    return super.conf(id).with([
      [`dfs.ha.namenodes.${NAMESERVICE}`, known.join(',')],
      ['baton.fencing.shell.checks', 'shell(/opt/fence) => /opt/check'],
    ])
  }

  wrap(runtime, label) {
    const { network, exec } = runtime
    const resolve = async (proceed, host) => {
      if (this.lostNames.get(label.split('/')[0]) !== host) return proceed()
      throw new NetworkError('ENOTFOUND', { host, port: 0 }, `${host} is unknown`)
    }
    const run = async (proceed, command, options) => {
      const isExamined = command.at(-1) === '/opt/fence' && command.at(-2) === 'bash'
      if (!isExamined && !options.env?.BATON_FENCING_REHEARSAL) return proceed()
      const exitCode = isExamined || FENCINGS[this.options.fencing].works ? 0 : 1
      return { exitCode, stdout: '', stderr: '', timedOut: false }
    }
    return { ...runtime, network: intercept(network, { resolve }), exec: intercept(exec, { run }) }
  }

  /** Hadoop's NameNode exits in its activation if the name of a JournalNode does not resolve. */
  observe(seen) {
    super.observe(seen)
    if (seen.kind === 'nameNodeSignalled' && seen.signal === 'kill') this.killed.add(seen.pid)
    const isActivated = seen.kind === 'transitionReceived' && seen.call === 'transitionToActive'
    if (!isActivated || this.areNamesCached || !this.lostNames.has(seen.node)) return
    this.sim.schedule(this.sim.now, () => this.nameNodes.get(seen.node).process?.kill())
  }

  /** Waits until one NameNode is active and the others are standbys. Returns the active one. */
  async untilCalm() {
    const sinceMs = this.sim.now
    await this.sim.runUntil(() => whyNotConverged(this, sinceMs) === undefined)
    return this.activeNameNodes()[0]
  }

  /** Runs `act` on the operator's host, and returns its result. */
  async asOperator(act) {
    const results = []
    this.sim.host('admin').spawn('operator', async (runtime, self) => {
      const ipc = new IpcClient(runtime, { user: 'hdfs' })
      results.push(await act(new ControlClient(ipc, LIMITS), runtime))
      self.exit(0)
    })
    await this.sim.runUntil(() => results.length > 0)
    return results[0]
  }

  /** Returns the answer of a standby's controller, or undefined if it gives none. */
  async askTakeover(id) {
    const host = this.sim.host(id).ip
    const answer = await this.asOperator(control =>
      control.getControllerStatus({ host, port: ZKFC_PORT }, { checksTakeover: true }),
    )
    return answer.value?.takeover
  }
}

function stopForGood(slot) {
  slot.supervised = false
  slot.process?.kill()
}

function pause(cluster, subject) {
  return cluster.asOperator((control, { clock }) => {
    const request = {
      reason: 'test',
      untilMs: Math.floor(clock.wallTime() + LASTING_MS),
      ...subject,
    }
    return Promise.all(cluster.nodes.map(host => control.pause({ host, port: ZKFC_PORT }, request)))
  })
}

/** The lasting conditions that may keep the standby `id` from taking over from `active`. */
export const HINDRANCES = {
  cutFromOneJournalNode: (c, id) => c.sim.network.cut(id, c.random.pick(JOURNAL_HOSTS)),
  cutFromTwoJournalNodes: (c, id) => {
    for (const host of JOURNAL_HOSTS.slice(1)) c.sim.network.cut(id, host)
  },
  journalNodeDown: c => stopForGood(c.journalNodes.get(c.random.pick(JOURNAL_HOSTS))),
  journalNameLost: (c, id) => c.lostNames.set(id, c.random.pick(JOURNAL_HOSTS)),
  activeUnknown: async (c, id, active) => {
    const { process } = c.controllers.get(id)
    if (c.nodes.length < 3 || process === undefined) return
    c.unknownIds.set(id, active)
    process.kill()
    await c.sim.runFor(6000)
  },
  cutFromCoordination: (c, id) => c.sim.network.cut(id, 'zk'),
  cutFromActive: (c, id, active) => c.sim.network.cut(id, active),
  // Until its next survey, a standby in safe mode does not let a better one try the lock first.
  safeMode: async (c, id) => {
    c.runningNameNodes.get(id)?.setSafeMode(true)
    c.safeModeIds.add(id)
    if (c.nodes.length > 2) await c.sim.runFor(20_000)
  },
  nameNodeDown: (c, id) => stopForGood(c.nameNodes.get(id)),
  nameNodeHangs: (c, id) => c.pauseNameNode(id, LASTING_MS),
  controllerDown: (c, id) => stopForGood(c.controllers.get(id)),
  controllerHangs: (c, id) => c.controllers.get(id).process?.stall(LASTING_MS),
  ceded: (c, host) =>
    c.asOperator(control =>
      control.cedeActive({ host, port: ZKFC_PORT }, { millisToCede: LASTING_MS }),
    ),
  allPaused: c => pause(c, {}),
  standbyPaused: (c, namenodeId) => pause(c, { namenodeId }),
  activePaused: (c, _, namenodeId) => pause(c, { namenodeId }),
}

/** The ways in which the active NameNode fails. Nobody starts it again. */
export const FAILURES = {
  killed: (c, id) => stopForGood(c.nameNodes.get(id)),
  hangs: (c, id) => {
    c.nameNodes.get(id).supervised = false
    c.pauseNameNode(id, LASTING_MS)
  },
  /** It hangs for long enough to be killed. If it is left alone, it continues. */
  stalls: (c, id) => {
    c.nameNodes.get(id).supervised = false
    c.pauseNameNode(id, 8000)
  },
  hostLost: (c, id) => c.crashHost(c.sim.host(id), LASTING_MS),
}
