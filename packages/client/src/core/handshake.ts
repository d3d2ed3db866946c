/**
 * Encodes and decodes the session handshake (ZooKeeper 3.9 `ConnectRequest`, `ConnectResponse`).
 * The client resumes its session if it has one, and otherwise asks for a new session.
 */
import { ConnectRequest, ConnectResponse, frame, Reader, Writer } from '@baton/jute'
import { INT32_MS_MAX } from '@baton/runtime'
import type { SessionCredentials } from './inputs-and-effects.ts'

const NO_PASSWORD = new Uint8Array(16)
/**
 * The client rejects a session password that is longer than this. ZooKeeper servers send passwords
 * of 16 bytes.
 */
const PASSWORD_BYTES_MAX = 1_024

export interface HandshakeOptions {
  readonly session: SessionCredentials | undefined
  readonly lastZxidSeen: number
  readonly sessionTimeoutMs: number
  /** True if the client accepts a read-only server, which is a server without a quorum. */
  readonly mayBeReadOnly: boolean
}

export function connectFrame(options: HandshakeOptions): Uint8Array {
  const writer = new Writer()
  ConnectRequest.write(writer, {
    protocolVersion: 0,
    lastZxidSeen: options.lastZxidSeen,
    timeOut: Math.min(Math.round(options.sessionTimeoutMs), INT32_MS_MAX),
    sessionId: options.session?.id ?? 0n,
    passwd: options.session?.password ?? NO_PASSWORD,
  })
  writer.boolean(options.mayBeReadOnly)
  return frame(writer.finish())
}

export type Granted =
  | {
      readonly kind: 'granted'
      readonly session: SessionCredentials
      readonly timeoutMs: number
      /** True if the server has no quorum. It serves only reads and cannot validate the session. */
      readonly isReadOnly: boolean
    }
  | { readonly kind: 'expired'; readonly reason: string }
  | { readonly kind: 'broken'; readonly reason: string }

/** Parses the server's `ConnectResponse`. Throws a `JuteError` if it is malformed. */
export function readGrant(payload: Uint8Array, asked: SessionCredentials | undefined): Granted {
  const reader = new Reader(payload)
  const { timeOut, sessionId, passwd } = ConnectResponse.read(reader)
  const isReadOnly = reader.remaining > 0 && reader.boolean()
  if (timeOut <= 0) return { kind: 'expired', reason: 'the server says that the session is gone' }
  if (asked !== undefined && sessionId !== asked.id) {
    const reason = 'the server answered with a new session instead of resuming the old one'
    return { kind: 'expired', reason }
  }
  if (sessionId === 0n || passwd === null || passwd.length > PASSWORD_BYTES_MAX) {
    return { kind: 'broken', reason: 'the server granted a session without an id or a password' }
  }
  const session = { id: sessionId, password: Uint8Array.from(passwd) }
  return { kind: 'granted', session, timeoutMs: timeOut, isReadOnly }
}
