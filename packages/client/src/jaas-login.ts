/** Configures the SASL login from system properties and a JAAS file, as the Java client does. */
import type { JaasFile } from '@baton/security'
import { digestMd5Login, kerberosLogin } from './sasl.ts'
import type { BeginSaslLogin } from './sasl.ts'

const SECTION = 'Client'

/**
 * Returns the SASL login that a JAAS file configures. `properties` holds the Java system
 * properties, with the prefix `zookeeper.` removed from their names. Returns undefined if SASL is
 * disabled or if the file has no `Client` section, as in a server's JAAS file. Throws a
 * `JaasError`.
 */
export function jaasLogin(
  file: JaasFile,
  properties: ReadonlyMap<string, string>,
): BeginSaslLogin | undefined {
  const named = properties.get('sasl.clientconfig')
  const isOff = properties.get('sasl.client')?.toLowerCase() === 'false'
  if (isOff || (named === undefined && !file.has(SECTION))) return undefined
  const who = file.client(named ?? SECTION)
  if (who.kind === 'digest') return digestMd5Login(who.identity)
  return kerberosLogin({
    credential: who.credential,
    serverPrincipal: properties.get('server.principal'),
    serviceName: properties.get('sasl.client.username'),
    canonicalizeHostName:
      properties.get('sasl.client.canonicalize.hostname')?.toLowerCase() !== 'false',
  })
}
