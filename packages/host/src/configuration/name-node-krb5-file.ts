/** Finds the krb5.conf that the JVM of this host's NameNode is told to read. */
import { join } from 'node:path'
import { hadoopProcessesOf } from '../daemons/daemons.ts'
import type { HostIo } from '../access/host-io.ts'
import { read } from '../access/readable-files.ts'

const FLAG = /-Djava\.security\.krb5\.conf=["']?([^\s"']+)/g
/** Hadoop puts the NameNode's flags after the common ones, and the last one counts. */
const VARIABLES = [/\bHADOOP_OPTS\+?=/, /\b(HDFS|HADOOP)_NAMENODE_OPTS\+?=/]

/** hadoop-env.sh decides about the next start. A unit's or manager's flag shows in the process. */
export async function findNameNodeKrb5File(
  io: HostIo,
  directory: string,
): Promise<string | undefined> {
  const lines = (await read(join(directory, 'hadoop-env.sh')))
    .replaceAll(/(^|\s)#.*|\\\r?\n/g, '$1')
    .replaceAll(/\$\{?HADOOP_CONF_DIR\}?/g, () => directory)
    .split('\n')
  const named = lastFile(VARIABLES.flatMap(variable => lines.filter(line => variable.test(line))))
  if (named !== undefined && !named.includes('$')) return named
  for (const { args } of await hadoopProcessesOf(await io.host(), ['namenode'])) {
    const file = lastFile(args)
    // A process with its own mounts may have files that cannot be seen from here.
    if (file !== undefined && (await read(file)) !== '') return file
  }
  return undefined
}

function lastFile(texts: readonly string[]): string | undefined {
  return [...texts.join(' ').matchAll(FLAG)].at(-1)?.[1]
}
