import { CreateMode } from '@baton/client'
import type { ACL, ZooKeeper } from '@baton/client'
import { decodeJson, encodeJson } from '../stored-json.ts'
import { decodeBreadcrumb } from '../core/active-breadcrumb.ts'
import { CRUMB_NAME } from './zk-session-io.ts'

/*
 * Where the promise of `core/lease-keeper.ts` stands: a znode of its own for each NameNode, since a
 * Java controller compares the breadcrumb's bytes. It is bound to the breadcrumb by the zxid that
 * wrote that last: whoever becomes active, or is made so, has it written anew, and the promise is void.
 */
const ZNODE_PREFIX = 'BatonLease-'

export interface LeasePromise {
  readonly leaseMs: number
  /** The JournalNodes that were asked, as text. */
  readonly quorum: string
}

export interface LeaseZnodeOptions {
  readonly parentPath: string
  readonly acl: readonly ACL[]
  /** Of the election's present session; undefined: there is none. */
  readonly client: () => ZooKeeper | undefined
}

export type PromiseOutcome = 'ok' | 'lockLost' | 'refused' | 'unknown'
type Told = (outcome: PromiseOutcome, text: string) => void

export class LeaseZnode {
  readonly #options: LeaseZnodeOptions
  /** A write that is under way must not bring it back. */
  #isWithdrawn = false

  constructor(options: LeaseZnodeOptions) {
    this.#options = options
  }

  /**
   * Answers in the order of the session, so that a watch event on the lock comes before the answer to
   * a later write. `lockLost`: the session with this id is over.
   */
  write(namenodeId: string, sessionId: bigint, promise: LeasePromise, told: Told): void {
    const client = this.#options.client()
    if (client?.session?.id !== sessionId) return told('lockLost', 'its session is over')
    const crumb = `${this.#options.parentPath}/${CRUMB_NAME}`
    client.submit({ kind: 'getData', path: crumb }, (error, found) => {
      if (this.#isWithdrawn) return told(...WITHDRAWN)
      if (error !== undefined) return told(...outcomeOf(error.codeName, crumb))
      const named = decodeBreadcrumb(found?.data ?? new Uint8Array(0))
      if (typeof named === 'string' || named.namenodeId !== namenodeId) {
        return told('refused', 'the breadcrumb does not name its NameNode')
      }
      const data = encodeJson({ ...promise, crumb: String(found?.stat.mzxid) } satisfies Stored)
      this.#put(client, this.#path(namenodeId), data, told)
    })
  }

  #put(client: ZooKeeper, path: string, data: Uint8Array, told: Told): void {
    const { acl } = this.#options
    client.submit({ kind: 'setData', path, data, version: -1 }, error => {
      if (error === undefined) return told('ok', '')
      if (this.#isWithdrawn) return told(...WITHDRAWN)
      if (error.codeName !== 'noNode') return told(...outcomeOf(error.codeName, path))
      const mode = CreateMode.persistent
      client.submit({ kind: 'create', path, data, acl, mode }, failed => {
        if (failed === undefined) return told('ok', '')
        told(...outcomeOf(failed.codeName, path))
      })
    })
  }

  /** Before a planned stop: nobody relies on it any more once this resolves true. */
  remove(namenodeId: string): Promise<boolean> {
    this.#isWithdrawn = true
    const client = this.#options.client()
    return new Promise(resolve => {
      if (client === undefined) return resolve(false)
      const path = this.#path(namenodeId)
      client.submit({ kind: 'delete', path, version: -1 }, error =>
        resolve(error === undefined || error.codeName === 'noNode'),
      )
    })
  }

  /** What holds of the one that the breadcrumb names; a text: why nothing does. */
  read(namenodeId: string): Promise<LeasePromise | string> {
    const client = this.#options.client()
    const none = `the controller of ${namenodeId} gave no promise`
    return new Promise(resolve => {
      if (client === undefined) return resolve('there is no session with the coordination service')
      const crumb = `${this.#options.parentPath}/${CRUMB_NAME}`
      let crumbZxid = ''
      client.submit({ kind: 'exists', path: crumb, watch: undefined }, (_error, stat) => {
        crumbZxid = String(stat?.mzxid)
      })
      client.submit({ kind: 'getData', path: this.#path(namenodeId) }, (error, found) => {
        if (error !== undefined && error.codeName !== 'noNode') {
          return resolve(`its promise cannot be read (${error.codeName})`)
        }
        const promise = decode(found?.data ?? undefined)
        if (promise === undefined) return resolve(none)
        if (promise.crumb !== crumbZxid) return resolve(`${none} since it became active`)
        resolve(promise)
      })
    })
  }

  #path(namenodeId: string): string {
    return `${this.#options.parentPath}/${ZNODE_PREFIX}${namenodeId}`
  }
}

const WITHDRAWN: [PromiseOutcome, string] = ['unknown', 'the promise was withdrawn']

/** The request may have been carried out; `nodeExists`: an earlier one of ours was, late. */
const UNKNOWN: ReadonlySet<string> = new Set([
  'nodeExists',
  ...['connectionLoss', 'operationTimeout', 'requestTimeout', 'throttledOp', 'sessionMoved'],
])

function outcomeOf(codeName: string, path: string): [PromiseOutcome, string] {
  if (codeName === 'sessionExpired') return ['lockLost', codeName]
  if (UNKNOWN.has(codeName)) return ['unknown', codeName]
  return ['refused', `${path} cannot be used (${codeName})`]
}

interface Stored extends LeasePromise {
  /** The breadcrumb's `mzxid`. */
  readonly crumb: string
}

/** undefined: none of ours. */
function decode(data: Uint8Array | undefined): Stored | undefined {
  const { leaseMs, quorum, crumb } = decodeJson<Stored>(data) ?? {}
  if (typeof leaseMs !== 'number' || !(leaseMs > 0)) return undefined
  if (typeof quorum !== 'string' || typeof crumb !== 'string') return undefined
  return { leaseMs, quorum, crumb }
}
