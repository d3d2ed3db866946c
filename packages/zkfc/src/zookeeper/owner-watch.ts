import { ZooKeeperError } from '@baton/client'
import type { ZooKeeper } from '@baton/client'
import type { Cancel, Runtime } from '@baton/runtime'
import { distinct, includes, isSameAddress } from '../core/session/active-breadcrumb.ts'
import type { OwnerRead } from '../core/inputs-and-effects.ts'
import { encodeJson } from '../storage/stored-json.ts'
import { CRUMB_NAME, findOwner } from './election-znodes.ts'
import type { FoundOwner, OwnerQuery } from './election-znodes.ts'

const AGAIN_MS = 1000

type Io = Pick<Runtime, 'clock' | 'network' | 'logger'>

/**
 * Finds the election's owner whenever the breadcrumb changes, so that a failover need not wait for
 * that, and keeps the record of our cluster up to date. The first of our NameNodes is the local one.
 */
export class OwnerWatch {
  /** Resolves when the latest query has ended. */
  whenRead: Promise<void> = Promise.resolve()
  readonly #io: Io
  readonly #query: OwnerQuery
  readonly #onRead: (input: OwnerRead) => void
  #found: FoundOwner | undefined
  #client: ZooKeeper | undefined
  #turn = 0
  #cancel: Cancel = () => {}

  constructor(io: Io, query: OwnerQuery, onRead: (input: OwnerRead) => void) {
    this.#io = io
    this.#query = query
    this.#onRead = onRead
  }

  /** True if it is known that no other cluster uses the znodes. */
  get isOurs(): boolean {
    return this.#found !== undefined && this.#found.foreign === undefined
  }

  /** Called with the client on each new connection, and without one when its session is closed. */
  follow(client: ZooKeeper | undefined): void {
    this.#client = client
    this.#read()
  }

  readonly #read = (): void => {
    const client = this.#client
    const turn = (this.#turn += 1)
    this.#cancel()
    this.whenRead = Promise.resolve()
    if (client?.state !== 'connected') return
    const path = `${this.#query.parentPath}/${CRUMB_NAME}`
    client.submit({ kind: 'exists', path, watch: this.#read }, () => {})
    const query = { ...this.#query, previous: this.#found }
    this.whenRead = findOwner(this.#io, client, query).then(
      found => (turn === this.#turn ? this.#onFound(client, found) : this.whenRead),
      (error: unknown) => {
        // The election's own requests meet the same error, and report it.
        if (!(error instanceof ZooKeeperError)) throw error
        if (turn === this.#turn) this.#readLater()
      },
    )
  }

  #readLater(): void {
    this.#cancel = this.#io.clock.after(AGAIN_MS, this.#read)
  }

  #onFound(client: ZooKeeper, found: FoundOwner): void {
    const isParentChanged = (this.#found ?? found).formattedAt !== found.formattedAt
    this.#found = found
    if (found.foreign === undefined) this.#record(client, found)
    else this.#readLater()
    const { members, foreign, named } = found
    const breadcrumbZxid = named.length > 0 ? found.zxid : undefined
    this.#onRead({
      kind: 'ownerRead',
      owner: { members, foreign },
      breadcrumbZxid,
      isParentChanged,
    })
  }

  /**
   * The controller of the active NameNode writes the record. A standby's controller only supplies a
   * missing one, because the other controller may be Hadoop's.
   */
  #record(client: ZooKeeper, { named, record }: FoundOwner): void {
    const { ours, parentPath: path } = this.#query
    const [[active], [local]] = [named, ours.nameNodes]
    if (active === undefined || local === undefined) return
    const nameNodes = distinct([...ours.nameNodes, ...named])
    if (record !== undefined) {
      const isCurrent =
        record.sharedEdits === ours.sharedEdits &&
        record.nameNodes.length === nameNodes.length &&
        nameNodes.every(node => includes(record.nameNodes, node))
      if (isCurrent || !isSameAddress(active, local)) return
    }
    const data = encodeJson({ ...ours, nameNodes })
    client.submit({ kind: 'setData', path, data, version: -1 }, error => {
      if (error?.codeName !== 'noAuth') return
      const text = `the ACL of ${path} does not let this controller write it, so a NameNode that changes its address will not be recognized`
      this.#io.logger.warn({ path }, text)
    })
  }
}
