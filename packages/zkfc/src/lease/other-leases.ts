import type { ZooKeeper } from '@baton/client'
import type { NamespaceInfo } from '@baton/hadoop'
import { assert, succeed } from '@baton/runtime'
import type { Result } from '@baton/runtime'
import type { LeaseAnswer } from '../core/fencing/fencing-messages.ts'
import type { NodeRef } from '../core/inputs-and-effects.ts'
import { fetchNamespace } from '../name-node/own-name-node.ts'
import type { HeardAges, RaisedEpoch } from './journal-quorum.ts'
import type { LeaseIoOptions } from './lease-io.ts'
import { LeaseWatch } from './lease-watch.ts'
import { leasePath } from './lease-znode.ts'
import type { LeaseZnode } from './lease-znode.ts'

export interface OtherLeasesOptions extends LeaseIoOptions {
  readonly znode: LeaseZnode
}

/** Sends a successor's requests about the leases of the others, for `core/fencing/lease-wait.ts`. */
export class OtherLeases {
  readonly #options: OtherLeasesOptions
  readonly #watches: ReadonlyMap<string, LeaseWatch>
  /** The greeting that the lease of each NameNode named when it was last read. */
  readonly #greetings = new Map<string, string | undefined>()
  #namespace: NamespaceInfo | undefined
  #isNamespaceCurrent = false
  #learning: Promise<Result<unknown>> | undefined

  constructor(options: OtherLeasesOptions) {
    const { runtime, config, targets } = options
    this.#options = options
    this.#watches = new Map(
      targets.others.map(({ ref: { namenodeId: id } }) => [
        id,
        new LeaseWatch(runtime.clock, leasePath(config.parentPath, id)),
      ]),
    )
  }

  /** Called on each new connection to ZooKeeper. */
  onConnected(client: ZooKeeper): void {
    for (const watch of this.#watches.values()) watch.onConnected(client)
  }

  /**
   * Fetches the namespace ahead of a takeover, in which our NameNode may be busy loading edits. A
   * new connection may lead to a NameNode that was formatted or upgraded.
   */
  onNameNodeConnected(): void {
    this.#isNamespaceCurrent = false
    void this.learnNamespace()
  }

  async learnNamespace(): Promise<Result<unknown>> {
    const { ipc, targets } = this.#options
    if (this.#isNamespaceCurrent) return succeed(undefined)
    return (this.#learning ??= fetchNamespace(ipc, targets.local.address).then(result => {
      this.#learning = undefined
      this.#isNamespaceCurrent = result.ok
      if (result.ok) this.#namespace = result.value
      return result
    }))
  }

  /** Reads the lease of a NameNode. It is valid only if this controller could rely on it. */
  async read({ namenodeId }: NodeRef): Promise<LeaseAnswer> {
    const { znode, quorum } = this.#options
    const found = await znode.read(namenodeId)
    if (found === undefined) return { kind: 'unknown' }
    if (!found.ok) return { kind: 'none', reason: found.reason }
    const { offer, zxid } = found.value
    if (offer.quorum !== quorum.name) {
      const reason = `its lease names other JournalNodes (${offer.quorum}) than this host uses (${quorum.name})`
      return { kind: 'none', reason }
    }
    const firstSeenMs = this.#watches.get(namenodeId)?.firstSeenMs(zxid)
    const { leaseMs, marksProbes, greeting } = offer
    this.#greetings.set(namenodeId, greeting)
    return { kind: 'valid', leaseMs, marksProbes, firstSeenMs, hasGreeting: greeting !== undefined }
  }

  /** Tells the controller of `node` that its lease is not needed, before the breadcrumb changes. */
  recordStepDown(node: NodeRef): void {
    this.#options.znode.recordStepDown(node)
  }

  readProbeAges({ namenodeId }: NodeRef, signal: AbortSignal): Promise<Result<HeardAges>> {
    const { quorum, ipc, config } = this.#options
    const limits = { limitMs: config.getJournalStateMs, signal }
    return quorum.readProbeAges(ipc, limits, this.#greetings.get(namenodeId))
  }

  raiseEpoch(signal: AbortSignal): Promise<Result<RaisedEpoch>> {
    const { quorum, ipc, config } = this.#options
    assert(this.#namespace !== undefined, 'the namespace must be known before an epoch is raised')
    const limits = { limitMs: config.getJournalStateMs, newEpochLimitMs: config.newEpochMs, signal }
    return quorum.raise(ipc, this.#namespace, limits)
  }
}
