/** Sets up the console's authentication and HTTPS from Hadoop's keys and the command's flags. */
import { stat } from 'node:fs/promises'
import { PasswordLogIn, isLocalWebHost } from '@baton/console/node'
import type { ConsoleAccess } from '@baton/console/node'
import {
  canonicalHostName,
  isKerberosOn,
  openPemServerTls,
  openWebLogIn,
  openWebServerTls,
  type Configuration,
} from '@baton/hadoop'
import { textOfFile } from '@baton/security'
import {
  cmd,
  DiskError,
  readFile,
  type Address,
  type Runtime,
  type TlsSource,
} from '@baton/runtime'
import { InputError } from '@baton/runtime/command-errors'

const HTTP_TYPE = 'hadoop.http.authentication.type'
const PASSWORDS_BYTES_MAX = 1024 * 1024
const ANY_HOST: ReadonlySet<string> = new Set(['0.0.0.0', '::'])

export interface AccessOptions {
  readonly address: Address
  readonly isSecured: boolean
  /** The path of a PEM certificate. If undefined, the key store from ssl-server.xml is used. */
  readonly certificate: string | undefined
  readonly key: string | undefined
  readonly passwordFile: string | undefined
  /** If true, everybody who can reach the console's address may use it without logging in. */
  readonly withoutLogin: boolean
}

interface World {
  readonly conf: Configuration
  readonly runtime: Runtime
  /** The host name of this machine. */
  readonly hostName: string
}

/**
 * Sets up user authentication and TLS for the web console. Rejects with `InputError`,
 * `ConfigurationError` or `GssError`.
 */
export async function openAccess(options: AccessOptions, world: World): Promise<ConsoleAccess> {
  const logIn = await openLogIn(options, world)
  const tls = await openTls(options, world)
  const { logger } = world.runtime
  if (
    options.passwordFile !== undefined &&
    !options.isSecured &&
    !isLocalWebHost(options.address.host)
  ) {
    logger.warn({}, 'passwords are sent unencrypted: use --https, or a proxy with TLS')
  }
  return { logger, ...(logIn && { logIn }), ...(tls && { tls }) }
}

async function openTls(options: AccessOptions, world: World): Promise<TlsSource | undefined> {
  const { isSecured, certificate, key } = options
  if (!isSecured) return undefined
  if (certificate === undefined) return openWebServerTls(world.conf, world.runtime)
  return openPemServerTls({ certificate, key: key ?? certificate }, world.runtime)
}

/**
 * Chooses how users log in. The first rule that applies wins:
 * - With a password file, the users in that file have access.
 * - With `--without-login`, or on a loopback address, everybody has access.
 * - If Kerberos is enabled for the cluster or its web ports, users with a ticket have access.
 * - Otherwise the console refuses to start.
 */
async function openLogIn(
  { address, passwordFile, withoutLogin }: AccessOptions,
  { conf, runtime, hostName }: World,
): Promise<ConsoleAccess['logIn']> {
  if (passwordFile !== undefined) return readPasswords(passwordFile, runtime)
  if (withoutLogin || isLocalWebHost(address.host)) return undefined
  if (isKerberosOn(conf) || conf.getTrimmed(HTTP_TYPE)?.toLowerCase() === 'kerberos') {
    const named = ANY_HOST.has(address.host) ? hostName : address.host
    const webHost = await canonicalHostName(named, runtime.network)
    return openWebLogIn({ conf, runtime, hostName: webHost, part: 'namenode' })
  }
  throw new InputError(
    `everybody who reaches ${address.host} could read the console. Restrict access with ` +
      '--password-file FILE (lines of name:password), or allow everybody with --without-login',
  )
}

async function readPasswords(path: string, { disk, logger }: Runtime): Promise<PasswordLogIn> {
  try {
    const bytes = await readFile(disk, path, PASSWORDS_BYTES_MAX)
    if (bytes === undefined) throw new InputError(`--password-file ${path}: there is no such file`)
    if (((await stat(path)).mode & 0o077) !== 0) {
      logger.warn(
        {},
        `other users of this host can read the passwords in ${path}: ${cmd`chmod 600 ${path}`}`,
      )
    }
    return PasswordLogIn.read(textOfFile(bytes))
  } catch (error) {
    if (error instanceof DiskError || error instanceof RangeError) {
      throw new InputError(`--password-file ${path}: ${error.message}`)
    }
    throw error
  }
}
