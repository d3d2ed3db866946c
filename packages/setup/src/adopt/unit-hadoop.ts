/** After an upgrade into another directory, the site's unit may still start the old Hadoop. */
import { propertyOf, type Daemon } from '@baton/host/daemons/daemons'
import { tryScript } from '@baton/host/daemons/try-script'
import { unitOf } from '@baton/host/units/systemd'
import { followLinks } from '../operations/account-files.ts'
import type { Host } from '../operations/host.ts'

export async function isSameDirectory(host: Host, one: string, other: string): Promise<boolean> {
  return (await followLinks(host, one)).path === (await followLinks(host, other)).path
}

/**
 * True only if something shows that a stopped unit would start the Hadoop of a running NameNode.
 * `earlier` is the Hadoop that the unit has started before, if that is known.
 */
export async function startsSameHadoop(
  host: Host,
  unit: string,
  { hadoopHome, conf, process }: Daemon,
  earlier?: string,
): Promise<boolean> {
  if (hadoopHome === undefined) return true
  const { program } = await unitOf(host, unit)
  const hdfs = program.replace(/\/sbin\/hadoop-daemon\.sh$/, '/bin/hdfs')
  if (hdfs.endsWith('/hdfs')) {
    const { PATH, JAVA_HOME } = process.env
    const variables = { PATH, JAVA_HOME, HADOOP_CONF_DIR: conf }
    const jvm = await tryScript(host, { hdfs, kind: 'namenode', account: process, variables })
    const home = jvm.ok ? propertyOf(jvm.value, 'hadoop.home.dir') : undefined
    if (home !== undefined) return isSameDirectory(host, home, hadoopHome)
  }
  // An init script needs root and would really start the daemon, so it cannot be tried.
  if ((await host.read(program))?.includes(`${hadoopHome}/`)) return true
  return earlier !== undefined && isSameDirectory(host, earlier, hadoopHome)
}
