/** Reads the SASL credentials from the JAAS file that `java.security.auth.login.config` names. */
import { readFile, type Disk } from '@baton/runtime'
import { JaasError, JaasFile, type ServerIdentity } from '@baton/security'
import { ConfigError } from './config-error.ts'
import type { ServerConfig } from './config.ts'

const FILE_BYTES_MAX = 1_048_576
const KEY = 'java.security.auth.login.config'
const SECTION = 'Server'

/**
 * Adds the SASL credentials to the configuration. `properties` has the values for the placeholders
 * in the file. Throws `ConfigError` if the file is invalid.
 */
export async function resolveJaas(
  disk: Disk,
  config: ServerConfig,
  properties: ReadonlyMap<string, string>,
): Promise<ServerConfig> {
  const { auth } = config
  const { jaasFile = '' } = auth
  const logsInToPeers = auth.quorumSasl && config.quorum !== undefined
  if (jaasFile === '' && !logsInToPeers) return config
  if (jaasFile === '') {
    const remedy = 'a JAAS file is needed; set -Djava.security.auth.login.config in SERVER_JVMFLAGS'
    throw new ConfigError(config.file, [`quorum.auth.enableSasl=true: ${remedy}`])
  }
  const bytes = await readFile(disk, jaasFile, FILE_BYTES_MAX)
  if (bytes === undefined) {
    const what = `${KEY}=${jaasFile}: no such file`
    throw new ConfigError(config.file, [{ key: KEY, text: what }])
  }
  try {
    const file = new JaasFile(new TextDecoder().decode(bytes), jaasFile, name =>
      properties.get(name),
    )
    const peers = logsInToPeers
      ? { accepts: file.server(auth.serverSection), logsInAs: file.client(auth.learnerSection) }
      : undefined
    const sasl = serverIdentity(file, auth)
    refuseDigestInFipsMode(config, properties, [sasl, peers?.accepts])
    return { ...config, auth: { ...auth, sasl, peers } }
  } catch (error) {
    if (!(error instanceof JaasError)) throw error
    throw new ConfigError(config.file, [{ key: KEY, text: error.message }])
  }
}

/**
 * ZooKeeper 3.9.6 admits no login with DIGEST-MD5 in FIPS mode, which is its default. Baton does so
 * only on request, because the users in a JAAS file are meant to log in.
 */
function refuseDigestInFipsMode(
  { file }: ServerConfig,
  properties: ReadonlyMap<string, string>,
  identities: readonly (ServerIdentity | undefined)[],
): void {
  if (properties.get('zookeeper.fips-mode')?.toLowerCase() !== 'true') return
  if (!identities.some(one => one?.kind === 'digest' && one.passwords.size > 0)) return
  const text =
    'fips-mode=true forbids DIGEST-MD5, but the JAAS file has users with passwords; use Kerberos, or set fips-mode=false'
  throw new ConfigError(file, [{ key: 'fips-mode', text }])
}

/**
 * Returns the server's SASL credentials from the JAAS file. The file may lack the section `Server`,
 * but a section that `sasl.serverconfig` names must exist.
 */
function serverIdentity(file: JaasFile, auth: ServerConfig['auth']): ServerIdentity | undefined {
  const { saslSection = SECTION, saslSuperPassword } = auth
  if (auth.saslSection === undefined && !file.has(SECTION)) return undefined
  const identity = file.server(saslSection)
  if (identity.kind !== 'digest' || saslSuperPassword === undefined) return identity
  // The `superPassword` setting replaces the password of the user `super`, if that user exists.
  const passwords = new Map(identity.passwords)
  if (passwords.has('super')) passwords.set('super', saslSuperPassword)
  return { ...identity, passwords }
}
