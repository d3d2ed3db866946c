/**
 * Looks up passwords like Hadoop's `Configuration.getPassword`: first in the credential stores
 * listed in `hadoop.security.credential.provider.path`, in order, and then in the site files.
 */
import { KeyStoreError, WrongPasswordError, readKeyStore, textOfFile } from '@baton/security'
import { DiskError, parentDirectory, readFile, type Disk } from '@baton/runtime'
import type { ConfigurationError } from './configuration-error.ts'
import type { Configuration } from './configuration.ts'
import { COMMON_KEYS } from './hadoop-settings.ts'

const PATH = 'hadoop.security.credential.provider.path'
const PASSWORD_FILE = 'hadoop.security.credstore.java-keystore-provider.password-file'
const PASSWORD_VARIABLE = 'HADOOP_CREDSTORE_PASSWORD'
const PASSWORD_DEFAULT = 'none'
const OVERRIDE = `use jceks://file/path, or leave this store out for Baton with -D ${PATH}=...`
const BYTES_MAX = 16 * 1024 * 1024

/**
 * Returns the password for `key`, or undefined if none is configured. In a credential store, `key`
 * is the alias that was given to `hadoop credential create`.
 */
export async function getPassword(
  conf: Configuration,
  key: string,
  disk: Disk,
): Promise<string | undefined> {
  for (const provider of conf.getTrimmedStrings(PATH)) {
    const found = await findInProvider(conf, provider, key, disk)
    if (found !== undefined) return found
  }
  return conf.read(COMMON_KEYS.takesClearPasswords) ? conf.get(key) : undefined
}

async function findInProvider(
  conf: Configuration,
  provider: string,
  key: string,
  disk: Disk,
): Promise<string | undefined> {
  // Hadoop's `user:` provider holds the credentials of a running job. Baton's programs do not run
  // as jobs, so this provider never has a password for them.
  if (provider.startsWith('user:')) return undefined
  // Hadoop's controller skips such a store too, because HDFS cannot be read before it has started.
  if (/^\w+:\/\/hdfs[@/]/i.test(provider)) {
    conf.warn(PATH, `${provider} is skipped, because Baton reads no credential store in HDFS`)
    return undefined
  }
  const [, nested, path = ''] = /^(?:local)?jceks:\/\/([^/]*)(\/.*)$/.exec(provider) ?? []
  const refuse = (text: string): ConfigurationError => conf.problem(PATH, `${provider}: ${text}`)
  if (nested === undefined) throw refuse('only jceks and localjceks providers are supported')
  if (nested !== 'file') {
    throw refuse(`only local credential stores are supported: ${OVERRIDE}`)
  }
  try {
    const bytes = await readFile(disk, decodeURI(path), BYTES_MAX)
    if (bytes === undefined) {
      conf.warn(PATH, `the credential store ${path} does not exist and is skipped`)
      return undefined
    }
    const { secrets } = await readKeyStore(bytes, { store: await storePassword(conf, disk) })
    return secrets.get(key.toLowerCase())?.().toString('utf8')
  } catch (error) {
    if (error instanceof KeyStoreError) {
      const advice = `set the store's password with ${PASSWORD_VARIABLE} or ${PASSWORD_FILE}`
      throw refuse(
        error instanceof WrongPasswordError ? `${error.message}: ${advice}` : error.message,
      )
    }
    if (error instanceof DiskError) throw refuse(`the file cannot be read (${error.reason})`)
    throw error
  }
}

/**
 * Returns the password that opens the credential stores. If the password is in a file with a
 * relative path, Java searches its class path for the file. Hadoop's class path begins with the
 * directory of the site files, so Baton resolves a relative path against that directory.
 */
async function storePassword(conf: Configuration, disk: Disk): Promise<string> {
  const given = conf.environment(PASSWORD_VARIABLE)
  if (given !== undefined) return given
  const name = conf.getTrimmed(PASSWORD_FILE) ?? ''
  if (name === '') return PASSWORD_DEFAULT
  const path = name.startsWith('/')
    ? name
    : `${parentDirectory(conf.sourceOf(PASSWORD_FILE))}/${name}`
  const bytes = await readFile(disk, path, BYTES_MAX)
  if (bytes === undefined) throw conf.problem(PASSWORD_FILE, `${path} does not exist`)
  try {
    return textOfFile(bytes).trim()
  } catch (error) {
    if (error instanceof RangeError) throw conf.problem(PASSWORD_FILE, `${path}: ${error.message}`)
    throw error
  }
}
