/** Tells of the certificates in this host's key stores that must be renewed soon. */
import type { Rule } from './findings.ts'

const DAY_MS = 86_400_000
/** The daemons' logs warn from the same day on. */
const SOON_MS = 14 * DAY_MS

export interface Certificate {
  /** The configuration key that names the key store. */
  readonly key: string
  readonly file: string
  readonly subject: string
  readonly endMs: number
  /** The same time, as messages show it. */
  readonly end: string
}

export interface Certificates {
  readonly certificates: readonly Certificate[]
  readonly nowMs: number
}

export const CERTIFICATE_RULES: readonly Rule<Certificates>[] = [
  {
    name: 'certificate-expires',
    severity: 'notice',
    find: ({ certificates, nowMs }) =>
      certificates
        .filter(({ endMs }) => endMs - nowMs <= SOON_MS)
        .map(({ key, file, subject, endMs, end }) => ({
          key,
          files: [file],
          why: `the certificate of ${subject} ${endMs < nowMs ? 'has expired' : 'expires'} on ${end}`,
          remedy:
            "put a renewed certificate into this key store. Baton's daemons use it within a minute, and Java's may need a restart",
        })),
  },
]
