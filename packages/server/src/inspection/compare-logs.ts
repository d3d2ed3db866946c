/** Compares the txn logs of two servers. */
import { decodeTxn } from '../core/tree/txn.ts'
import { formatZxid } from '../core/tree/zxid.ts'
import type { Txns } from './logged-txns.ts'

interface Difference {
  readonly zxid: string
  readonly what: string
}

/** Iterates over txns in a form that can be compared between servers. */
export class LogCursor {
  readonly #txns: AsyncGenerator<Txns>
  next: Txns | undefined

  constructor(txns: AsyncGenerator<Txns>) {
    this.#txns = txns
  }

  async step(): Promise<void> {
    const { value } = await this.#txns.next()
    if (value === undefined) this.next = undefined
    // Remove the digest before comparing txns. Whether a server stores a digest with each txn
    // depends on its settings, so two servers could otherwise differ on the same txn.
    else this.next = { zxid: value.zxid, bytes: withoutDigest(value.bytes) }
  }

  /** Closes the txn log file that is still open if the caller stopped before the last txn. */
  async close(): Promise<void> {
    await this.#txns.return(undefined)
  }
}

const DIGEST_BYTES = 12

function withoutDigest(bytes: Buffer): Buffer {
  return decodeTxn(bytes).digest === undefined ? bytes : bytes.subarray(0, -DIGEST_BYTES)
}

export async function compareLogs(
  [one, other]: readonly [LogCursor, LogCursor],
  names: readonly string[],
): Promise<{ readonly common: number; readonly differences: readonly Difference[] }> {
  const differences: Difference[] = []
  let common = 0
  await one.step()
  await other.step()
  let hasBegun = false
  while (one.next !== undefined && other.next !== undefined) {
    const [a, b] = [one.next, other.next]
    const zxid = formatZxid(Math.min(a.zxid, b.zxid))
    if (a.zxid === b.zxid) {
      hasBegun = true
      if (a.bytes.equals(b.bytes)) common++
      else differences.push({ zxid, what: 'not the same txn' })
    } else if (hasBegun) {
      differences.push({ zxid, what: `not in ${a.zxid < b.zxid ? names[1] : names[0]}` })
    }
    if (a.zxid <= b.zxid) await one.step()
    if (b.zxid <= a.zxid) await other.step()
  }
  return { common, differences }
}
