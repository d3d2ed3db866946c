import { DiskError, readFile, type Disk } from '@baton/runtime'
import { textOfFile } from '@baton/security'
import { ConfigurationError } from './configuration-error.ts'
import type { Configuration } from './configuration.ts'
import { getPassword } from './credentials.ts'

const INDIRECT_BYTES_MAX = 65_536

/**
 * Replaces a value of the form `@/path/file` with the trimmed content of that file, and returns any
 * other value unchanged. This is Hadoop's `ZKUtil.resolveConfIndirection`, used for
 * `ha.zookeeper.acl` and `ha.zookeeper.auth`. `name` identifies the value in error messages, which
 * never include the file's content.
 */
export async function resolveIndirection(
  value: string,
  disk: Disk,
  name = 'an indirect value',
): Promise<string> {
  if (!value.startsWith('@')) return value
  const path = value.slice(1).trim()
  const refuse = (reason: string, code?: string): ConfigurationError =>
    new ConfigurationError([
      { text: `${name} = "${value}": the file ${path} ${reason}`, ...(code && { code }) },
    ])
  let content: Uint8Array | undefined
  try {
    content = await readFile(disk, path, INDIRECT_BYTES_MAX)
  } catch (error) {
    if (!(error instanceof DiskError)) throw error
    throw refuse(`could not be read (${error.reason})`, error.code)
  }
  if (content === undefined) throw refuse('does not exist')
  try {
    return textOfFile(content).trim()
  } catch (error) {
    if (error instanceof RangeError) throw refuse(`cannot be read: ${error.message}`)
    throw error
  }
}

/**
 * Returns the secret for `key`, from the credential providers or else from the site files. A value
 * of the form `@/path/file` is replaced by the content of that file.
 */
export async function getIndirectPassword(
  conf: Configuration,
  key: string,
  disk: Disk,
): Promise<string | undefined> {
  const value = (await getPassword(conf, key, disk))?.trim()
  return value === undefined ? undefined : resolveIndirection(value, disk, key)
}

/**
 * Returns the key's value, or undefined if the key is not set. A value of the form `@/path/file` is
 * replaced by the content of that file.
 */
export async function getIndirect(
  conf: Configuration,
  key: string,
  disk: Disk,
): Promise<string | undefined> {
  const value = conf.getTrimmed(key)
  if (value === undefined) return undefined
  return resolveIndirection(value, disk, `${key} (${conf.sourceOf(key)})`)
}
