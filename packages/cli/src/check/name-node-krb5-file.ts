/** Finds the krb5.conf that the JVM of this host's NameNode is told to read. */
import { join } from 'node:path'
import { read } from '../shared/io/readable-files.ts'
import { listHadoopProcesses } from '../shared/processes/hadoop-processes.ts'

const FLAG = /-Djava\.security\.krb5\.conf=["']?([^\s"']+)/g
/** Hadoop puts the NameNode's flags after the common ones, and the last one counts. */
const VARIABLES = [/\bHADOOP_OPTS\+?=/, /\b(HDFS|HADOOP)_NAMENODE_OPTS\+?=/]

/** hadoop-env.sh decides about the next start. A unit's or manager's flag shows in the process. */
export async function findNameNodeKrb5File(directory: string): Promise<string | undefined> {
  const lines = (await read(join(directory, 'hadoop-env.sh')))
    .replaceAll(/(^|\s)#.*|\\\r?\n/g, '$1')
    .replaceAll(/\$\{?HADOOP_CONF_DIR\}?/g, () => directory)
    .split('\n')
  const named = lastFile(VARIABLES.flatMap(variable => lines.filter(line => variable.test(line))))
  if (named !== undefined && !named.includes('$')) return named
  for (const { words } of await listHadoopProcesses(['namenode'])) {
    const file = lastFile(words)
    // A process in another container has files that cannot be seen from here.
    if (file !== undefined && (await read(file)) !== '') return file
  }
  return undefined
}

function lastFile(texts: readonly string[]): string | undefined {
  return [...texts.join(' ').matchAll(FLAG)].at(-1)?.[1]
}
