/** Notices that an upgrade has removed the jars that a recorded command line of Java names. */
import type { HostReader, RunOptions } from '../access/host-reader.ts'
import { javaKindOf } from './daemons.ts'

/** Matches the entries through which the scripts of ZooKeeper and Hadoop supply a main class. */
const MAIN_ENTRY = /(?:^|\/)(?:(?:zookeeper|hadoop-hdfs)(?:-\d[^/]*)?\.jar|hadoop\/hdfs\/\*)$/
/** Its arguments are a class file and the entries. A jar has the names of its files in plain text. */
const SEARCH = /* sh */ `for entry; do
  case $entry in
    *'*') grep -qsF -- "$0" "\${entry%?}"*.[jJ][aA][rR] ;;
    *) [ -e "\${entry:-.}/$0" ] || grep -qsF -- "$0" "$entry" ;;
  esac && exit
done
echo absent`

/**
 * Returns a missing entry of the class path that would supply the main class, unless another entry
 * has that class. A missing entry alone proves nothing: zkServer.sh adds many that never exist.
 */
export async function findLostClassPathEntry(
  host: HostReader,
  command: readonly string[],
  options: Required<Pick<RunOptions, 'as' | 'env' | 'cwd'>>,
): Promise<string | undefined> {
  const mainClass = command.find(word => javaKindOf([word]))
  const named = command.findLast((_, at) =>
    /^-(?:cp|classpath|-class-path)$/.test(command[at - 1] ?? ''),
  )
  const entries = (named ?? options.env['CLASSPATH'] ?? '').split(':')
  if (mainClass === undefined) return undefined
  for (const entry of entries.filter(one => MAIN_ENTRY.test(one))) {
    const path = entry.startsWith('/') ? entry : `${options.cwd}/${entry}`
    if (await host.stat(path.replace(/\*$/, ''))) continue
    const file = `${mainClass.replaceAll('.', '/')}.class`
    const { as, cwd } = options
    const { stdout } = await host.run(['/bin/sh', '-c', SEARCH, file, ...entries], { as, cwd })
    return stdout.trim() === 'absent' ? entry : undefined
  }
  return undefined
}
