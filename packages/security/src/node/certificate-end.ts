import { X509Certificate } from 'node:crypto'

/** Returns the expiry time of a PEM certificate, in milliseconds since 1970. */
export function certificateEndMs(pem: string): number {
  return Date.parse(new X509Certificate(pem).validTo)
}
