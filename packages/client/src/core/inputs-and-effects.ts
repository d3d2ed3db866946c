/** The inputs and effects of the session state machine in `client-cnxn.ts`. */
import type { Address } from '@baton/runtime'
import type { Operation, Reply } from './operation.ts'
import type { Watch, WatchedEvent } from './watch-manager.ts'
import type { ZooKeeperError } from './zookeeper-error.ts'

/** The id and password with which any process can resume a session. The password is a secret. */
export interface SessionCredentials {
  readonly id: bigint
  readonly password: Uint8Array
}

/**
 * `connecting`: the client has never been connected. `disconnected`: it is reconnecting, and only a
 * server knows whether the session is still alive. `authFailed` and `closed` are final, and so is
 * `expired` without `renewSession`.
 */
export type SessionState =
  | 'connecting'
  | 'connected'
  | 'disconnected'
  | 'expired'
  | 'authFailed'
  | 'closed'

export interface AuthInfo {
  readonly scheme: string
  readonly auth: Uint8Array
}

/** The reason why a caller stopped waiting: a timeout or its abort signal. */
export type GiveUp =
  | { readonly kind: 'timeout'; readonly timeoutMs: number }
  | { readonly kind: 'aborted'; readonly reason: unknown }

/**
 * An input of the session state machine. `generation` numbers the connection attempts, so that
 * inputs from an earlier connection can be ignored.
 */
export type Input =
  | { readonly kind: 'start' }
  | { readonly kind: 'tick' }
  | { readonly kind: 'connected'; readonly generation: number }
  | { readonly kind: 'data'; readonly generation: number; readonly bytes: Uint8Array }
  | { readonly kind: 'closed'; readonly generation: number; readonly reason: string }
  /** The SASL mechanism's next token for the server, or undefined if the login is complete. */
  | {
      readonly kind: 'saslToken'
      readonly generation: number
      readonly token: Uint8Array | undefined
      /**
       * Set if the token has a Kerberos ticket. It is `final` if this server has already refused a
       * ticket, and the attempt to replace that ticket is over.
       */
      readonly ticket?: 'replaceable' | 'final' | undefined
    }
  | { readonly kind: 'saslFailed'; readonly generation: number; readonly reason: string }
  | {
      readonly kind: 'submit'
      readonly operation: Operation
      readonly reply: Reply<unknown>
    }
  | { readonly kind: 'giveUp'; readonly reply: Reply<unknown>; readonly why: GiveUp }
  | { readonly kind: 'unwatch'; readonly path: string; readonly watch: Watch }
  | { readonly kind: 'pruneWatches'; readonly path: string; readonly reply: Reply<unknown> }
  | { readonly kind: 'ping'; readonly reply: Reply<undefined> }
  | { readonly kind: 'addAuth'; readonly auth: AuthInfo; readonly reply: Reply<undefined> }
  | { readonly kind: 'servers'; readonly servers: readonly Address[] }
  /** The result of asking a server whether it accepts writes. */
  | { readonly kind: 'probed'; readonly server: Address; readonly isWritable: boolean }
  | { readonly kind: 'close'; readonly reply: Reply<undefined> }
  | { readonly kind: 'detach' }

export type Effect = LinkEffect | CallEffect

/**
 * Actions on the network connection that the state machine requests. The session driver carries
 * them out at once.
 */
export type LinkEffect =
  | {
      readonly kind: 'connect'
      readonly generation: number
      readonly server: Address
      readonly timeoutMs: number
    }
  | { readonly kind: 'probe'; readonly server: Address; readonly timeoutMs: number }
  | { readonly kind: 'send'; readonly generation: number; readonly bytes: Uint8Array }
  /** Asks for a new Kerberos ticket, because the current server has refused one. */
  | { readonly kind: 'replaceTicket' }
  /**
   * Asks the SASL mechanism for the next token to send to the server. `challenge` is the server's
   * last token, which does not exist yet at the start of the login.
   */
  | {
      readonly kind: 'evaluate'
      readonly generation: number
      readonly challenge: Uint8Array | undefined
    }
  | {
      readonly kind: 'disconnect'
      readonly generation: number
      readonly reason: string
      /** If true, queued data is sent before the connection closes. */
      readonly flush: boolean
    }

/** Calls to the application's callbacks, in the order in which the frames arrived. */
export type CallEffect =
  | {
      readonly kind: 'reply'
      readonly reply: Reply<unknown>
      readonly error: ZooKeeperError | undefined
      readonly value: unknown
    }
  | { readonly kind: 'event'; readonly watch: Watch; readonly event: WatchedEvent }
  | {
      readonly kind: 'state'
      readonly state: SessionState
      readonly reason: string
      /** Set if `detach` has closed the client, which leaves its session open on the server. */
      readonly isDetached?: true
    }
  | { readonly kind: 'loginRefused'; readonly reason: string }
