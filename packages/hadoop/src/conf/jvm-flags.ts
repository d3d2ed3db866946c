/** Reads the `-D` flags that Hadoop's scripts would pass to the JVM of a daemon. */

/** The variables with flags for any of the daemons. A later one takes precedence. */
const FOR_ALL = ['JAVA_TOOL_OPTIONS', 'HADOOP_OPTS']

/**
 * Returns the flags for the daemons, by name. `variable` looks up an environment variable. The
 * default is for code that does not know which daemon it runs in.
 */
export function jvmFlags(
  variable: (name: string) => string | undefined,
  daemons: readonly ('JOURNALNODE' | 'ZKFC')[] = ['JOURNALNODE', 'ZKFC'],
): ReadonlyMap<string, string> {
  const own = daemons.flatMap(daemon => [`HADOOP_${daemon}_OPTS`, `HDFS_${daemon}_OPTS`])
  const words = [...FOR_ALL, ...own].flatMap(name => (variable(name) ?? '').split(/\s+/))
  return new Map(
    words.flatMap(word => {
      const [, name, value = ''] = /^-D([^=]+)(?:=["']?(.*?)["']?)?$/.exec(word) ?? []
      return name === undefined ? [] : [[name, value] as const]
    }),
  )
}
