/**
 * A simulated cluster for the recipe tests. It runs one or three Baton servers, and each test
 * program on a host of its own.
 */
import { ZooKeeper } from '@baton/client'
import { Simulation } from '@baton/simulation'
import { parseZooCfg, startServer } from '@baton/server'
import { intercept } from '../../../test/simulated/worlds/intercept.ts'
import { resolveQuorum } from '../../server/test/support/resolve-quorum.ts'

const CONFIG = `dataDir=/data
tickTime=500
initLimit=10
syncLimit=5
preAllocSize=64
maxClientCnxns=0
readonlymode.enabled=true
`
const ALONE = 'clientPort=2181\nclientPortAddress=zk'
const THREE = [1, 2, 3].map(sid => `server.${sid}=zk${sid}:2888:3888;zk${sid}:2181`).join('\n')

export const SESSION_TIMEOUT_MS = 4_000
/** The servers look for empty containers ten times a second, instead of once a minute. */
export const QUICK_CLEANUP = 'znode.container.checkIntervalMs=100\n'
const LIMIT = { limitMs: 300_000 }

export class World {
  sim
  connectString
  /** The process and the server object of each server host. */
  #servers = new Map()
  #running = 0
  #snapshot
  #settings

  /**
   * `snapshot` is the content of a snapshot file from which the servers start. `settings` are
   * further lines of their `zoo.cfg`.
   */
  constructor(seed = 1, hosts = ['zk'], snapshot = undefined, settings = '') {
    this.#settings = settings
    this.#snapshot = snapshot
    this.sim = new Simulation({ seed, failOnCrash: true })
    this.connectString = hosts.join()
    for (const host of hosts) this.#startServer(host)
  }

  #startServer(host) {
    const process = this.sim.host(host).spawn('server', async runtime => {
      const { disk } = runtime
      const lines = host === 'zk' ? ALONE : THREE
      await disk.makeDirectory('/data')
      const file = await disk.open('/data/myid', 'write')
      await file.write(0, Buffer.from(`${host.slice(2) || 1}\n`))
      await file.close()
      if (this.#snapshot !== undefined) {
        await disk.makeDirectory('/data/version-2')
        const snapshot = await disk.open('/data/version-2/snapshot.5', 'write')
        await snapshot.write(0, this.#snapshot)
        await snapshot.close()
      }
      const config = await resolveQuorum(
        disk,
        parseZooCfg(CONFIG + this.#settings + lines, 'zoo.cfg'),
      )
      this.#servers.get(host).server = await startServer({ runtime, config })
    })
    this.#servers.set(host, { process, server: undefined })
  }

  /** Kills the leader, or the only server, and restarts it after `downMs`. Sessions survive. */
  restartServer(downMs) {
    const hosts = [...this.#servers.keys()].filter(host => this.#servers.get(host).process.alive)
    const leads = host => this.#servers.get(host).server?.status().serverState === 'leader'
    const host = hosts.find(leads) ?? hosts[0]
    this.#servers.get(host).process.kill()
    this.sim.schedule(this.sim.now + downMs, () => this.#startServer(host))
  }

  /** Kills the only server, wipes its disk, and starts an empty server in its place. */
  loseData() {
    const [host] = this.#servers.keys()
    this.killServers([host])
    this.sim.host(host).disk.wipe()
    this.#startServer(host)
  }

  /** Kills the servers on these hosts without restarting them. */
  killServers(hosts) {
    for (const host of hosts) this.#servers.get(host).process.kill()
  }

  /** The number of watches that the only server keeps. */
  get watchCount() {
    return this.#servers.get('zk').server.status().tree.watchCount
  }

  /** Calls `run` once, as soon as `check` returns true. */
  when(check, run) {
    if (check()) return run()
    this.sim.schedule(this.sim.now + 5, () => this.when(check, run))
  }

  /** Runs `program(zk, wait)` on its own host, and closes its client afterwards. */
  run(name, program, { network = plain => plain, ...options } = {}) {
    this.#running += 1
    return this.sim.host(name).spawn(name, async (given, self) => {
      const runtime = { ...given, network: network(given.network) }
      const wait = ms => new Promise(resolve => given.clock.after(ms, resolve))
      const zk = new ZooKeeper({
        runtime,
        connectString: this.connectString,
        sessionTimeoutMs: SESSION_TIMEOUT_MS,
        renewSession: true,
        tracesCallers: true,
        ...options,
      })
      self.onExit(() => (this.#running -= 1))
      await wait(5) // until the server listens
      await program(zk, wait, self)
      await zk.close()
      self.exit(0)
    })
  }

  /** Runs the simulation until every program has ended. */
  async end() {
    await this.sim.runUntil(() => this.#running === 0, LIMIT)
  }

  /**
   * Waits for the sessions of ended programs to expire, and lists all znodes outside `/zookeeper`.
   */
  async tree() {
    await this.sim.runFor(2 * SESSION_TIMEOUT_MS)
    const found = []
    this.run('reader', async zk => {
      const visit = async path => {
        for (const name of (await zk.getChildren(path)).children) {
          const child = path === '/' ? `/${name}` : `${path}/${name}`
          if (child === '/zookeeper') continue
          found.push(child)
          await visit(child)
        }
      }
      await visit('/')
    })
    await this.end()
    return found.toSorted()
  }
}

/**
 * Returns a network wrapper that breaks the client's connection at its `nth` request. Requests are
 * counted across reconnects. If `when` is 'before', the server never gets that request. If it is
 * 'after', the server executes the request but the reply is lost.
 */
export function cutting(nth, when) {
  let count = 0
  const cut = link =>
    intercept(link, {
      send(proceed) {
        count += 1
        if (count !== nth) return proceed()
        if (when === 'before') {
          link.destroy('cut before the server had it')
          return true
        }
        link.onData = () => link.destroy('cut after the server acted')
        return proceed()
      },
    })
  return network => intercept(network, { connect: async proceed => cut(await proceed()) })
}

/** Tracks which programs believe that they hold a lease, and records every conflict. */
export class Holders {
  problems = []
  leaseCount = 0
  #held = new Set()
  #isAllowed

  /** `isAllowed(kinds)` decides whether leases of these kinds may be held at the same time. */
  constructor(isAllowed) {
    this.#isAllowed = isAllowed
  }

  /** Holds a lease for several steps and then releases it. It stops early if the lease is lost. */
  async hold(lease, kind, wait, steps = 3) {
    const entry = { lease, kind }
    this.#held.add(entry)
    this.leaseCount += 1
    for (let step = 0; step < steps && lease.isHeld; step += 1) {
      const kinds = [...this.#held].filter(one => one.lease.isHeld).map(one => one.kind)
      if (!this.#isAllowed(kinds)) this.problems.push(`together: ${kinds}`)
      await wait(20)
    }
    // Stop counting this program as a holder before the release, because the next holder may start
    // before the server's reply to the release arrives.
    this.#held.delete(entry)
    await lease.release()
  }
}

/** A store that checks fencing tokens. It rejects a token lower than the highest it has seen. */
export class FencedStore {
  greatest = 0
  writes = []
  refused = []

  write(who, token) {
    if (token < this.greatest) return void this.refused.push(who)
    this.greatest = token
    this.writes.push(who)
  }
}
