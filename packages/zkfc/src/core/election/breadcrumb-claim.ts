import type { ZkResult } from '../inputs-and-effects.ts'
import type { OfferedLease } from '../lease/offered-lease.ts'
import type { FailoverSettings } from '../settings.ts'
import { judgeBreadcrumb } from './active-breadcrumb.ts'
import type { BreadcrumbVerdict } from './active-breadcrumb.ts'
import type { Failure } from './retry-backoff.ts'
import { codeOf, dataIn, isAbsent } from './zk-results.ts'
import { NO_BREADCRUMB } from './zk-session.ts'
import type { ZkSession } from './zk-session.ts'

/** Why a controller whose lease has run out writes no breadcrumb. */
export const MAY_BE_REPLACED =
  'the lease of its NameNode has run out, and the breadcrumb does not show that it was the last ' +
  'active one, so it may lack edits. If it stays frozen, restart that NameNode'

type ReadVerdict =
  | Exclude<BreadcrumbVerdict, { readonly kind: 'refuse' }>
  | { readonly kind: 'none' }
  | { readonly kind: 'refuse'; readonly reason: Failure }

export type WriteVerdict =
  | { readonly kind: 'written' }
  /** ZooKeeper did not apply a write whose reply was lost, so the write can be repeated. */
  | { readonly kind: 'notApplied' }
  | { readonly kind: 'failed'; readonly reason: string }

/**
 * Reads the breadcrumb for an activation, and later replaces it with our own. The write succeeds
 * only at the version that was read, so it cannot erase a NameNode that the activation has not seen
 * and fenced.
 */
export class BreadcrumbClaim {
  #version = NO_BREADCRUMB
  #isWritten = false
  readonly #settings: FailoverSettings
  readonly #session: ZkSession
  readonly #leaseZnode: OfferedLease

  constructor(settings: FailoverSettings, session: ZkSession, leaseZnode: OfferedLease) {
    this.#leaseZnode = leaseZnode
    this.#settings = settings
    this.#session = session
  }

  /** True if ZooKeeper has confirmed that this activation wrote our breadcrumb. */
  get isWritten(): boolean {
    return this.#isWritten
  }

  /** Forgets what an activation has read and written, because that activation is over. */
  forget(): void {
    this.#version = NO_BREADCRUMB
    this.#isWritten = false
  }

  read(): void {
    this.#session.ask({ op: 'getData', path: 'crumb' })
  }

  /** Says which NameNodes must be fenced before the breadcrumb may be overwritten. */
  onRead(result: ZkResult): ReadVerdict {
    if (isAbsent(result)) return { kind: 'none' }
    if (!result.ok) {
      return {
        kind: 'refuse',
        reason: { text: `could not read the breadcrumb: ${codeOf(result)}` },
      }
    }
    const { local, others, parentPath } = this.#settings
    const verdict = judgeBreadcrumb(dataIn(result), this.#session.ownData, local, others)
    this.#version = result.version ?? NO_BREADCRUMB
    if (verdict.kind !== 'refuse') return verdict
    const text =
      `refusing to become active, and not fencing any NameNode: ${parentPath}/ActiveBreadCrumb ` +
      `cannot be used: ${verdict.reason}. If you are sure that the NameNode it names is stopped, ` +
      'delete that znode or run zkfc -formatZK'
    return { kind: 'refuse', reason: { text, failure: 'unusableBreadcrumb' } }
  }

  write(): void {
    this.#leaseZnode.writeBreadcrumb(this.#session.ownData, this.#version)
  }

  onWrite(result: ZkResult): WriteVerdict {
    return result.ok ? this.#written() : failed(`could not write the breadcrumb: ${codeOf(result)}`)
  }

  /** Decides from a read whether ZooKeeper applied a write whose reply was lost. */
  onReadBack(result: ZkResult): WriteVerdict {
    if (isAbsent(result)) {
      if (this.#version === NO_BREADCRUMB) return { kind: 'notApplied' }
      return failed('another client deleted the breadcrumb while this controller was writing it')
    }
    if (!result.ok) return failed(`could not read back the breadcrumb: ${codeOf(result)}`)
    if (this.#session.hasOwnData(result)) return this.#written()
    if (result.version === this.#version) return { kind: 'notApplied' }
    return failed('another client changed the breadcrumb while this controller was writing it')
  }

  #written(): WriteVerdict {
    this.#isWritten = true
    return { kind: 'written' }
  }
}

function failed(reason: string): WriteVerdict {
  return { kind: 'failed', reason }
}
