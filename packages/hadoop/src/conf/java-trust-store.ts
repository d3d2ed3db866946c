/** Finds the trust store that a JVM uses if Hadoop configures none (Java `TrustStoreManager`). */
import { DiskError, type Runtime } from '@baton/runtime'
import type { StoreSettings } from '@baton/security'
import type { Configuration } from './configuration.ts'

/** The variables in which Hadoop's scripts pass options to a JVM. A later one takes precedence. */
const OPTIONS = ['JAVA_TOOL_OPTIONS', 'HADOOP_OPTS', 'HDFS_JOURNALNODE_OPTS', 'HDFS_ZKFC_OPTS']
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
  const words = OPTIONS.flatMap(name => (conf.environment(name) ?? '').split(/\s+/))
  const property = (name: string): string | undefined =>
    words
      .findLast(word => word.startsWith(`-Djavax.net.ssl.${name}=`))
      ?.replace(/^[^=]*=["']?(.*?)["']?$/, '$1')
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
