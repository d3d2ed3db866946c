/**
 * Counts the memory that unread output takes. A value or a list to which many replies refer
 * (`ReplyWriter`) counts once, for as long as one of those replies is unread.
 */
import type { ReplyWriter } from '../../core/requests/reply-writer.ts'

interface Sender {
  /** The number of bytes that were ever passed to the socket. */
  readonly sentBytes: number
  /** The last of those bytes, which the operating system has not taken yet. */
  readonly queuedBytes: number
}

interface Reference {
  readonly bytes: Uint8Array
  /** The sender's `sentBytes` at the end of these bytes. */
  readonly end: number
}

interface Account {
  /** The queued bytes that belong to this sender alone. */
  ownBytes: number
  references: Reference[]
}

export class UnreadMemory<Cnxn extends Sender> {
  /** The connections that had unread output when they were last measured. */
  readonly #accounts = new Map<Cnxn, Account>()
  readonly #referenceCounts = new Map<ArrayBufferLike, number>()
  #bytes = 0

  /** The total, which is too high if clients have read some output since it was measured. */
  get bytes(): number {
    return this.#bytes
  }

  get cnxns(): Iterable<Cnxn> {
    return this.#accounts.keys()
  }

  /** Returns a connection's part of the total. Shared bytes are divided among their references. */
  bytesOf(cnxn: Cnxn): number {
    const { ownBytes = 0, references = [] } = this.#accounts.get(cnxn) ?? {}
    const partOf = ({ buffer }: Uint8Array): number =>
      buffer.byteLength / (this.#referenceCounts.get(buffer) ?? 1)
    return references.reduce((sum, { bytes }) => sum + partOf(bytes), ownBytes)
  }

  /** Measures a connection that has just sent. `output` is undefined if the socket has copied it. */
  onSent(cnxn: Cnxn, output: ReplyWriter | undefined): void {
    if (cnxn.queuedBytes === 0) return this.forget(cnxn)
    const account = this.#accounts.get(cnxn) ?? this.#open(cnxn)
    const start = cnxn.sentBytes - (output?.length ?? 0)
    for (const { bytes, end } of output?.constants ?? []) {
      account.references.push({ bytes, end: start + end })
      this.#count(bytes, 1)
    }
    this.#measure(cnxn, account, cnxn.queuedBytes)
  }

  measureAll(): void {
    for (const [cnxn, account] of this.#accounts) this.#measure(cnxn, account, cnxn.queuedBytes)
  }

  forget(cnxn: Cnxn): void {
    const account = this.#accounts.get(cnxn)
    if (account !== undefined) this.#measure(cnxn, account, 0)
  }

  #open(cnxn: Cnxn): Account {
    const account = { ownBytes: 0, references: [] }
    this.#accounts.set(cnxn, account)
    return account
  }

  #measure(cnxn: Cnxn, account: Account, queuedBytes: number): void {
    const takenBytes = cnxn.sentBytes - queuedBytes
    let ownBytes = queuedBytes
    let takenCount = 0
    for (const { bytes, end } of account.references) {
      if (end > takenBytes) {
        ownBytes -= Math.min(bytes.length, end - takenBytes)
      } else {
        this.#count(bytes, -1)
        takenCount++
      }
    }
    if (takenCount > 0) account.references = account.references.slice(takenCount)
    this.#bytes += ownBytes - account.ownBytes
    account.ownBytes = ownBytes
    if (queuedBytes === 0) this.#accounts.delete(cnxn)
  }

  #count({ buffer }: Uint8Array, change: 1 | -1): void {
    const before = this.#referenceCounts.get(buffer) ?? 0
    const count = before + change
    if (before === 0 || count === 0) this.#bytes += change * buffer.byteLength
    if (count === 0) this.#referenceCounts.delete(buffer)
    else this.#referenceCounts.set(buffer, count)
  }
}
