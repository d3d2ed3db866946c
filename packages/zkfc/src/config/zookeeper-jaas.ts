/**
 * The ZooKeeper login from the `Client` section of a JAAS file. Hadoop's controller finds that file
 * through JVM system properties. Baton reads the same properties as configuration keys, from `-D`
 * or from the environment variables with the JVM's options.
 */
import { jaasLogin, type BeginSaslLogin } from '@baton/client'
import { jvmFlags, type Configuration } from '@baton/hadoop'
import { readFile, type Runtime } from '@baton/runtime'
import { JaasError, JaasFile } from '@baton/security'

const FILE = 'java.security.auth.login.config'
const FILE_BYTES_MAX = 1024 * 1024
const OTHERS = [
  'sasl.client',
  'sasl.clientconfig',
  'sasl.client.username',
  'sasl.client.canonicalize.hostname',
  'server.principal',
]

/** Resolves to undefined if no JAAS file is configured, or if it has no client section. */
export async function readJaasLogin(
  conf: Configuration,
  disk: Runtime['disk'],
): Promise<BeginSaslLogin | undefined> {
  const file = conf.getPath(FILE)
  if (file === undefined) return undefined
  const bytes = await readFile(disk, file, FILE_BYTES_MAX).catch((error: Error) => {
    throw conf.problem(FILE, error.message)
  })
  if (bytes === undefined) throw conf.problem(FILE, 'no such file')
  const properties = OTHERS.flatMap(key => {
    const value = conf.getTrimmed(`zookeeper.${key}`) ?? ''
    return value === '' ? [] : [[key, value] as const]
  })
  const flags = jvmFlags(name => conf.environment(name), ['ZKFC'])
  const property = (name: string): string | undefined =>
    conf.sourceOf(name) === '-D' ? conf.getRaw(name) : flags.get(name)
  try {
    const jaas = new JaasFile(new TextDecoder().decode(bytes), file, property)
    return jaasLogin(jaas, new Map(properties))
  } catch (error) {
    if (error instanceof JaasError) throw conf.problem(FILE, error.message)
    throw error
  }
}

/** Returns the JVM flags in the environment that concern the login and TLS to ZooKeeper. */
export function zooKeeperFlags(
  env: Readonly<Record<string, string | undefined>>,
): readonly (readonly [string, string])[] {
  const known = new Set([FILE, ...[...OTHERS, 'client.secure'].map(key => `zookeeper.${key}`)])
  const flags = [...jvmFlags(name => env[name], ['ZKFC'])]
  return flags.filter(([key]) => known.has(key) || key.startsWith('zookeeper.ssl.'))
}
