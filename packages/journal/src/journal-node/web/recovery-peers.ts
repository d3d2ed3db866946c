/**
 * Lets JournalNodes download a segment from each other for a recovery, at a site without `HTTP/`
 * principals. A refusal could fail the recovery, and the NameNode would then exit.
 *
 * The downloading JournalNode may come from an address that the source does not know, for example
 * behind NAT. Baton's JournalNode then logs in, and asks again. Hadoop's does not, so the segment
 * stays open to every address while one of Hadoop's JournalNodes may need it.
 */
import { InterQJournalProtocol, IpcClient, IpcError, journalNodeSoftware } from '@baton/hadoop'
import { RemoteException, type IpcErrorCode, type LogIn } from '@baton/hadoop'
import { NetworkError, type Address, type Runtime } from '@baton/runtime'
import { webUrlOf } from '../../core/edit-log/segment-url.ts'
import { JAVA_CLASSES } from '../../core/journal-node/journal-error.ts'
import { FetchError, type SegmentFetch } from '../../edit-log/http-get.ts'
import type { JournalNodeConfig } from '../journal-config.ts'
import { fetchBean, manifestOf } from '../sync/journal-peers.ts'
import { resolveJournalNodes, type JournalPeers } from '../sync/quorum-members.ts'
import { UNKNOWN_HOST } from './daemon-hosts.ts'

/** Hadoop's JournalNode gives up a download after 60 s. */
const LIMITS = { rpcTimeoutMs: 5_000, connectTimeoutMs: 3_000 }
const DOWN: ReadonlySet<IpcErrorCode> = new Set(['refused', 'connectTimeout', 'unreachable'])

interface Options {
  readonly runtime: Runtime
  readonly config: Pick<JournalNodeConfig, 'peers' | 'rpcAddress'>
  readonly fetch: SegmentFetch
  /** The client with which this JournalNode calls the others. */
  readonly client: IpcClient
  readonly logIn: LogIn | undefined
  readonly version: string
}

export class RecoveryPeers {
  readonly #options: Options
  /** Strangers can cause these questions, so all callers share the one that is running. */
  readonly #questions = new Map<string, Promise<boolean>>()

  constructor(options: Options) {
    this.#options = options
  }

  /** Downloads like the given `fetch`, and logs in if the other JournalNode does not know this host. */
  readonly fetch: SegmentFetch = async (url, limits, onBytes) => {
    const { fetch, logIn } = this.#options
    try {
      await fetch(url, limits, onBytes)
    } catch (error) {
      const isUnknown = error instanceof FetchError && error.message.includes(UNKNOWN_HOST)
      if (!isUnknown || logIn === undefined) throw error
      await this.#logInAt(new URL(url), logIn, limits.signal)
      await fetch(url, limits, onBytes)
    }
  }

  /** True unless every other JournalNode of the journal is known to be down or to log in. */
  mayComeWithoutLogin(journalId: string): Promise<boolean> {
    const running =
      this.#questions.get(journalId) ??
      this.#askQuorum(journalId).finally(() => this.#questions.delete(journalId))
    this.#questions.set(journalId, running)
    return running
  }

  async #logInAt(url: URL, logIn: LogIn, signal: AbortSignal): Promise<void> {
    const { runtime, config } = this.#options
    const host = url.hostname.replace(/^\[|\]$/g, '')
    const identifier = url.searchParams.get('jid') ?? ''
    const peers = this.#quorumOf(identifier)
    const ports = new Set(peers?.all.map(({ port }) => port) ?? [config.rpcAddress.port])
    const request = { jid: { identifier }, nameServiceId: peers?.nameServiceId }
    // Without `sourceAddress`, the login comes from the same address as the download.
    const client = new IpcClient(runtime, { user: '', logIn: (link, to) => logIn(link, to) })
    const { getStorageInfo } = InterQJournalProtocol
    const calls = [...ports].map(port =>
      client.call({ host, port }, getStorageInfo, request, { ...LIMITS, signal }),
    )
    // Even a refused call has shown the ticket. If none has, the next download reports the refusal.
    await Promise.allSettled(calls)
    client.close()
  }

  async #askQuorum(journalId: string): Promise<boolean> {
    const named = this.#quorumOf(journalId)
    if (named === undefined) return true
    try {
      const peers = await resolveJournalNodes(this.#options.runtime.network, named)
      const answers = peers.all.map(at => this.#isDownOrLogsIn(at, peers))
      const ofAll = Promise.all(answers).then(all => all.includes(false))
      // A recovery must not wait for a dead host once one of Hadoop's JournalNodes has answered.
      return await Promise.race([ofAll, ...answers.map(async one => !(await one) || ofAll)])
    } catch (error) {
      const failures = [IpcError, RemoteException, FetchError, NetworkError]
      if (failures.some(kind => error instanceof kind)) return true
      throw error
    }
  }

  /** Another release of Baton counts like Hadoop, because it may not log in. */
  async #isDownOrLogsIn(address: Address, peers: JournalPeers): Promise<boolean> {
    const { client, fetch, version } = this.#options
    const { journalId: identifier, nameServiceId } = peers
    const request = { jid: { identifier }, nameServiceId, sinceTxId: 0, newestCount: 1 }
    try {
      const url = webUrlOf(address, await manifestOf(client, address, request, LIMITS))
      const tools = { client, fetch, signal: new AbortController().signal }
      const software = journalNodeSoftware(await fetchBean(tools, url, 'JournalNodeInfo'))
      return software.implementation === 'baton' && software.version === version
    } catch (error) {
      if (error instanceof IpcError && DOWN.has(error.code)) return true
      // An unformatted JournalNode takes no part in a recovery.
      if (error instanceof RemoteException && error.className === JAVA_CLASSES.notFormatted) {
        return true
      }
      throw error
    }
  }

  #quorumOf(id: string): JournalPeers | undefined {
    return this.#options.config.peers.find(({ journalId }) => journalId === id)
  }
}
