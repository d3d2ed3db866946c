/**
 * Maintains the digest of a tree lazily, because it is rarely read. A changed znode is only
 * subtracted from the sum, and is added again when the sum is read. One CRC then covers all changes
 * in between, and loading a tree computes no CRC at all.
 *
 * Adding a whole tree at once would pause the server, so writing a snapshot adds each znode as it
 * passes (`settle`). While the sum is being followed, the changed znodes are kept in a bounded
 * list.
 */
import { DigestSum } from './digest.ts'
import type { ZnodeTable } from './znode-table.ts'
import type { Znode } from './znode.ts'

const LISTED_COUNT_MAX = 1024
/**
 * The maximum total size of the changed znodes whose new CRC has not been computed yet. It is
 * limited because the server is blocked while it computes those CRCs.
 */
const LISTED_BYTES_MAX = 2 * 1024 * 1024

export class TreeDigest {
  readonly #sum = new DigestSum()
  readonly #nodes: ZnodeTable
  /** The number of znodes whose CRC is missing from the sum, including those in `#listed`. */
  #missingCount = 0
  #isFollowed = false
  /** The ids of the znodes that have changed since `follow(true)`, and still need a new CRC. */
  readonly #listed: number[] = []
  #listedBytes = 0

  constructor(nodes: ZnodeTable) {
    this.#nodes = nodes
  }

  /** The digest of the current tree. Later changes modify the returned object. */
  get sum(): DigestSum {
    this.#settleListed()
    if (this.#missingCount > 0) for (const node of this.#nodes) this.settle(node)
    // Keep the digest up to date from now on, because the caller will probably read it again.
    this.#isFollowed = true
    return this.#sum
  }

  /** Turns eager updating of the digest on or off. Turn it on if `sum` will be read soon. */
  follow(isFollowed: boolean): void {
    this.#isFollowed = isFollowed
    if (!isFollowed) this.#forgetListed()
  }

  /** Takes a changed znode's old CRC out of the sum. `settle` adds the new CRC later. */
  onChanged(node: Znode): void {
    if (node.digest === undefined) return
    this.#sum.subtract(node.digest)
    node.digest = undefined
    this.#missingCount++
    if (!this.#isFollowed) return
    this.#listed.push(node.id)
    this.#listedBytes += node.dataLength
    const isMuch = this.#listedBytes >= LISTED_BYTES_MAX
    if (isMuch || this.#listed.length >= LISTED_COUNT_MAX) this.#settleListed()
  }

  onRemoved(node: Znode): void {
    if (node.digest === undefined) this.#missingCount--
    else this.#sum.subtract(node.digest)
    node.digest = 0
  }

  /** Computes the znode's CRC and adds it to the sum, unless the sum already includes it. */
  settle(node: Znode): void {
    if (node.digest !== undefined) return
    node.digest = node.computeDigest()
    this.#sum.add(node.digest)
    this.#missingCount--
  }

  #settleListed(): void {
    for (const id of this.#listed) {
      // The changed znode may have been deleted, and a new znode may have its id. That is harmless,
      // because `settle` adds a znode's CRC only if it is missing from the sum.
      const node = this.#nodes.at(id)
      if (node !== undefined) this.settle(node)
    }
    this.#forgetListed()
  }

  #forgetListed(): void {
    this.#listed.length = 0
    this.#listedBytes = 0
  }
}
