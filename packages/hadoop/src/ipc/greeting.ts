/*
 * A greeting is a short text that a program without a login can leave at Baton's RPC server. It is a
 * ping before the login, with the text as its client id. Hadoop's server ignores such a ping, with
 * or without Kerberos, and so does a server of Baton's that has no `onGreeting`.
 */
import { joinBytes } from '@baton/runtime'
import { AUTH_SASL } from './rpc-constants.ts'
import { encodeConnectionHeader, encodePing } from './rpc-messages.ts'

const GREETING_BYTES_MAX = 128

/** Returns all that a client sends on a new connection. The server does not answer. */
export function encodeGreeting(text: string): Uint8Array {
  return joinBytes([encodeConnectionHeader(AUTH_SASL), encodePing(new TextEncoder().encode(text))])
}

export function decodeGreeting(clientId: Uint8Array): string {
  return new TextDecoder().decode(clientId.subarray(0, GREETING_BYTES_MAX))
}
