/** Sets up the SASL login from the JVM flags that zkCli.sh would use. */
import { jaasLogin, type BeginSaslLogin } from '@baton/client'
import { readFile, type Runtime } from '@baton/runtime'
import { JaasError, JaasFile } from '@baton/security'
import { UnusableArgument } from '@baton/runtime/command-errors'
import type { ClientProperties } from './client-properties.ts'

const BYTES_MAX = 1024 * 1024
const JAAS_FILE = 'java.security.auth.login.config'
const KRB5_FILE = 'java.security.krb5.conf'

/**
 * Creates the SASL login from the JAAS file that the client properties name. Returns undefined if
 * they name none. Rejects with `UnusableArgument`.
 */
export async function readSaslLogin(
  properties: ClientProperties,
  disk: Runtime['disk'],
): Promise<BeginSaslLogin | undefined> {
  const file = properties.get(JAAS_FILE) ?? ''
  if (file === '') return undefined
  const krb5File = properties.get(KRB5_FILE)
  // Java takes the path of krb5.conf from a property. Baton uses the system's Kerberos library,
  // which reads KRB5_CONFIG instead, so copy the path there.
  if (krb5File !== undefined) process.env['KRB5_CONFIG'] = krb5File
  const bytes = await readFile(disk, file, BYTES_MAX)
  if (bytes === undefined) throw new UnusableArgument(`${JAAS_FILE}=${file}: no such file`)
  try {
    const property = (name: string) => properties.get(name.replace(/^zookeeper\./, ''))
    return jaasLogin(new JaasFile(new TextDecoder().decode(bytes), file, property), properties)
  } catch (error) {
    if (error instanceof JaasError) throw new UnusableArgument(error.message)
    throw error
  }
}
