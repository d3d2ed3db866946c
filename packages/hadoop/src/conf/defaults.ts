/** The default values and deprecated key names of Hadoop 3.4. */
import { CORE, HDFS, OLD_NAMES } from './gen/hadoop-tables.ts'

/** Returns all keys for which Hadoop has a default value. */
export function keysWithDefault(): readonly string[] {
  return [...new Set([...Object.keys(CORE), ...Object.keys(HDFS)])]
}

/**
 * Returns Hadoop's default for a key. The HDFS defaults and the core defaults are searched one
 * after the other, because merging the two tables would slow down the start of every command.
 */
export function hadoopDefault(key: string): string | undefined {
  return [HDFS, CORE].find(table => Object.hasOwn(table, key))?.[key]
}

const CURRENT_NAMES: ReadonlyMap<string, string> = new Map(Object.entries(OLD_NAMES))

/**
 * Maps a deprecated key name to its current name, under which the value is stored. A key can be set
 * and read under either name, and the value that is set last wins.
 */
export function currentName(key: string): string {
  return CURRENT_NAMES.get(key) ?? key
}
