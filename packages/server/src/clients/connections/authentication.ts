/**
 * Handles `auth` requests, and enforces the authentication that the configuration requires
 * (ZooKeeper 3.9 `ZooKeeperServer.processPacket`, `AuthenticationHelper`). An `auth` request is
 * answered at once with zxid 0, ahead of any queued requests. SASL is in `sasl-logins.ts`.
 */
import { AuthPacket, ErrorCode, JuteError } from '@baton/jute'
import type { Id } from '@baton/jute'
import { subjectOf } from '@baton/security'
import type { ServerConfig } from '../../config/config.ts'
import type { ServerCnxn } from './server-cnxn.ts'
import { bodyReader } from '../../core/requests/request.ts'
import { authenticate, ipId } from '../../core/tree/acl.ts'

/**
 * The maximum number of authenticated identities per connection. It is limited because each ACL
 * check has to compare all identities.
 */
const IDS_MAX = 256

/**
 * Answers an `auth` request and adds the new identities to the connection. If authentication fails,
 * closes the connection and returns false.
 */
export function answerAuth(cnxn: ServerCnxn, payload: Buffer, config: ServerConfig): boolean {
  const xid = payload.readInt32BE(0)
  let packet: AuthPacket
  try {
    packet = AuthPacket.read(bodyReader(payload))
  } catch (error) {
    if (!(error instanceof JuteError)) throw error
    cnxn.reject('the client sent a malformed auth packet', { error: error.message })
    return false
  }
  const found = idsFor(cnxn, packet, config)
  cnxn.beginReply(xid, 0)
  if (found === undefined) {
    cnxn.endReply(ErrorCode.authFailed)
    cnxn.reject('the client failed to authenticate', { scheme: packet.scheme })
    return false
  }
  if (cnxn.ids.length >= IDS_MAX) {
    cnxn.endReply(ErrorCode.authFailed)
    cnxn.reject(`the client has more than ${IDS_MAX} identities`)
    return false
  }
  addIds(cnxn, found)
  cnxn.endReply(ErrorCode.ok)
  return true
}

export function addIds(cnxn: ServerCnxn, ids: readonly Id[]): void {
  const known = cnxn.ids
  const added = ids.filter(id => !known.some(k => k.scheme === id.scheme && k.id === id.id))
  cnxn.ids = [...known, ...added]
}

/**
 * Returns whether the client has authenticated with a required scheme. If it has not, sends an
 * error and closes the connection.
 */
export function mayRequest(
  cnxn: ServerCnxn,
  payload: Buffer,
  { auth: { enforcedSchemes } }: ServerConfig,
): boolean {
  if (enforcedSchemes.size === 0) return true
  if (cnxn.ids.some(({ scheme }) => enforcedSchemes.has(scheme))) return true
  cnxn.beginReply(payload.readInt32BE(0), 0)
  cnxn.endReply(ErrorCode.sessionClosedRequireSaslAuth)
  cnxn.reject(
    `the client sent a request before it authenticated with ${[...enforcedSchemes].join(' or ')}`,
  )
  return false
}

/** Returns the identities that an `auth` request proves, or undefined if it fails. */
function idsFor(
  cnxn: ServerCnxn,
  packet: AuthPacket,
  config: ServerConfig,
): readonly Id[] | undefined {
  if (packet.scheme === 'ip') return [ipId(cnxn.remote.host)]
  if (packet.scheme === 'x509') {
    const own = cnxn.ids.filter(({ scheme }) => scheme === 'x509')
    return own.length === 0 ? undefined : own
  }
  const { superDigest, auth } = config
  if (packet.auth === null || !auth.schemes.has(packet.scheme)) return undefined
  return authenticate(packet.scheme, packet.auth, { superDigest, algorithm: auth.digestAlgorithm })
}

/**
 * Returns the identities of a client certificate: its subject, and `super` if the subject is the
 * super user (`X509AuthenticationProvider`). A certificate with only host names has an empty
 * subject, which must not match an empty `superUser` setting.
 */
export function certificateIds(certificate: Uint8Array, superUser: string | undefined): Id[] {
  const id = subjectOf(certificate)
  const own = { scheme: 'x509', id }
  return id !== '' && id === superUser ? [{ scheme: 'super', id }, own] : [own]
}
