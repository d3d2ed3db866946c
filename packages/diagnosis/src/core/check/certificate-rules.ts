/** Tells of the certificates in this host's key stores that are refused or must be renewed soon. */
import type { Found, Rule } from './findings.ts'

const DAY_MS = 86_400_000
/** The daemons' logs warn from the same day on. */
const SOON_MS = 14 * DAY_MS

export interface Certificate {
  /** The configuration key that names the store. */
  readonly key: string
  readonly file: string
  readonly subject: string
  readonly endMs: number
  /** The same time, as messages show it. */
  readonly end: string
  /** True for the authority of a key store's certificate, if it is only in the trust store. */
  readonly isAuthority?: boolean
}

/** A key store's certificate that the trust store for the same connections refuses. */
export interface RefusedCertificate extends Pick<Certificate, 'key' | 'file' | 'subject'> {
  readonly trustStoreFile: string
  readonly fault: string
  /** If not, the trust store may be meant only for the certificates of other hosts. */
  readonly hasTrustedAuthority: boolean
}

/** A key store's certificate that its peers refuse, or may refuse, although they trust it. */
export interface UnfitCertificate extends Pick<Certificate, 'key' | 'file' | 'subject'> {
  /**
   * `java`: only Java refuses it. `host`: it does not name this coordination server. `unknown-host`:
   * zoo.cfg does not say by which name the other servers know this one.
   */
  readonly kind: 'java' | 'host' | 'unknown-host'
  readonly fault: string
}

export interface Certificates {
  readonly certificates: readonly Certificate[]
  readonly refused: readonly RefusedCertificate[]
  readonly unfit: readonly UnfitCertificate[]
  readonly nowMs: number
}

const TAKES_EFFECT = "Baton's daemons use it within a minute, and Java's may need a restart"
const RENEW = `put a renewed certificate into this key store. ${TAKES_EFFECT}`
const REPLACE = `put a certificate without this fault into this key store. ${TAKES_EFFECT}`
const RENEW_AUTHORITY =
  "add the authority's renewed certificate to this trust store, and remove the old one. Baton and Java ignore the dates of a trusted authority, but programs such as curl do not"
const TRUST = 'add this certificate or its authority to the trust stores of all hosts'

function describeRefusal(refused: RefusedCertificate, remedy: string): Found {
  const { key, file, subject, trustStoreFile, fault } = refused
  const why = `Baton refuses TLS connections of ${subject} wherever it has this trust store: ${fault}`
  return { key, files: [...new Set([file, trustStoreFile])], why, remedy }
}

function findUnfit(
  wanted: UnfitCertificate['kind'],
  effect: string,
  remedy: string,
): Rule<Certificates>['find'] {
  return ({ unfit }) =>
    unfit
      .filter(({ kind }) => kind === wanted)
      .map(({ key, file, subject, fault }) => {
        const why = `${effect} the certificate of ${subject}: ${fault}`
        return { key, files: [file], why, remedy }
      })
}

export const CERTIFICATE_RULES: readonly Rule<Certificates>[] = [
  {
    name: 'certificate-refused',
    severity: 'error',
    find: ({ refused }) =>
      refused.filter(one => one.hasTrustedAuthority).map(one => describeRefusal(one, REPLACE)),
  },
  {
    name: 'certificate-untrusted',
    severity: 'warning',
    find: ({ refused }) =>
      refused.filter(one => !one.hasTrustedAuthority).map(one => describeRefusal(one, TRUST)),
  },
  {
    name: 'certificate-refused-by-java',
    severity: 'error',
    find: findUnfit(
      'java',
      'NameNodes cannot use this web port, because Java refuses',
      `have that certificate issued again without this fault. ${TAKES_EFFECT}`,
    ),
  },
  {
    name: 'certificate-for-other-host',
    severity: 'error',
    find: findUnfit(
      'host',
      'the other coordination servers refuse',
      'put a certificate with that subjectAltName into this key store. Until then, set ssl.quorum.hostnameVerification=false on every server, which admits any certificate of a trusted authority',
    ),
  },
  {
    name: 'certificate-host-unknown',
    severity: 'notice',
    find: findUnfit(
      'unknown-host',
      'the other coordination servers may refuse',
      "make sure that its subjectAltName has the host that the other servers' zoo.cfg names for this server",
    ),
  },
  {
    name: 'certificate-expires',
    severity: 'notice',
    find: ({ certificates, nowMs }) =>
      certificates
        .filter(({ endMs }) => endMs - nowMs <= SOON_MS)
        .map(({ key, file, subject, endMs, end, isAuthority }) => ({
          key,
          files: [file],
          why: `the certificate of ${subject} ${endMs < nowMs ? 'has expired' : 'expires'} on ${end}`,
          remedy: isAuthority === true ? RENEW_AUTHORITY : RENEW,
        })),
  },
]
