/**
 * For each configured journal, finds the other JournalNodes that store it and starts a
 * `JournalNodeSyncer`, which copies missed segments from them.
 */
import type { IpcClient } from '@baton/hadoop'
import { assert, DiskError } from '@baton/runtime'
import type { Runtime } from '@baton/runtime'
import type { SegmentFetch } from '../../edit-log/http-get.ts'
import type { JournalNodeConfig } from '../journal-config.ts'
import type { JournalDriver } from '../journal-driver.ts'
import { JournalError } from '../../core/journal-node/journal-error.ts'
import type { Journals } from '../journals.ts'
import { JournalNodeSyncer, type SyncerOptions } from './journal-node-syncer.ts'
import { QuorumSearch } from './quorum-members.ts'
import type { JournalPeers, OwnAddresses, Quorum } from './quorum-members.ts'
import { throttledFetch } from './transfer-throttle.ts'

export interface JournalSyncersOptions extends Pick<SyncerOptions, 'findMissingMount'> {
  readonly runtime: Pick<Runtime, 'clock' | 'logger' | 'network'>
  readonly config: JournalNodeConfig
  readonly journals: Journals
  readonly client: IpcClient
  readonly fetch: SegmentFetch
  /** Returns the addresses by which this JournalNode recognizes itself in a quorum. */
  readonly own: () => OwnAddresses
}

export class JournalSyncers {
  readonly #options: JournalSyncersOptions
  readonly #syncers: JournalNodeSyncer[] = []
  readonly #searches: QuorumSearch[] = []
  /**
   * The quorums of the journals that cannot be synchronized yet, by journal id. The directory of
   * such a journal depends on its nameservice, which is unknown until a NameNode sends a request.
   */
  readonly #withoutDirectory = new Map<string, Quorum>()

  constructor(options: JournalSyncersOptions) {
    this.#options = options
  }

  async start(): Promise<void> {
    const { runtime, config, own } = this.#options
    if (config.syncIntervalMs === undefined) return
    for (const peers of config.peers) {
      const search = new QuorumSearch(peers, {
        network: runtime.network,
        clock: runtime.clock,
        own,
        logger: runtime.logger.child({ journal: peers.journalId }),
        onFound: quorum => this.#join(quorum),
      })
      this.#searches.push(search)
      await search.start()
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#searches.map(search => search.stop()))
    this.#withoutDirectory.clear()
    await Promise.all(this.#syncers.map(syncer => syncer.stop()))
  }

  /**
   * Called when a NameNode's request has named the nameservice of a journal. Starts the journal's
   * syncer if it was postponed because the nameservice, and with it the directory, was unknown.
   */
  onNamed(journal: JournalDriver, nameServiceId: string): void {
    const quorum = this.#withoutDirectory.get(journal.id)
    if (quorum === undefined) return
    this.#withoutDirectory.delete(journal.id)
    this.#synchronize(journal, { ...quorum, peers: { ...quorum.peers, nameServiceId } })
  }

  async #join(quorum: Quorum): Promise<void> {
    const { peers, others } = quorum
    if (others.length === 0) return
    const { own } = this.#options.config.editsDirectories
    if (peers.nameServiceId === undefined && own.size > 0) {
      this.#withoutDirectory.set(peers.journalId, quorum)
      return
    }
    const journal = await this.#open(peers)
    if (journal !== undefined) this.#synchronize(journal, quorum)
  }

  /**
   * Opens a journal. If that fails, logs the error and returns undefined, so that the JournalNode
   * still serves its other journals.
   */
  async #open({ journalId, nameServiceId }: JournalPeers): Promise<JournalDriver | undefined> {
    try {
      return await this.#options.journals.journal(journalId, nameServiceId)
    } catch (error) {
      if (!(error instanceof JournalError || error instanceof DiskError)) throw error
      const logger = this.#options.runtime.logger.child({ journal: journalId })
      const text = 'cannot open this journal: its writers are refused until it can be opened, and'
      const rest = 'its segments are not synchronized before this JournalNode is restarted'
      logger.error({ error: error.message }, `${text} ${rest}`)
      return undefined
    }
  }

  #synchronize(journal: JournalDriver, quorum: Quorum): void {
    const { runtime, config, client, findMissingMount } = this.#options
    const { syncIntervalMs: intervalMs, syncedBytesPerSecMax } = config
    assert(
      intervalMs !== undefined,
      'a journal must not be synchronized while synchronization is disabled',
    )
    const { clock } = runtime
    const fetch = throttledFetch(this.#options.fetch, clock, syncedBytesPerSecMax)
    const logger = runtime.logger.child({ journal: journal.id })
    const syncer = new JournalNodeSyncer({
      clock,
      logger,
      journal,
      ...quorum,
      client,
      fetch,
      intervalMs,
      config,
      findMissingMount,
    })
    this.#syncers.push(syncer)
    syncer.start()
  }
}
