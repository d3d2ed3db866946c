/**
 * The ordering stage of a follower or observer (ZooKeeper 3.9 `FollowerRequestProcessor`,
 * `ObserverRequestProcessor`): it forwards to its leader. Writes come back as committed txns, which
 * the serving side matches with its queues; syncs and revalidations as answers in the order of the
 * questions. One object serves one connection to a leader: what it has under way dies with it.
 */
import { encode, OpCode } from '@baton/jute'
import type { Id } from '@baton/jute'
import { operationOf } from './operations.ts'
import { bodyOf, NO_PAYLOAD, type Request } from './request.ts'
import type { Deliveries, KeptClaims, ServingRole } from './serving-role.ts'

/** The fields of a REQUEST packet. */
export interface ForwardedRequest {
  readonly sessionId: bigint
  readonly cxid: number
  readonly type: number
  /** A view of the client's frame. */
  readonly body: Uint8Array
  readonly ids: readonly Id[]
}

export interface LearnerProposerOptions {
  readonly name: 'follower' | 'observer'
  readonly deliveries: Deliveries
  /** The end of this server's log: what is asked from here on comes after it. */
  readonly lastLoggedZxid: () => number
  readonly sendRequest: (request: ForwardedRequest) => void
  readonly sendRevalidate: (sessionId: bigint, timeoutMs: number, keeps: boolean) => void
  /** See `ServingRole.claims`. */
  readonly claims?: KeptClaims | undefined
}

export class LearnerProposer implements ServingRole {
  readonly name: 'follower' | 'observer'
  readonly claims: KeptClaims | undefined
  readonly #options: LearnerProposerOptions
  readonly #syncs: Request[] = []

  constructor(options: LearnerProposerOptions) {
    this.name = options.name
    this.claims = options.claims
    this.#options = options
  }

  submit(request: Request): void {
    const { sessionId, xid, type, ids } = request
    if (type === OpCode.sync) this.#syncs.push(request)
    request.afterZxid = this.#options.lastLoggedZxid()
    this.#options.sendRequest({ sessionId, cxid: xid, type, body: forwarded(request), ids })
  }

  revalidate(sessionId: bigint, timeoutMs: number, keeps = false): void {
    this.#options.sendRevalidate(sessionId, timeoutMs, keeps)
  }

  /** SYNC came: the oldest sync is answered. False where none is due; the leader errs then. */
  onSync(): boolean {
    const request = this.#syncs.shift()
    return request !== undefined && this.#options.deliveries.deliverSync(request)
  }

  /** The leader's answer to a revalidation. */
  onRevalidated(sessionId: bigint, valid: boolean, keeps: boolean): void {
    this.#options.deliveries.onRevalidated(sessionId, valid, keeps)
  }
}

/** A client's own bytes; of what this server asks in its name, the record. */
function forwarded({ type, payload, record }: Request): Uint8Array {
  if (payload !== NO_PAYLOAD) return bodyOf(payload)
  const body = operationOf(type)?.body
  return body === undefined ? NO_PAYLOAD : encode(body, record)
}
