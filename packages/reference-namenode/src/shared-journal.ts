/**
 * Gives access to the journal that all NameNodes of a nameservice share. The JournalNodes'
 * addresses come from `dfs.namenode.shared.edits.dir`. A real NameNode stores the namespace ID and
 * the cluster ID with its fsimage. The reference NameNode has no fsimage, so it derives both IDs
 * from the nameservice ID.
 */
import { httpFetch, parseQuorumUri, qjournalOptions, QuorumJournal } from '@baton/journal'
import { formatAddress } from '@baton/runtime'
import type { QuorumJournalOptions } from '@baton/journal'
import { COMMON_KEYS, promoteKeys } from '@baton/hadoop'
import type { Configuration, Identity, NamespaceInfo } from '@baton/hadoop'
import type { Runtime } from '@baton/runtime'
import { LAYOUT_VERSION } from './core/edit-log-op.ts'

const SHARED_EDITS = 'dfs.namenode.shared.edits.dir'
/** The Hadoop version whose edit log format this NameNode writes. */
const SOFTWARE_VERSION = '3.4.3'

export type JournalRuntime = Pick<Runtime, 'clock' | 'network' | 'random' | 'logger'>

export interface SharedJournalOptions extends Identity {
  readonly runtime: JournalRuntime
  readonly conf: Configuration
  /** The user as whom to call the JournalNodes. */
  readonly user: string
  /**
   * If true (the default), the writer sends the committed txid to the JournalNodes as soon as an
   * edit is acknowledged, instead of with the next edit.
   */
  readonly updateCommittedTxid?: boolean | undefined
}

/** Creates the clients that read or write one journal. */
export class SharedJournal {
  readonly #options: Omit<QuorumJournalOptions, 'onRollWanted'>
  /** The size limit for one batch of edits. */
  readonly batchBytesMax: number
  readonly namespace: NamespaceInfo
  /** Names the JournalNodes as Hadoop's `QuorumJournalManager` does. */
  readonly description: string

  /**
   * Reads the journal's settings. If one is invalid, throws a `ConfigurationError` that names its
   * key.
   */
  constructor(options: SharedJournalOptions) {
    const { runtime, conf, user, nameserviceId, namenodeId, updateCommittedTxid = true } = options
    const promoted = promoteKeys(conf, nameserviceId, namenodeId)
    const { journalId, all } = readQuorumUri(promoted)
    const configured = qjournalOptions(promoted)
    this.batchBytesMax = Math.floor(configured.queuedEditsBytesMax / 2)
    this.description = `QJM to [${all.map(formatAddress).join(', ')}]`
    this.namespace = deriveNamespaceInfo(nameserviceId)
    this.#options = {
      runtime,
      journalNodes: all,
      journalId,
      nameServiceId: nameserviceId,
      namespace: this.namespace,
      user,
      ...configured,
      updateCommittedTxid,
      transfer: httpFetch(runtime),
    }
  }

  /** Opens a journal client, which the caller must close. Each writer needs a new client. */
  open(onRollWanted: () => void = () => {}): QuorumJournal {
    return new QuorumJournal({ ...this.#options, onRollWanted })
  }

  /**
   * Formats the journal on every JournalNode. Returns false and changes nothing if a JournalNode
   * has data and `force` is false. Rejects with `QuorumError`.
   */
  async format(force: boolean): Promise<boolean> {
    const journal = this.open()
    try {
      if (!force && (await journal.hasSomeData())) return false
      await journal.format(force)
      return true
    } finally {
      journal.close()
    }
  }
}

function readQuorumUri(conf: Configuration): ReturnType<typeof parseQuorumUri> {
  const value = conf.getTrimmed(SHARED_EDITS) ?? ''
  const { resolvesJournalNodes } = COMMON_KEYS
  if (conf.read(resolvesJournalNodes)) {
    throw conf.problem(
      resolvesJournalNodes.key,
      'the reference NameNode does not support this; list each JournalNode by its own name',
    )
  }
  try {
    return parseQuorumUri(value)
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    const expected = 'expected qjournal://host:port;host:port;host:port/journal'
    throw conf.problem(SHARED_EDITS, `${expected}, the JournalNodes that hold the edits`)
  }
}

/**
 * Derives the namespace ID and the cluster ID from the nameservice ID. All NameNodes of the
 * nameservice therefore compute the same IDs without having to store them.
 */
function deriveNamespaceInfo(nameserviceId: string): NamespaceInfo {
  const namespceID = hashToPositiveInt(nameserviceId)
  return {
    buildVersion: 'reference',
    unused: 0,
    blockPoolID: `BP-${namespceID}-127.0.0.1-0`,
    storageInfo: {
      layoutVersion: LAYOUT_VERSION,
      namespceID,
      clusterID: `CID-${nameserviceId}`,
      cTime: 0,
    },
    softwareVersion: SOFTWARE_VERSION,
  }
}

/** Returns a 31-bit FNV-1a hash, which stays positive when Java reads it as a signed int. */
function hashToPositiveInt(text: string): number {
  let hash = 0x811c_9dc5
  for (const byte of new TextEncoder().encode(text)) hash = Math.imul(hash ^ byte, 0x0100_0193)
  return hash >>> 1
}
