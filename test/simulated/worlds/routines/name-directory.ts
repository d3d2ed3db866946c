/**
 * A NameNode's directory, and the commands that change it together with the journal. They send
 * the calls of `FSImage` and `NameNode` in Hadoop 3.4.3 to the real JournalNodes.
 */
import { IpcClient, QJournalProtocol } from '@baton/hadoop'
import { httpFetch, QuorumJournal } from '@baton/journal'
import {
  encodeEditLogOp,
  LAYOUT_VERSION,
} from '../../../../packages/reference-namenode/src/core/edit-log-op.ts'
import { NAMESERVICE } from '../controllers/cluster-conf.ts'
import { Namespace } from './namespace.ts'
import { JOURNAL_PORT } from './site-files.ts'

export class NameDirectory {
  /** The contents of `current/VERSION`. */
  storageInfo
  blockPoolId
  image
  /** The image `fsimage_rollback` of a rolling upgrade. */
  rollbackImage
  /** The `storageInfo` and `image` in the directory `previous`, until an upgrade is finalized. */
  previous
  /** The first txid of the last segment that this NameNode has written, and left open. */
  openSegmentTxid
  #site

  constructor(site) {
    this.#site = site
  }

  namespaceInfo(softwareVersion) {
    const { storageInfo, blockPoolId: blockPoolID } = this
    return { buildVersion: 'model', unused: 0, blockPoolID, storageInfo, softwareVersion }
  }

  get journalNodes() {
    return this.#site.journalHosts.map(host => ({ host, port: JOURNAL_PORT }))
  }

  openJournal(runtime, journalNodes = this.journalNodes) {
    return new QuorumJournal({
      runtime,
      journalNodes,
      journalId: NAMESERVICE,
      nameServiceId: NAMESERVICE,
      namespace: this.namespaceInfo(this.#site.hadoopVersion),
      user: 'hdfs',
      updateCommittedTxid: this.#site.options.tailsInProgress,
      transfer: httpFetch(runtime),
    })
  }

  /** `hdfs namenode -format -force -clusterId ID` */
  async format(runtime, clusterID) {
    const namespceID = 1 + runtime.random.int(2 ** 31 - 1)
    const cTime = Math.floor(runtime.clock.wallTime())
    this.erase()
    this.storageInfo = { layoutVersion: LAYOUT_VERSION, namespceID, clusterID, cTime }
    this.blockPoolId = `BP-${namespceID}-10.0.0.1-${cTime}`
    this.image = new Namespace().toImage(0)
    await this.#withJournal(runtime, journal => journal.format(true))
  }

  erase() {
    for (const field of Object.keys(this)) this[field] = undefined
  }

  /** `hdfs namenode -bootstrapStandby -force`, which upgrades the directory if the other's is. */
  bootstrapFrom({ storageInfo, blockPoolId, image, previous }) {
    const own = this.storageInfo && { storageInfo: this.storageInfo, image: this.image }
    this.erase()
    Object.assign(this, { storageInfo, blockPoolId, image, previous: previous && own })
  }

  /**
   * `hdfs namenode -initializeSharedEdits -force`. It formats the journal, and copies only the local
   * segments after the image. A NameNode that was stopped right after `saveNamespace` has one op there.
   */
  async initializeSharedEdits(runtime) {
    const txid = this.image.txid + 1
    await this.#withJournal(runtime, journal => journal.format(true))
    await this.#withJournal(runtime, async journal => {
      await journal.recoverUnfinalizedSegments()
      if (this.openSegmentTxid !== txid) return
      await journal.startLogSegment(txid, LAYOUT_VERSION)
      await journal.journal(txid, 1, encodeEditLogOp({ kind: 'startLogSegment' }, txid))
      await journal.finalizeLogSegment(txid, txid)
    })
  }

  recoverJournal(runtime) {
    return this.#withJournal(runtime, journal => journal.recoverUnfinalizedSegments())
  }

  /** The part of a start with `-upgrade` that follows the loading of the edits into `image`. */
  async upgrade(runtime, image) {
    this.previous = { storageInfo: this.storageInfo, image: this.image }
    this.storageInfo = { ...this.storageInfo, cTime: Math.floor(runtime.clock.wallTime()) }
    this.image = image
    await this.#tellAll(runtime, 'doPreUpgrade')
    await this.#tellAll(runtime, 'doUpgrade', { sInfo: this.storageInfo })
  }

  /** `hdfs dfsadmin -finalizeUpgrade`. Only the active NameNode tells the JournalNodes. */
  async finalizeUpgrade(runtime, isActive) {
    this.previous = undefined
    if (isActive) await this.#tellAll(runtime, 'doFinalize')
  }

  /** `hdfs namenode -rollback` */
  async rollBack(runtime) {
    const storages = { storage: this.storageInfo, prevStorage: this.previous.storageInfo }
    const request = { ...storages, targetLayoutVersion: LAYOUT_VERSION }
    const answers = await this.#tellAll(runtime, 'canRollBack', request)
    if (!answers.every(({ canRollBack }) => canRollBack))
      throw new Error('a JournalNode has no directory `previous`')
    Object.assign(this, this.previous, { previous: undefined })
    await this.#tellAll(runtime, 'doRollback', { nameserviceId: NAMESERVICE })
  }

  /** The part of a start with `-rollingUpgrade rollback` that precedes the loading of the image. */
  async rollBackRollingUpgrade(runtime) {
    const { txid, namespace } = this.rollbackImage
    await this.recoverJournal(runtime)
    await this.#tellAll(runtime, 'discardSegments', { startTxId: txid + 1 })
    this.image = { txid, namespace: { ...namespace, rollingUpgradeMs: undefined } }
    this.rollbackImage = undefined
  }

  async #withJournal(runtime, use) {
    const journal = this.openJournal(runtime)
    try {
      await use(journal)
    } finally {
      journal.close()
    }
  }

  /** Unlike the calls of a writer, these need an answer from every JournalNode. */
  async #tellAll(runtime, method, fields = {}) {
    const ipc = new IpcClient(runtime, { user: 'hdfs' })
    const request = { jid: { identifier: NAMESERVICE }, nameServiceId: NAMESERVICE, ...fields }
    const call = to => ipc.call(to, QJournalProtocol[method], request, { rpcTimeoutMs: 60_000 })
    try {
      return await Promise.all(this.journalNodes.map(call))
    } finally {
      ipc.close()
    }
  }
}
