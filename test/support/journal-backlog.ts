/* The journal of a cluster that has made no checkpoint for months, and a writer that times its calls. */
import { linkSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { QuorumJournal } from '@baton/journal'
import { editOp, editOps, startOp } from './edit-ops.ts'
import { LAYOUT_VERSION, NAMESPACE } from './journal-node-process.ts'

const OP_END_LOG_SEGMENT = 23

export function segmentName(firstTxid: number, lastTxid: number): string {
  return `edits_${String(firstTxid).padStart(19, '0')}-${String(lastTxid).padStart(19, '0')}`
}

/** Writes a segment of start and end ops in turn, which a real NameNode can read. */
export function writeIdleSegment(directory: string, firstTxid: number, lastTxid: number): void {
  const header = Buffer.alloc(8)
  header.writeInt32BE(LAYOUT_VERSION)
  const parts: Uint8Array[] = [header]
  for (let txid = firstTxid; txid < lastTxid; txid += 2) {
    parts.push(startOp(txid), editOp(txid + 1, new Uint8Array(0), OP_END_LOG_SEGMENT))
  }
  writeFileSync(join(directory, segmentName(firstTxid, lastTxid)), Buffer.concat(parts))
}

/**
 * Writes the segments 1-2, 3-4 and so on into a new directory. Only the newest `readableCount` get
 * their edits. The others stay empty, because freeing the blocks of so many files can take minutes.
 */
export function writeBacklog(directory: string, count: number, readableCount = 10): void {
  mkdirSync(directory, { recursive: true })
  for (let txid = 1; txid < 2 * count; txid += 2) {
    if (txid > 2 * (count - readableCount)) writeIdleSegment(directory, txid, txid + 1)
    else writeFileSync(join(directory, segmentName(txid, txid + 1)), '')
  }
}

/** Gives a stopped JournalNode the segments of `writeBacklog`, as links. */
export function linkBacklog(backlog: string, current: string): void {
  mkdirSync(current, { recursive: true })
  for (const name of readdirSync(backlog)) linkSync(join(backlog, name), join(current, name))
  writeEpochs(current)
}

export function writeEpochs(current: string): void {
  for (const name of ['promised', 'writer'])
    writeFileSync(join(current, `last-${name}-epoch`), '1\n')
}

/** Formats a journal of a stopped JournalNode for `NAMESPACE`. */
export function writeVersion(current: string): void {
  const { namespceID, clusterID, cTime, layoutVersion } = NAMESPACE.storageInfo
  const ids = `namespaceID=${namespceID}\nclusterID=${clusterID}\ncTime=${cTime}\n`
  const rest = `storageType=JOURNAL_NODE\nlayoutVersion=${layoutVersion}\n`
  writeFileSync(join(current, 'VERSION'), ids + rest)
}

export interface Waits {
  readonly tookMs: number
  /** The longest call of the writer. */
  readonly longestMs: number
  /**
   * The most processor time that the JournalNode's main thread used during one call. That is the
   * longest stretch without a turn of Baton's event loop, however busy the machine is.
   */
  readonly longestCpuMs: number
}

/** Writes one edit after the other to an open segment. */
export class TimedWriter {
  readonly #journal: QuorumJournal
  readonly #pid: number
  nextTxid: number

  constructor(journal: QuorumJournal, nextTxid: number, pid: number) {
    this.#journal = journal
    this.nextTxid = nextTxid
    this.#pid = pid
  }

  /** Writes for as long as `work` runs. */
  async during(work: () => Promise<unknown>): Promise<Waits> {
    const begunMs = performance.now()
    let tookMs: number | undefined
    let [longestMs, longestCpuMs] = [0, 0]
    const write = async (): Promise<void> => {
      for (let cpuMs = this.#cpuMs; tookMs === undefined; await sleep(2)) {
        const [sentMs, before] = [performance.now(), cpuMs]
        await this.#journal.journal(this.nextTxid, 1, editOps(this.nextTxid++, 1))
        cpuMs = this.#cpuMs
        longestMs = Math.max(longestMs, performance.now() - sentMs)
        longestCpuMs = Math.max(longestCpuMs, cpuMs - before)
      }
    }
    await Promise.all([write(), work().finally(() => (tookMs = performance.now() - begunMs))])
    return { tookMs: tookMs ?? 0, longestMs, longestCpuMs }
  }

  get #cpuMs(): number {
    const [nanos] = readFileSync(`/proc/${this.#pid}/schedstat`, 'utf8').split(' ')
    return Number(nanos) / 1e6
  }
}
