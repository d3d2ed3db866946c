/** Reads the certificate authorities that the host trusts. Node knows only a built-in list. */
import { DiskError, readFile } from '@baton/runtime'
import type { Runtime } from '@baton/runtime'

/** The bundles of Debian, Red Hat (two names), SUSE and Alpine. */
const BUNDLES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
]
const BUNDLE_BYTES_MAX = 4 * 1024 * 1024

/** Returns the first readable bundle as PEM. `chosen` is the value of OpenSSL's `SSL_CERT_FILE`. */
export async function readHostAuthorities(
  { disk, logger }: Pick<Runtime, 'disk' | 'logger'>,
  chosen: string | undefined,
): Promise<string | undefined> {
  for (const path of chosen ? [chosen] : BUNDLES) {
    try {
      const bytes = await readFile(disk, path, BUNDLE_BYTES_MAX)
      if (bytes !== undefined) return new TextDecoder().decode(bytes)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      logger.warn({ path, error: error.message }, "the host's certificate store cannot be read")
    }
  }
  return undefined
}
