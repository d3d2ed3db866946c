import { IpcClient, QJournalProtocol } from '@baton/hadoop'
import type { GetJournaledEditsRequest, LogIn, RequestInfo } from '@baton/hadoop'
import type { Address } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { LAYOUT_VERSION, NAMESPACE, ops } from './journal-edits.ts'
import { median } from './statistics.ts'

const CALL = { rpcTimeoutMs: 30_000 }
const BATCH_BYTES = 200
const LARGE_BATCH = { txnCount: 5_000, opBytes: 100 }

/** The throughput and latency of writers that have one call in flight each. */
export interface RawLoad {
  readonly perSecond: number
  readonly medianMs: number
  /** How many processor cores the writers themselves used. */
  readonly generatorCores: number
}

/** Writers that call one JournalNode. Each has its own journal and one call in flight. */
export interface RawWriters {
  /** Writes batches of 200 bytes for this time. Every run continues the same segments. */
  run(forMs: number): Promise<RawLoad>
  close(): void
}

/** Formats `count` journals and starts a segment in each. `logIn` is for Kerberos. */
export async function openWriters(
  address: Address,
  count: number,
  logIn?: LogIn,
): Promise<RawWriters> {
  const client = new IpcClient(createNodeRuntime(), { user: 'hdfs', ...(logIn && { logIn }) })
  const ids = Array.from({ length: count }, (_, at) => `j${at}-${performance.now()}`)
  const writers = ids.map(id => new RawWriter(client, address, id))
  try {
    await Promise.all(writers.map(writer => writer.begin()))
  } catch (error) {
    client.close()
    throw error
  }
  return { run: forMs => measure(writers, forMs), close: () => client.close() }
}

/** A writer and reader of batches of 500 KB, which is about the most that a NameNode sends. */
export interface LargeBatches {
  write(): Promise<void>
  /** Writes a batch of 5 KB. */
  writeSmall(): Promise<void>
  /** Reads the newest batch from the JournalNode's cache, as a standby does. */
  tail(): Promise<void>
  close(): void
}

/** Formats a journal and writes its first large batch. `logIn` is for Kerberos. */
export async function openLargeBatches(address: Address, logIn?: LogIn): Promise<LargeBatches> {
  const client = new IpcClient(createNodeRuntime(), { user: 'hdfs', ...(logIn && { logIn }) })
  const writer = new RawWriter(client, address, 'large')
  const { txnCount, opBytes } = LARGE_BATCH
  const write = async (): Promise<void> => void (await writer.send(txnCount, opBytes))
  try {
    await writer.begin()
    await write()
  } catch (error) {
    client.close()
    throw error
  }
  const writeSmall = async (): Promise<void> => void (await writer.send(txnCount / 100, opBytes))
  return { write, writeSmall, tail: () => writer.tail(txnCount), close: () => client.close() }
}

async function measure(writers: readonly RawWriter[], forMs: number): Promise<RawLoad> {
  const tookMs: number[] = []
  const cpuBefore = process.cpuUsage()
  const endMs = performance.now() + forMs
  await Promise.all(writers.map(writer => writer.write(endMs, tookMs)))
  const { user, system } = process.cpuUsage(cpuBefore)
  return {
    perSecond: (1_000 * tookMs.length) / forMs,
    medianMs: median(tookMs),
    generatorCores: (user + system) / 1_000 / forMs,
  }
}

/** The writer of one journal, which can also read its newest edits. */
export class RawWriter {
  readonly #client: IpcClient
  readonly #address: Address
  readonly #id: string
  #serial = 0
  #nextTxid = 1

  constructor(client: IpcClient, address: Address, id: string) {
    this.#client = client
    this.#address = address
    this.#id = id
  }

  async begin(): Promise<void> {
    const call = this.#client.call.bind(this.#client)
    const jid = { identifier: this.#id }
    const epoch = { jid, nsInfo: NAMESPACE, epoch: 1 }
    await call(this.#address, QJournalProtocol.format, { jid, nsInfo: NAMESPACE }, CALL)
    await call(this.#address, QJournalProtocol.newEpoch, epoch, CALL)
    const start = { reqInfo: this.#info(), txid: 1, layoutVersion: LAYOUT_VERSION }
    await call(this.#address, QJournalProtocol.startLogSegment, start, CALL)
  }

  async write(endMs: number, tookMs: number[]): Promise<void> {
    while (performance.now() < endMs) tookMs.push(await this.send(1, BATCH_BYTES))
  }

  /** Writes one batch, and returns the duration of the call in milliseconds. */
  async send(numTxns: number, opBytes: number): Promise<number> {
    const firstTxnId = this.#nextTxid
    this.#nextTxid += numTxns
    const records = ops(firstTxnId, numTxns, opBytes)
    const request = { reqInfo: this.#info(), firstTxnId, numTxns, segmentTxnId: 1, records }
    const begunMs = performance.now()
    await this.#client.call(this.#address, QJournalProtocol.journal, request, CALL)
    return performance.now() - begunMs
  }

  /** Returns the request for the newest edits. */
  tailRequest(maxTxns: number): GetJournaledEditsRequest {
    return { jid: { identifier: this.#id }, sinceTxId: this.#nextTxid - maxTxns, maxTxns }
  }

  async tail(maxTxns: number): Promise<void> {
    const { txnCount } = await this.#client.call(
      this.#address,
      QJournalProtocol.getJournaledEdits,
      this.tailRequest(maxTxns),
      CALL,
    )
    if (txnCount !== maxTxns)
      throw new Error(`the JournalNode has sent ${txnCount} of ${maxTxns} txns`)
  }

  #info(): RequestInfo {
    const ipcSerialNumber = this.#serial++
    return { journalId: { identifier: this.#id }, epoch: 1, ipcSerialNumber }
  }
}
