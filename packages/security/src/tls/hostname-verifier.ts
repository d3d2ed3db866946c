/**
 * Hadoop's hostname verifiers (Hadoop 3.4.3 `SSLHostnameVerifier`). Java asks the verifier only if
 * its own check of a certificate has failed, so a verifier can only accept more. Unlike that check,
 * every verifier accepts the common name even if the certificate has alternative names.
 */
interface Verifier {
  readonly allowsLocalhost?: true
  /** A wildcard stands for one label, and not for several. */
  readonly isStrict?: true
  readonly readsAllCommonNames?: true
}

const VERIFIERS: Readonly<Record<string, Verifier>> = {
  DEFAULT: {},
  DEFAULT_AND_LOCALHOST: { allowsLocalhost: true },
  STRICT: { isStrict: true },
  STRICT_IE6: { isStrict: true, readsAllCommonNames: true },
}

const LOCALHOST = /^(::1|127\.0\.0\.1|localhost|localhost\.localdomain)$/
/** A name that begins with `*.` is no wildcard if it ends like an IP address, or is like `*.co.uk`. */
const NO_WILDCARD = /\.\d[^.]*$|^\*\.(ac|co|com|ed|edu|go|gouv|gov|info|lg|ne|net|or|org)\.[^.]{2}$/

export type AcceptsServerName = (
  host: string,
  /** The common names are in Java's order, which begins with the most specific one. */
  names: { readonly commonNames: readonly string[]; readonly dnsNames: readonly string[] },
) => boolean

/** Returns the verifier for a value of `hadoop.ssl.hostname.verifier`, or undefined if none fits. */
export function hostnameVerifier(name: string): AcceptsServerName | undefined {
  if (name === 'ALLOW_ALL') return () => true
  const verifier = VERIFIERS[name]
  if (verifier === undefined) return undefined
  return (spelled, { commonNames, dnsNames }) => {
    const host = spelled.toLowerCase()
    if (verifier.allowsLocalhost && LOCALHOST.test(host)) return true
    const names = [
      ...commonNames.slice(0, verifier.readsAllCommonNames ? undefined : 1),
      ...dnsNames,
    ]
    return names.some(one => matches(host, one.toLowerCase(), verifier))
  }
}

function matches(host: string, name: string, { isStrict }: Verifier): boolean {
  if (!name.startsWith('*.') || NO_WILDCARD.test(name)) return host === name
  const isAsDeep = host.split('.').length === name.split('.').length
  return host.endsWith(name.slice(1)) && (!isStrict || isAsDeep)
}
