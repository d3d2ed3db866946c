/*
 * One journal on three real JournalNodes, with a writer that acts as a NameNode does, and the things
 * that an operator does to its files. A writer reaches only two JournalNodes, so that no race decides
 * which majority answers.
 */
import { once } from 'node:events'
import * as fs from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { IpcClient, QJournalProtocol, RemoteException } from '@baton/hadoop'
import { EditLogError, JNStorage, QuorumError, readOp } from '@baton/journal'
import { createNodeRuntime } from '@baton/runtime/node'
import { editOp } from '../../../support/edit-ops.ts'
import {
  JournalNodeProcess,
  journalWriter,
  writeSegment,
} from '../../../support/journal-node-process.ts'
import { temporaryDirectory } from '../../../support/paths.ts'

const IS_SEGMENT = /^edits_(\d+-\d+|inprogress_\d+)$/

/** Copies a directory if it exists. It begins again if a JournalNode has renamed a file meanwhile. */
function copyTree(from, to, skipped = /\.(lock|tmp)$/) {
  if (!fs.existsSync(from)) return
  try {
    fs.cpSync(from, to, { recursive: true, filter: path => !skipped.test(path) })
  } catch (error) {
    if (error.code !== 'ENOENT') throw error
    copyTree(from, to, skipped)
  }
}

/** The body of an edit is the number of the step that wrote it. A segment's first edit has none. */
const encode = (txid, step) => editOp(txid, Uint8Array.of(step))

function decode(bytes, at = 0) {
  const edits = []
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  for (let op; (op = readOp(view, at)).kind === 'op'; at = op.end)
    edits.push({ txid: op.txid, step: op.end - at > 17 ? bytes[at + 13] : undefined })
  return edits
}

/** Starts three of Hadoop's JournalNodes and three of Baton's. Returns the options for each quorum. */
export async function startQuorums(teardown) {
  const { path, remove } = temporaryDirectory('journal-repairs')
  teardown.add(remove)
  const client = new IpcClient(createNodeRuntime(), { user: 'hdfs' })
  teardown.add(() => client.close())
  const server = createServer(socket => socket.destroy())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  teardown.add(() => void server.close())
  const refusing = { host: '127.0.0.1', port: server.address().port }
  const start = async (kind, index) => {
    const hdfs = {
      'dfs.journalnode.enable.sync': 'false',
      'dfs.ha.tail-edits.in-progress': 'false',
    }
    const directory = join(path, kind + index)
    const node = await JournalNodeProcess.create({ kind, directory, teardown, hdfs })
    await node.start()
    return node
  }
  const startAll = kind => Promise.all([0, 1, 2].map(index => start(kind, index)))
  const quorums = await Promise.all(['java', 'baton'].map(startAll))
  return quorums.map(nodes => ({ nodes, client, refusing }))
}

export class RepairedQuorum {
  /** Every acknowledged edit, also of histories that a repair has ended. */
  acknowledged = []
  /** The edits that the last new writer has read. */
  replayed = []
  /** The edits that the last successful writer has read or written. */
  history = []
  /** Why there is no writer. */
  refusal
  #backups = []
  #writer
  #reached = []
  #startCount = 0
  #firstTxid = 1
  #nextTxid = 1

  constructor(options) {
    this.options = options
  }

  get #id() {
    return `seed${this.options.seed}-${this.#startCount}`
  }

  root(node) {
    return this.options.nodes[node].directoryOf(this.#id)
  }

  path(node, name = '') {
    return join(this.root(node), 'current', name)
  }

  segments(node) {
    if (!fs.existsSync(this.path(node))) return []
    return fs.readdirSync(this.path(node)).filter(name => IS_SEGMENT.test(name))
  }

  /** The edits in the segment files that have not been moved aside. */
  stored(nodes = [0, 1, 2]) {
    return nodes.flatMap(node =>
      this.segments(node).flatMap(name => decode(fs.readFileSync(this.path(node, name)), 8)),
    )
  }

  /** The names of the finalized segments in which an interrupted copy has left no edit. */
  emptySegments() {
    const isEmpty = (node, name) => decode(fs.readFileSync(this.path(node, name)), 8).length === 0
    return [0, 1, 2].flatMap(node =>
      this.segments(node).filter(name => !name.includes('inprogress') && isEmpty(node, name)),
    )
  }

  #connect(missed) {
    const { nodes, refusing } = this.options
    this.#endWriter()
    this.refusal = undefined
    this.#reached = [0, 1, 2].filter(node => node !== missed)
    const addresses = nodes.map(({ rpc }, node) => (node === missed ? refusing : rpc))
    this.#writer = journalWriter(addresses, this.#id)
  }

  #endWriter() {
    this.#writer?.close()
    this.#writer = undefined
  }

  async #asWriter(work) {
    try {
      if (this.#writer !== undefined) await work(this.#writer)
    } catch (error) {
      if (![QuorumError, EditLogError, RemoteException].some(kind => error instanceof kind))
        throw error
      this.refusal = error.message
      this.#endWriter()
    }
  }

  async #start(writer) {
    this.#firstTxid = this.#nextTxid++
    await writeSegment(writer, this.#firstTxid, 1)
  }

  /** Makes the calls of `-initializeSharedEdits -force` for a NameNode with no edits after its image. */
  async initialize() {
    this.#connect()
    await this.#asWriter(writer => writer.format(true))
    for (const missed of [0, 1]) {
      if (this.refusal !== undefined) return
      this.#connect(missed)
      await this.#asWriter(writer => writer.recoverUnfinalizedSegments())
    }
    this.#endWriter()
  }

  async failOver({ missed }) {
    this.#connect(missed)
    this.replayed = []
    await this.#asWriter(async writer => {
      await writer.recoverUnfinalizedSegments()
      await writer.readEdits(1, { inProgressOk: false, onlyDurable: false }, ({ records }) => {
        this.replayed = this.replayed.concat(decode(records))
      })
      this.#nextTxid = this.replayed.length + 1
      await this.#start(writer)
      this.history = this.replayed.slice()
    })
  }

  write({ step, count }) {
    return this.#asWriter(async writer => {
      for (let left = count; left > 0; left--) {
        const txid = this.#nextTxid++
        await writer.journal(txid, 1, encode(txid, step))
        for (const edits of [this.acknowledged, this.history]) edits.push({ txid, step })
      }
    })
  }

  roll() {
    return this.#asWriter(async writer => {
      await writer.finalizeLogSegment(this.#firstTxid, this.#nextTxid - 1)
      await this.#start(writer)
    })
  }

  /** The writer dies after its last edit has reached one JournalNode. */
  crash({ step }) {
    return this.#asWriter(async ({ epoch }) => {
      const { client, nodes } = this.options
      this.#endWriter()
      const request = {
        reqInfo: { journalId: { identifier: this.#id }, epoch, ipcSerialNumber: 1e6 },
        segmentTxnId: this.#firstTxid,
        firstTxnId: this.#nextTxid,
        numTxns: 1,
        records: encode(this.#nextTxid, step),
      }
      const { rpc } = nodes[this.#reached[0]]
      await client.call(rpc, QJournalProtocol.journal, request, { rpcTimeoutMs: 60_000 })
    })
  }

  /**
   * Gives the files another journal id. Both kinds of JournalNode load a journal at its first call,
   * so this is a restart without a new JVM, and they count as stopped until the next writer.
   */
  restart() {
    this.#endWriter()
    const roots = [0, 1, 2].map(node => this.root(node))
    this.#startCount += 1
    for (const [node, root] of roots.entries()) {
      copyTree(root, this.root(node))
      fs.rmSync(root, { recursive: true, force: true, maxRetries: 5 })
    }
  }

  /** Makes the JournalNodes load the journal, so that they count as running. */
  async load() {
    const { client, nodes } = this.options
    const request = { jid: { identifier: this.#id } }
    for (const { rpc } of nodes)
      await client.call(rpc, QJournalProtocol.getJournalState, request, { rpcTimeoutMs: 60_000 })
  }

  /** Restarts the JournalNodes, and then the writer if there was one. */
  async restartAll(step) {
    const wasWriting = this.#writer !== undefined
    this.restart()
    if (wasWriting) await this.failOver(step)
  }

  /** Loads a copy of each directory as a starting JournalNode of Baton would, and disturbs nothing. */
  async openCopies(runtime) {
    for (const node of [0, 1, 2]) {
      const directory = `${this.options.nodes[node].edits}-copies/${this.#id}`
      copyTree(this.root(node), directory)
      try {
        const storage = await JNStorage.open({ ...runtime, directory, lockText: 'test' })
        await storage.load()
        await storage.close()
      } finally {
        fs.rmSync(directory, { recursive: true, force: true })
      }
    }
  }

  backUp() {
    const backup = `${this.options.nodes[0].edits}-backups/${this.#id}-${this.#backups.length}`
    this.#backups.push(backup)
    for (const node of [0, 1, 2]) {
      copyTree(this.root(node), `${backup}/${node}`)
    }
  }

  restoreDirectory(step) {
    this.deleteDirectory(step)
    this.#copyBackup(step)
  }

  /** Copies a backup over running JournalNodes, which write `committed-txid` when they like. */
  async overwriteDirectory(step) {
    await this.#beforeOverwriting()
    this.#copyBackup(step, /committed-txid$/)
  }

  #copyBackup({ nodes, choice }, skipped) {
    const backup = this.#backups[choice % this.#backups.length]
    for (const node of nodes) copyTree(`${backup}/${node}`, this.root(node), skipped)
  }

  /** No writer survives the replacement of its file, and no operator acts within a tick of file times. */
  async #beforeOverwriting() {
    this.#endWriter()
    await setTimeout(20)
  }

  deleteDirectory({ nodes }) {
    this.restart()
    for (const node of nodes) fs.rmSync(this.root(node), { recursive: true, force: true })
  }

  /** Replaces a JournalNode's directory with that of the next one. */
  copyDirectory({ missed }) {
    this.deleteDirectory({ nodes: [missed] })
    const source = this.root((missed + 1) % 3)
    copyTree(source, this.root(missed))
  }

  async copySegments({ nodes, files }) {
    if (files.some(({ name }) => name.includes('inprogress'))) await this.#beforeOverwriting()
    for (const node of nodes.filter(one => fs.existsSync(this.path(one)))) {
      for (const { name, bytes } of files) fs.writeFileSync(this.path(node, name), bytes)
    }
  }

  /** A copy that was interrupted has left the beginning of its last file. */
  copyPartly({ nodes, files, choice }) {
    const cut = ({ name, bytes }) => {
      const paddingAt = bytes.findLastIndex(byte => byte !== 0xff) + 1
      return { name, bytes: bytes.subarray(0, Math.floor((paddingAt * choice) / 9)) }
    }
    return this.copySegments({ nodes, files: files.slice(0, -1).concat(files.slice(-1).map(cut)) })
  }

  deleteSegments({ nodes, names }) {
    if (names.some(name => name.includes('inprogress'))) this.#endWriter()
    for (const node of nodes) {
      for (const name of names) fs.rmSync(this.path(node, name), { force: true })
    }
  }

  close() {
    this.deleteDirectory({ nodes: [0, 1, 2] })
    for (const backup of this.#backups) fs.rmSync(backup, { recursive: true, force: true })
  }
}
