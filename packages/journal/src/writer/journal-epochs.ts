/**
 * Reads and raises the JournalNodes' promised epochs without writing edits. A higher epoch on a
 * majority fences all earlier writers (Java `QuorumJournalManager.createNewUniqueEpoch`).
 */
import { IpcError, QJournalProtocol, RemoteException } from '@baton/hadoop'
import type { CallOptions, Configuration, IpcClient, NamespaceInfo } from '@baton/hadoop'
import { assert, formatAddress } from '@baton/runtime'
import type { Address, Network } from '@baton/runtime'
import { resolveJournalNodes, peersOf } from '../journal-node/sync/quorum-members.ts'
import type { JournalPeers } from '../journal-node/sync/quorum-members.ts'
import { majorityOf } from '../core/writer/quorum-call.ts'

interface CallLimits {
  readonly limitMs: number
  readonly signal?: AbortSignal
}

/**
 * The upper limit of the timeout for connecting to a JournalNode. Waiting longer would not help,
 * because even a busy JournalNode accepts a connection quickly.
 */
const CONNECT_MS_MAX = 10_000

export class JournalEpochs {
  readonly #peers: JournalPeers

  constructor(peers: JournalPeers) {
    this.#peers = peers
  }

  /**
   * Creates a `JournalEpochs` for a nameservice, or returns undefined if the nameservice uses no
   * JournalNodes. Rejects with a `NetworkError` if the JournalNodes are configured as one DNS name
   * and that name cannot be resolved.
   */
  static async open(
    conf: Configuration,
    nameserviceId: string,
    network: Pick<Network, 'resolve' | 'reverse'>,
  ): Promise<JournalEpochs | undefined> {
    const all = peersOf(conf, () => {})
    const peers = all.find(({ nameServiceId = nameserviceId }) => nameServiceId === nameserviceId)
    return peers && new JournalEpochs(await resolveJournalNodes(network, peers))
  }

  get journalNodes(): readonly Address[] {
    return this.#peers.all
  }

  /** Identifies the quorum, regardless of the order in which its JournalNodes are configured. */
  get name(): string {
    const { all, journalId } = this.#peers
    return `${all.map(formatAddress).sort().join(';')}/${journalId}`
  }

  /**
   * Asks each JournalNode for its promised epoch. For each one that answers within the time limit,
   * calls `onTold` with its index and its epoch.
   */
  ask(ipc: IpcClient, limits: CallLimits, onTold: (at: number, epoch: number) => void): void {
    for (const at of this.#peers.all.keys()) {
      void this.#promisedBy(ipc, at, limits).then(epoch => {
        if (typeof epoch === 'number') onTold(at, epoch)
      })
    }
  }

  /**
   * Makes a majority of the JournalNodes promise a higher epoch, and returns that epoch. Rejects
   * with an `Error` that lists the failures. A JournalNode scans its open segment before it answers
   * `newEpoch`, which can be slow, so `newEpochLimitMs` can give that call a longer timeout.
   */
  async raise(
    ipc: IpcClient,
    namespace: NamespaceInfo,
    limits: CallLimits & { readonly newEpochLimitMs?: number },
  ): Promise<number> {
    const { newEpochLimitMs = limits.limitMs } = limits
    const nodes = [...this.#peers.all.keys()]
    const promised = await this.#ofMajority(nodes.map(at => this.#promisedBy(ipc, at, limits)))
    const epoch = Math.max(...promised) + 1
    await this.#ofMajority(
      nodes.map(at => {
        return this.#call(at, { ...limits, limitMs: newEpochLimitMs }, async (address, options) => {
          const ask = { ...this.#journal, nsInfo: namespace, epoch }
          await ipc.call(address, QJournalProtocol.newEpoch, ask, options)
          return epoch
        })
      }),
    )
    return epoch
  }

  #promisedBy(ipc: IpcClient, at: number, limits: CallLimits): Promise<number | string> {
    return this.#call(at, limits, async (address, options) => {
      const { getJournalState } = QJournalProtocol
      const state = await ipc.call(address, getJournalState, this.#journal, options)
      return state.lastPromisedEpoch
    })
  }

  get #journal(): { jid: { identifier: string }; nameServiceId: string | undefined } {
    const { journalId: identifier, nameServiceId } = this.#peers
    return { jid: { identifier }, nameServiceId }
  }

  /** Calls one JournalNode. Returns the result, or a message if the call failed. */
  async #call(
    at: number,
    { limitMs, signal }: CallLimits,
    run: (address: Address, options: CallOptions) => Promise<number>,
  ): Promise<number | string> {
    const address = this.#peers.all[at]
    assert(address !== undefined, 'a JournalNode that is queried must be in the list of addresses')
    const connectTimeoutMs = Math.min(limitMs, CONNECT_MS_MAX)
    const options = { rpcTimeoutMs: limitMs, connectTimeoutMs, signal }
    try {
      return await run(address, options)
    } catch (error) {
      if (error instanceof RemoteException)
        return `${formatAddress(address)}: ${error.shortMessage}`
      if (error instanceof IpcError) return `${formatAddress(address)}: ${error.message}`
      throw error
    }
  }

  /** Resolves once a majority has succeeded, and rejects once that has become impossible. */
  #ofMajority(answers: readonly Promise<number | string>[]): Promise<readonly number[]> {
    const needed = majorityOf(answers.length)
    return new Promise((resolve, reject) => {
      const values: number[] = []
      const failures: string[] = []
      for (const answer of answers) {
        answer.then(result => {
          if (typeof result === 'number') values.push(result)
          else failures.push(result)
          if (values.length === needed) resolve([...values])
          if (failures.length === answers.length - needed + 1) {
            reject(new Error(`no majority of the JournalNodes: ${failures.join('; ')}`))
          }
        }, reject)
      }
    })
  }
}
