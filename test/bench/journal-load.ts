import { IpcClient, QJournalProtocol } from '@baton/hadoop'
import type { LogIn, RequestInfo } from '@baton/hadoop'
import type { Address } from '@baton/runtime'
import { createNodeRuntime } from '@baton/runtime/node'
import { LAYOUT_VERSION, NAMESPACE, ops } from './journal-edits.ts'
import { median } from './statistics.ts'

const CALL = { rpcTimeoutMs: 30_000 }

/** The throughput and latency of writers that have one call in flight each. */
export interface RawLoad {
  readonly perSecond: number
  readonly medianMs: number
}

/**
 * Runs several writers against one JournalNode, and measures their throughput and latency. Each
 * writer has its own journal and one call in flight.
 */
export async function runRawLoad(
  address: Address,
  shape: {
    readonly journals: number
    readonly bytes: number
    readonly forMs: number
    /** The Kerberos login. By default the writers do not use Kerberos. */
    readonly logIn?: LogIn | undefined
  },
): Promise<RawLoad> {
  const client = new IpcClient(createNodeRuntime(), {
    user: 'hdfs',
    ...(shape.logIn && { logIn: shape.logIn }),
  })
  try {
    const ids = Array.from({ length: shape.journals }, (_, at) => `j${at}-${performance.now()}`)
    const writers = ids.map(id => new RawWriter(client, address, id))
    await Promise.all(writers.map(writer => writer.begin()))
    const tookMs: number[] = []
    const endMs = performance.now() + shape.forMs
    await Promise.all(writers.map(writer => writer.write(shape.bytes, endMs, tookMs)))
    return { perSecond: (1_000 * tookMs.length) / shape.forMs, medianMs: median(tookMs) }
  } finally {
    client.close()
  }
}

class RawWriter {
  readonly #client: IpcClient
  readonly #address: Address
  readonly #id: string
  #serial = 0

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

  async write(bytes: number, endMs: number, tookMs: number[]): Promise<void> {
    for (let txid = 1; performance.now() < endMs; txid += 1) {
      const request = {
        reqInfo: this.#info(),
        firstTxnId: txid,
        numTxns: 1,
        segmentTxnId: 1,
        records: ops(txid, 1, bytes),
      }
      const begunMs = performance.now()
      await this.#client.call(this.#address, QJournalProtocol.journal, request, CALL)
      tookMs.push(performance.now() - begunMs)
    }
  }

  #info(): RequestInfo {
    const ipcSerialNumber = this.#serial++
    return { journalId: { identifier: this.#id }, epoch: 1, ipcSerialNumber }
  }
}
