/**
 * The role of a follower or observer, which forwards writes to its leader (ZooKeeper 3.9
 * `FollowerRequestProcessor`, `ObserverRequestProcessor`). Writes come back as committed txns,
 * which `CommitProcessor` matches with its queues. The leader answers syncs and revalidations in
 * the order in which they were sent. Each connection to a leader has its own object, and pending
 * requests are lost with that connection.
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
  /** The body of the request, as a view into the client's frame. */
  readonly body: Uint8Array
  readonly ids: readonly Id[]
}

export interface LearnerProposerOptions {
  readonly name: 'follower' | 'observer'
  readonly deliveries: Deliveries
  /** Returns the last zxid in this server's log. A request sent now gets a higher zxid. */
  readonly lastLoggedZxid: () => number
  readonly sendRequest: (request: ForwardedRequest) => void
  readonly sendRevalidate: (sessionId: bigint, timeoutMs: number, keeps: boolean) => void
  /**
   * Set if the leader logs a txn whenever a session moves to a new connection. Undefined for a Java
   * leader, which does not.
   */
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

  /**
   * Handles the leader's SYNC packet by answering the oldest pending `sync` request. Returns false
   * if the packet is unexpected.
   */
  onSync(): boolean {
    const request = this.#syncs.shift()
    return request !== undefined && this.#options.deliveries.deliverSync(request)
  }

  /** Passes on the leader's answer to whether a session that a client wants to resume is valid. */
  onRevalidated(sessionId: bigint, valid: boolean, keeps: boolean): void {
    this.#options.deliveries.onRevalidated(sessionId, valid, keeps)
  }
}

/**
 * Returns the request body to forward to the leader. For a client's request, these are the client's
 * own bytes. For a request that the server made itself, the record is encoded.
 */
function forwarded({ type, payload, record }: Request): Uint8Array {
  if (payload !== NO_PAYLOAD) return bodyOf(payload)
  const body = operationOf(type)?.body
  return body === undefined ? NO_PAYLOAD : encode(body, record)
}
