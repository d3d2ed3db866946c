/**
 * A model of Hadoop's `ZKFailoverController`, which polls where that has watches. The routines run
 * under it too, to show that they need nothing but an election, a breadcrumb and fencing.
 */
import { ZooKeeper, ZooKeeperError } from '@baton/client'
import { HAServiceProtocol, implement, IpcClient, IpcError, IpcServer } from '@baton/hadoop'
import { ZKFCProtocol } from '@baton/hadoop'
import { sleep } from '@baton/runtime'
import { PARENT, RPC_PORT, ZKFC_PORT } from '../controllers/cluster-conf.ts'
import { connectStringOf } from './site-files.ts'

const LOCK = `${PARENT}/ActiveStandbyElectorLock`
const CRUMB = `${PARENT}/ActiveBreadCrumb`
/** The defaults of Hadoop's keys. */
const CHECK_EVERY_MS = 1000
const SESSION_MS = 10_000
const GRACEFUL_FENCE_MS = 5000
const CALL_MS = 60_000

export class HadoopController {
  whenEnded = new Promise(() => {})
  /** While this is true, the controller stays out of the election (`cedeActive`). */
  hasCeded = false
  #site
  #runtime
  #process
  #ipc
  #zk
  #isActive = false

  constructor(site, runtime, process) {
    this.#site = site
    this.#runtime = runtime
    this.#process = process
    this.#ipc = new IpcClient(runtime, { user: 'hdfs' })
    this.id = process.host.name
  }

  async start() {
    const server = new IpcServer(this.#runtime, { address: { host: this.id, port: ZKFC_PORT } })
    const gracefulFailover = implement(ZKFCProtocol.gracefulFailover, () => this.#takeOver())
    server.register(ZKFCProtocol.name, { gracefulFailover })
    await server.listen()
    for (;;) {
      await this.#check().catch(error => this.#onError(error))
      await sleep(this.#runtime.clock, CHECK_EVERY_MS)
    }
  }

  /** SIGTERM ends the JVM at once. The lock stays until the session expires. */
  stop() {
    this.#process.kill()
  }

  async #check() {
    if (this.hasCeded || !(await this.#call(this.id, 'monitorHealth'))) return this.#quit()
    // `verifyChangedServiceState` notices a NameNode that has restarted between two checks.
    if (this.#isActive && !this.#site.activeNameNodes().includes(this.id)) return this.#quit()
    const connectString = connectStringOf(this.#site)
    const runtime = this.#runtime
    this.#zk ??= new ZooKeeper({ runtime, connectString, sessionTimeoutMs: SESSION_MS })
    const lock = await this.#zk.exists(LOCK)
    if (!lock) await this.#zk.create(LOCK, this.id, { mode: 'ephemeral' })
    const hasLock = !lock || lock.ephemeralOwner === this.#zk.session.id
    if (!hasLock) await this.#call(this.id, 'transitionToStandby')
    else if (!this.#isActive && !(await this.#becomeActive())) await this.#quit()
  }

  async #becomeActive() {
    const crumb = (await this.#zk.exists(CRUMB)) && (await this.#zk.getData(CRUMB))
    const old = crumb ? Buffer.from(crumb.data).toString() : this.id
    if (old !== this.id && !(await this.#fence(old))) return false
    await (crumb ? this.#zk.setData(CRUMB, this.id) : this.#zk.create(CRUMB, this.id))
    this.#isActive = await this.#call(this.id, 'transitionToActive')
    return this.#isActive
  }

  async #fence(old) {
    if (await this.#call(old, 'transitionToStandby', GRACEFUL_FENCE_MS)) return true
    for (const method of this.#site.options.methods) {
      const { exitCode } = await this.#site.fence(this.id, old, method === 'sshfence', {})
      if (exitCode === 0) return true
    }
    return false
  }

  async #takeOver() {
    const others = [...this.#site.controllers.values()].flatMap(({ daemon }) =>
      daemon === undefined || daemon === this ? [] : daemon,
    )
    for (const other of others) other.hasCeded = true
    while (!this.#isActive) await sleep(this.#runtime.clock, 100)
    for (const other of others) other.hasCeded = false
    return {}
  }

  /** Leaves the election. The breadcrumb stays, so that the successor fences this NameNode. */
  async #quit() {
    const zk = this.#zk
    this.#zk = undefined
    this.#isActive = false
    await zk?.close()
  }

  #onError(error) {
    if (!(error instanceof ZooKeeperError)) throw error
    return error.codeName === 'sessionExpired' ? this.#quit() : undefined
  }

  async #call(host, method, limitMs = CALL_MS) {
    const request = method === 'monitorHealth' ? {} : { source: 'zkfc' }
    const limits = { rpcTimeoutMs: limitMs, connectTimeoutMs: GRACEFUL_FENCE_MS }
    try {
      await this.#ipc.call({ host, port: RPC_PORT }, HAServiceProtocol[method], request, limits)
      return true
    } catch (error) {
      if (error instanceof IpcError) return false
      throw error
    }
  }
}
