/**
 * The driver for a member of an ensemble. It opens the store and the ports, and connects the txn
 * log, the Zab roles and the client side. It makes no protocol decisions.
 *
 * If a write to the disk fails for any reason other than a full disk, the server stops at once. It
 * has acknowledged nothing that was not synced, and the other servers continue without it.
 */
import { OpCode } from '@baton/jute'
import { formatAddress, NetworkError } from '@baton/runtime'
import { DynamicConfig } from './config/dynamic-config.ts'
import { PeerWarnings } from './network/peer-warnings.ts'
import { EpochFiles } from './storage/quorum-state/epoch-file.ts'
import { FoundingFile } from './storage/quorum-state/founding-file.ts'
import { ChangedMembershipFile } from './storage/quorum-state/changed-membership-file.ts'
import type { FullDisk } from './storage/files/full-disk.ts'
import { ServedMembershipsFile } from './storage/quorum-state/served-memberships-file.ts'
import type { Recovered } from './storage/file-txn-snap-log.ts'
import type { QuorumConfig } from './config/quorum-config.ts'
import { READ_ONLY_ROLE } from './core/requests/serving-role.ts'
import { ServerDriver } from './server-driver.ts'
import type { RunningServer } from './server.ts'
import { withRemedy } from './storage/files/remedy.ts'
import { openServerStore, type ServerStore } from './storage/server-store.ts'
import { typeOfTxn } from './storage/txn-log/txn-bytes.ts'
import { decodeTxn } from './core/tree/txn.ts'
import { CommittedLog } from './core/zab/committed-log.ts'
import type { OpenedOptions, ZooKeeperServer } from './serving/zookeeper-server.ts'
import { AuthenticatedNetwork } from './quorum-auth/authenticated-network.ts'
import type { QuorumAuth } from './quorum-auth/quorum-auth.ts'
import { isAddressUnusable } from './network/movable-listener.ts'
import { PeerNetwork } from './network/peer-network.ts'
import { peerView, type PeerStanding, type PeerView } from './admin/peer-view.ts'
import { Leading } from './zab/leading.ts'
import { initConfig, type PeerRole } from './zab/peer-context.ts'
import { QuorumPeer } from './zab/quorum-peer.ts'
import { QuorumWatch } from './zab/quorum-watch.ts'
import { changesTls, clientBinding, isSameBinding } from './core/membership/client-binding.ts'
import type { ClientBinding } from './core/membership/client-binding.ts'
import type { MembershipUpdate } from './core/membership/reconfig-log.ts'
import { reportedMembership } from './core/membership/reconfiguration.ts'
import { MembershipTracker, replacesOwn } from './core/membership/membership-tracker.ts'
import { TreeComparison } from './zab/tree-comparison.ts'
import { TreeRepair } from './zab/tree-repair.ts'

interface QuorumOptions extends OpenedOptions {
  readonly quorum: QuorumConfig
  readonly quorumAuth: QuorumAuth | undefined
}

interface Parts extends QuorumOptions {
  readonly closeStore: ServerStore['close']
  readonly fullDisk: FullDisk
  readonly diskWatch: ServerStore['diskWatch']
  readonly recent: CommittedLog
  /** The quorum configuration that each `reconfig` txn in the log has set. */
  readonly reconfigs: readonly (Uint8Array | null)[]
  readonly epochs: EpochFiles
  readonly served: ServedMembershipsFile
  readonly changed: ChangedMembershipFile
  readonly founding: FoundingFile
}

export class EnsembleMember {
  readonly #parts: Parts
  /**
   * The state that was recovered from disk, kept only until the last txns of the log are applied to
   * its tree. No other field refers to it, so that the tree can be freed when a leader's snapshot
   * replaces it.
   */
  #behind: Recovered | undefined
  readonly #driver: ServerDriver
  readonly #serving: ZooKeeperServer
  readonly #peer: QuorumPeer
  readonly #lists: MembershipTracker
  #wasServing = false
  #watch: QuorumWatch | undefined
  #turnEnds = false
  #clientBinding: ClientBinding

  /** Recovers the data directory and opens the ports. After a failure, nothing is left open. */
  static async start(options: QuorumOptions): Promise<RunningServer> {
    const { runtime, config, quorum } = options
    const recent = new CommittedLog(quorum.commitLogCount)
    const reconfigs: (Uint8Array | null)[] = []
    const begunMs = runtime.clock.now()
    const opened = await openServerStore(options, {
      mayStayBlank: true,
      mayStayBehind: true,
      onReplayed: (zxid, bytes) => {
        recent.append(zxid, bytes)
        const txn = typeOfTxn(bytes) === OpCode.reconfig ? decodeTxn(bytes).txn : undefined
        if (txn?.type === OpCode.reconfig) reconfigs.push(txn.body.data)
      },
    })
    try {
      const { recovered } = opened
      const { initialize, lastZxid } = recovered
      const rules = { blank: recovered.blank && !initialize, logger: runtime.logger }
      const epochs = await EpochFiles.open(runtime.disk, config.dataDir, lastZxid, rules)
      // An operator who creates the file `initialize` declares that this server's history is valid.
      // This holds even if the server's first synchronization with a leader was interrupted.
      if (epochs.blank && initialize) await epochs.found()
      const served = await ServedMembershipsFile.open(runtime.disk, config.dataDir)
      const changed = await ChangedMembershipFile.open(
        runtime.disk,
        config.dataDir,
        quorum.verifier,
        opened.fullDisk,
      )
      const founding = await FoundingFile.open(runtime.disk, config.dataDir)
      // If the server has no data, delete the stored time at which its ensemble was formed. That
      // time belonged to the data that was lost.
      if (recovered.blank) await founding.save(undefined)
      const files = {
        closeStore: opened.close,
        fullDisk: opened.fullDisk,
        diskWatch: opened.diskWatch,
        recent,
        reconfigs,
        epochs,
        served,
        changed,
        founding,
      }
      const server = new EnsembleMember({ ...options, ...files }, recovered)
      const { metrics } = server.#serving
      metrics.onStarted(runtime.clock.now() - begunMs, recovered.replayedCount)
      await server.#listen(recovered)
      return server.#driver
    } catch (error) {
      await opened.close()
      throw withRemedy(error, config)
    }
  }

  private constructor(parts: Parts, recovered: Recovered) {
    this.#parts = parts
    const { runtime, config, quorum, epochs, served } = parts
    const { store } = recovered
    if (recovered.replay.isBehind) this.#behind = recovered
    this.#driver = new ServerDriver(parts, recovered, {
      recent: parts.recent,
      epochs: parts.epochs,
      diskWatch: parts.diskWatch,
      quorum: () => this.#quorum,
      areTicketsOverdue: () => parts.quorumAuth?.tickets?.whyOverdue() !== undefined,
      isReceivingSnapshot: () => this.#peer.role?.isReceivingSnapshot === true,
      hasOtherTree: () => this.#peer.role?.hasOtherTree === true,
      hostTimeoutMs: () => this.#peer.role?.hostTimeoutMs ?? 0,
      learners: () => {
        const { role } = this.#peer
        return role instanceof Leading ? role.status() : undefined
      },
      peerView: () => this.#peerView(),
      onTurnEnd: () => this.#endTurn(),
      onSynced: zxid => {
        this.#peer.onLogSynced(zxid)
        this.#serving.endTurn()
      },
      logFailure: error => {
        const fields = { error: error.message, dataDir: config.dataDir }
        runtime.logger.error(fields, 'the disk cannot be written: this server stops')
      },
      shutDown: () => this.#shutDown(),
    })
    this.#serving = this.#driver.serving
    const { changed } = parts
    const { clock, random } = runtime
    const { reconfigEnabled } = config
    const options = { quorum, reconfigEnabled, served, changed, random }
    const lists = new MembershipTracker(options, clock.now())
    this.#lists = lists
    this.#clientBinding = clientBinding(config, lists.own, quorum.myId)
    for (const data of parts.reconfigs) lists.onLogged(data)
    initConfig({ runtime, config, lists, epochs }, recovered)
    const { quorumAuth: auth, networks } = parts
    const warnings = new PeerWarnings(runtime, 'quorum port')
    const network = new PeerNetwork({ ...runtime, network: networks.peers, quorum, lists })
    const peerRuntime = { ...runtime, network }
    const login = { ...peerRuntime, timeoutMs: quorum.cnxTimeoutMs, warnings }
    const dynamicConfig = new DynamicConfig(runtime, config)
    const context = {
      runtime: peerRuntime,
      auth,
      quorumNetwork:
        auth === undefined ? peerRuntime.network : new AuthenticatedNetwork({ ...login, auth }),
      plainNetwork: runtime.network,
      logger: runtime.logger,
      warnings,
      config,
      quorum,
      log: this.#driver.log,
      fullDisk: parts.fullDisk,
      diskWatch: parts.diskWatch,
      epochs,
      served,
      founding: parts.founding,
      lists,
      applyMembership: (updates: readonly MembershipUpdate[]) => {
        for (const { toSave } of updates) {
          void changed.save(toSave).catch((error: Error) => this.#driver.fail(error))
        }
        if (!replacesOwn(updates)) return
        this.#peer.onMembershipChanged()
        void network.onMembershipChanged()
        void this.#moveClients()
        void dynamicConfig.rewrite(lists.own)
      },
      serving: this.#serving,
      comparison: new TreeComparison({
        ...runtime,
        store,
        tree: () => this.#serving.tree,
        recent: parts.recent,
      }),
      repair: new TreeRepair({
        ...runtime,
        dataDir: config.dataDir,
        dataLogDir: config.dataLogDir,
      }),
      ownHistory: {
        catchUp: () => this.#catchUp(),
        giveUp: () => (this.#behind = undefined),
      },
      syncs: {
        snap: { count: 0, max: quorum.snapSyncsMax },
        diff: { count: 0, max: quorum.diffSyncsMax },
      },
      fail: (error: Error) => this.#driver.fail(error),
      endTurn: () => this.#serving.endTurn(),
    }
    this.#peer = new QuorumPeer({
      context,
      onMinority: () => {
        if (!quorum.readOnlyModeEnabled || (epochs.blank && !config.dbAutocreate)) return
        this.#catchUp()
        this.#serving.serve(READ_ONLY_ROLE)
      },
      onMinorityEnds: () => {
        if (this.#serving.role === READ_ONLY_ROLE) this.#serving.suspend('a leader was elected')
      },
    })
  }

  /** The ensemble's settings, with the current quorum configuration. */
  get #quorum(): QuorumConfig {
    const { own, isObserver } = this.#lists
    const verifier = reportedMembership(own, this.#parts.config)
    return { ...this.#parts.quorum, verifier, observer: isObserver }
  }

  #peerView(): PeerView {
    const { role, leader } = this.#peer
    return peerView(this.#quorum, {
      leader,
      phase: phaseOf(role),
      clientAddress: this.#serving.clientAddress,
      observers: role instanceof Leading ? role.observers() : [],
    })
  }

  /**
   * Applies the last txns of the log to the tree and the sessions. Recovery at startup read these
   * txns but did not apply them yet.
   */
  #catchUp(): void {
    const recovered = this.#behind
    if (recovered === undefined) return
    recovered.replay.catchUp()
    this.#behind = undefined
    initConfig({ ...this.#parts, lists: this.#lists }, recovered)
    this.#serving.setSessions(recovered.sessions)
  }

  async #listen(recovered: Recovered): Promise<void> {
    await this.#listenForClients()
    try {
      await this.#peer.start()
    } catch (error) {
      await this.#serving.stop('the server could not start')
      throw error
    }
    this.#driver.keeper.start()
    const { config, quorum, runtime } = this.#parts
    const fields = { server: quorum.myId, ...this.#driver.startFields(config.dataDir, recovered) }
    runtime.logger.info(fields, 'started; looking for the other servers of the ensemble')
    this.#watch = new QuorumWatch({
      clock: runtime.clock,
      logger: runtime.logger,
      serverCount: () => this.#lists.own.servers.size,
      absent: () => this.#peer.absent(),
      abstaining: () => this.#peer.abstaining(),
      knowsHistory: () => this.#peer.knowsHistory,
      advice: () => this.#peer.membershipAdvice(),
      isDiskHung: () => this.#parts.diskWatch.isHung,
    })
  }

  async #listenForClients(): Promise<void> {
    const { config } = this.#parts
    this.#warnAboutTls()
    try {
      await this.#serving.listen(this.#clientBinding)
    } catch (error) {
      if (!isAddressUnusable(error) || isSameBinding(this.#clientBinding, config)) throw error
      this.#warnAboutClientAddress(error)
      this.#clientBinding = config
      await this.#serving.listen(config)
    }
  }

  #warnAboutClientAddress({ address, message }: NetworkError): void {
    const text =
      'cannot listen on the client address in the new quorum configuration, so the old address stays open. ' +
      'Free the new address and restart this server, or reconfigure again'
    const fields = { address: formatAddress(address), error: message }
    this.#parts.runtime.logger.error(fields, text)
  }

  /** A leader of ZooKeeper 3.10 accepts a `reconfig` that Baton's would refuse. */
  #warnAboutTls(): void {
    const { quorum, runtime } = this.#parts
    const { myId, verifier } = quorum
    if (!changesTls(verifier.servers.get(myId), this.#lists.own.servers.get(myId))) return
    runtime.logger.error(
      { server: myId },
      "a reconfiguration has changed this server's use of TLS, which is not applied. " +
        "Make sure that this server's files have the new server.N line, and restart it",
    )
  }

  /** Moves the client port to the address in the current quorum configuration. */
  async #moveClients(): Promise<void> {
    const { config, quorum, runtime } = this.#parts
    const { own } = this.#lists
    this.#warnAboutTls()
    const binding = clientBinding(config, own, quorum.myId)
    if (!own.servers.has(quorum.myId) || isSameBinding(binding, this.#clientBinding)) return
    this.#clientBinding = binding
    const before = formatAddress(this.#serving.clientAddress)
    const address = formatAddress(binding.clientAddress)
    try {
      await this.#serving.moveClients(binding)
      runtime.logger.info({ address, before }, 'a reconfiguration has moved the client port')
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error
      this.#warnAboutClientAddress(error)
    }
  }

  /**
   * Schedules one flush per event loop iteration, so that many requests share a network write and a
   * disk write.
   */
  #endTurn(): void {
    if (this.#turnEnds) return
    this.#turnEnds = true
    this.#parts.runtime.clock.afterTurn(() => {
      this.#turnEnds = false
      this.#afterTurn()
    })
  }

  #afterTurn(): void {
    if (this.#driver.isEnding) return
    const isServing = this.#peer.role?.isServing ?? false
    if (isServing !== this.#wasServing) {
      this.#wasServing = isServing
      if (isServing) this.#onServing()
      else this.#watch?.onNotServing()
    }
    this.#peer.flush()
    this.#driver.log.kick()
    if (this.#behind === undefined) this.#driver.keeper.onTurnEnd()
  }

  #onServing(): void {
    this.#peer.onRoleServing()
    const { role, leader } = this.#peer
    if (role === undefined || leader === undefined) return
    const advice = this.#peer.membershipAdvice()
    this.#watch?.onServing({ role: role.name, epoch: role.epoch, leader }, advice)
  }

  async #shutDown(): Promise<void> {
    this.#watch?.stop()
    this.#parts.fullDisk.giveUp()
    this.#serving.suspend('the server stops')
    await this.#peer.stop()
    this.#parts.quorumAuth?.close()
    await this.#serving.stop('the server stops')
    await this.#driver.keeper.stop()
    await this.#parts.epochs.settle()
    await this.#parts.closeStore()
  }
}

/** Returns ZooKeeper's name for the current phase of Zab. */
function phaseOf(role: PeerRole | undefined): PeerStanding['phase'] {
  if (role === undefined) return 'election'
  if (role.isServing) return 'broadcast'
  return role.epoch === 0 ? 'discovery' : 'synchronization'
}
