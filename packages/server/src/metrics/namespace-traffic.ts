/**
 * Measures the bytes read and written per namespace, which is the first component of a path
 * (ZooKeeper 3.9 `DataTree.updateReadStat`, `updateWriteStat`). To keep reads fast, the namespace
 * of the previous read is cached.
 */
import { OpCode } from '@baton/jute'
import type { Txn } from '../core/tree/txn.ts'
import type { ServerMetrics } from './metrics.ts'
import { namespaceOfPath } from './quota-figures.ts'
import type { Distribution } from './statistics.ts'

const SLASH = 0x2f
/** The offset of the path in a request, after the xid, the type and the length of the path. */
const PATH_AT = 12
const LENGTH_BYTES = 4
const STAT_BYTES = 68

/**
 * The fixed overhead in the body of a read's reply, by opcode: the number of bytes that are neither
 * znode data nor child names.
 */
const AROUND_BYTES: Readonly<Record<number, number>> = {
  [OpCode.exists]: STAT_BYTES,
  [OpCode.getData]: LENGTH_BYTES + STAT_BYTES,
  [OpCode.getChildren]: LENGTH_BYTES,
  [OpCode.getChildren2]: LENGTH_BYTES + STAT_BYTES,
}

/** Reads the length of the path without allocating a view, because this runs for every read. */
function readPathLength(payload: Uint8Array): number {
  let length = 0
  for (let at = PATH_AT - LENGTH_BYTES; at < PATH_AT; at++)
    length = (length << 8) | (payload[at] ?? 0)
  return length
}

export class NamespaceTraffic {
  readonly #metrics: Pick<ServerMetrics, 'readsByNamespace' | 'writesByNamespace'>
  #name = Buffer.alloc(0)
  #reads: Distribution | undefined

  constructor(metrics: Pick<ServerMetrics, 'readsByNamespace' | 'writesByNamespace'>) {
    this.#metrics = metrics
  }

  /** Counts a successful read. `payload` is the request, and `bodyBytes` the size of its result. */
  onRead(type: number, payload: Uint8Array, bodyBytes: number): void {
    const around = AROUND_BYTES[type]
    if (around === undefined) return
    const pathBytes = readPathLength(payload)
    // Do not count a read of "/". A namespace is a path's first component, and the root has none.
    if (pathBytes < 2) return
    this.#findReadDistribution(payload, pathBytes)?.add(pathBytes + Math.max(0, bodyBytes - around))
  }

  #findReadDistribution(payload: Uint8Array, pathBytes: number): Distribution | undefined {
    const start = PATH_AT + 1
    const pathEnd = Math.min(payload.length, PATH_AT + pathBytes)
    const name = this.#name
    let end = start
    let isSame = true
    while (end < pathEnd && payload[end] !== SLASH) {
      isSame &&= payload[end] === name[end - start]
      end++
    }
    if (isSame && end - start === name.length) return this.#reads
    this.#name = Buffer.from(payload.subarray(start, end))
    this.#reads = this.#metrics.readsByNamespace.of(this.#name.toString())
    return this.#reads
  }

  onTxn(txn: Txn): void {
    if (txn.type === OpCode.multi) {
      for (const part of txn.body) this.onTxn(part)
      return
    }
    // These operations write no data.
    if (txn.type === OpCode.setACL || txn.type === OpCode.check) return
    if (txn.body === undefined || !('path' in txn.body)) return
    const { path } = txn.body
    if (path === '/') return
    const dataBytes = 'data' in txn.body ? (txn.body.data?.length ?? 0) : 0
    this.#metrics.writesByNamespace.of(namespaceOfPath(path))?.add(path.length + dataBytes)
  }
}
