/**
 * Reads the Java system properties that zkCli.sh would see: the flags in CLIENT_JVMFLAGS and
 * JVMFLAGS, overridden by the `-client-configuration` file. The prefix `zookeeper.` is removed.
 */
import { parseProperties, readFile, type Runtime, type TlsSource } from '@baton/runtime'
import { KeyStoreError, readZooKeeperTls, textOfFile, TlsStores } from '@baton/security'
import { UnusableArgument } from '@baton/runtime/command-errors'

type Variables = Readonly<Record<string, string | undefined>>
export type ClientProperties = ReadonlyMap<string, string>

const BYTES_MAX = 16 * 1024 * 1024

/**
 * Reads ZooKeeper's client properties from the JVM flags in the environment and from `file`.
 * Rejects with `UnusableArgument` if the file cannot be read.
 */
export async function readClientProperties(
  environment: Variables,
  file: string | undefined,
  disk: Runtime['disk'],
): Promise<ClientProperties> {
  const found = new Map<string, string>()
  const put = (name: string, value: string): void => {
    found.set(name.replace(/^zookeeper\./, ''), value.trim())
  }
  const { CLIENT_JVMFLAGS = '', JVMFLAGS = '' } = environment
  for (const word of `${CLIENT_JVMFLAGS} ${JVMFLAGS}`.split(/\s+/)) {
    const [, name, value = ''] = /^-D([^=]+)(?:=(.*))?$/.exec(word) ?? []
    if (name !== undefined) put(name, value)
  }
  if (file === undefined) return found
  const bytes = await readFile(disk, file, BYTES_MAX).catch((error: Error) => error)
  if (!(bytes instanceof Uint8Array)) {
    throw new UnusableArgument(`-client-configuration ${file}: ${bytes?.message ?? 'no such file'}`)
  }
  try {
    for (const { key, value } of parseProperties(textOfFile(bytes))) put(key, value)
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    throw new UnusableArgument(`-client-configuration ${file}: ${error.message}`)
  }
  return found
}

/** Opens the key stores, or returns undefined if TLS is off. Rejects with `UnusableArgument`. */
export async function openClientTls(
  properties: ClientProperties,
  { disk, clock, logger }: Pick<Runtime, 'disk' | 'clock' | 'logger'>,
): Promise<TlsSource | undefined> {
  if (properties.get('client.secure')?.toLowerCase() !== 'true') return undefined
  const { connecting, problems } = readZooKeeperTls('clients', properties)
  const texts = [...problems].map(([key, text]) => `zookeeper.${key}: ${text}`)
  if (texts.length > 0) throw new UnusableArgument(texts.join('\n'))
  try {
    const read = (path: string) => readFile(disk, path, BYTES_MAX)
    return (await TlsStores.open(connecting, { read, clock, logger })).current
  } catch (error) {
    if (error instanceof KeyStoreError) throw new UnusableArgument(`zookeeper.${error.message}`)
    throw error
  }
}
