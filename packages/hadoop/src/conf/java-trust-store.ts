/** Finds the trust store that a JVM uses if Hadoop configures none (Java `TrustStoreManager`). */
import { DiskError, type Runtime } from '@baton/runtime'
import type { StoreSettings } from '@baton/security'
import type { Configuration } from './configuration.ts'
import { jvmFlags } from './jvm-flags.ts'

/** The stores to which the Java packages of Red Hat, Debian and SUSE link. */
const OF_SYSTEM = [
  '/etc/pki/java/cacerts',
  '/etc/ssl/certs/java/cacerts',
  '/var/lib/ca-certificates/java-cacerts',
]

export async function findJavaTrustStore(
  conf: Configuration,
  disk: Runtime['disk'],
): Promise<StoreSettings | undefined> {
  const flags = jvmFlags(name => conf.environment(name))
  const property = (name: string): string | undefined => flags.get(`javax.net.ssl.${name}`)
  const home = conf.environment('JAVA_HOME')
  const inHome = ['jssecacerts', 'cacerts'].flatMap(name =>
    home ? [`${home}/lib/security/${name}`, `${home}/jre/lib/security/${name}`] : [],
  )
  for (const file of [property('trustStore') ?? [], inHome, OF_SYSTEM].flat()) {
    if (await isVisible(disk, file)) {
      return { name: "the JVM's trust store", file, password: property('trustStorePassword') }
    }
  }
  return undefined
}

/** Like Java, this treats a file in a directory that this user may not enter as missing. */
export async function isVisible(disk: Runtime['disk'], path: string): Promise<boolean> {
  try {
    return (await disk.stat(path)) !== undefined
  } catch (error) {
    if (error instanceof DiskError) return false
    throw error
  }
}
