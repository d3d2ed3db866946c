/** Resolves the directories in which HDFS stores its data, also those that come from defaults. */
import { resolve } from 'node:path'
import { effectiveKey, localPath, promoteKeys, type Configuration } from '@baton/hadoop'
import { withDefault } from './site.ts'

export const NAME_DIR = 'dfs.namenode.name.dir'
export const DATA_DIR = 'dfs.datanode.data.dir'
export const JOURNAL_DIR = 'dfs.journalnode.edits.dir'

/** Hadoop's default is below /tmp, so a new NameNode gets this directory instead. */
export const NEW_NAME_DIR = 'file:///var/lib/hadoop/name'

export type Storage = Readonly<Record<'name' | 'data' | 'journal', readonly string[]>>

/** Both ids are empty for a NameNode that has none. Throws `ConfigurationError`. */
export function storageOf(conf: Configuration, nameservice: string, namenodeId: string): Storage {
  return {
    name: nameDirectoriesOf(promoteKeys(conf, nameservice, namenodeId)),
    data: directoriesOf(conf, DATA_DIR),
    journal: directoriesOf(conf, effectiveKey(conf, JOURNAL_DIR, nameservice)),
  }
}

/** Returns the directories in which a NameNode keeps its image. */
export function imageDirectoriesOf(
  conf: Configuration,
  nameservice: string,
  namenodeId: string,
): readonly string[] {
  return directoriesOf(promoteKeys(conf, nameservice, namenodeId), NAME_DIR)
}

/** Returns the key that names the directories of the standby alone. */
export function standbyNameKey(nameservice: string): string {
  return `${NAME_DIR}.${nameservice}.nn2`
}

export function nameDirectoriesOf(conf: Configuration): readonly string[] {
  return [...new Set([NAME_DIR, 'dfs.namenode.edits.dir'].flatMap(key => directoriesOf(conf, key)))]
}

export function directoriesOf(given: Configuration, key: string): readonly string[] {
  const conf = withDefault(given, key)
  return conf.getTrimmedStrings(key).map(entry => {
    // A DataNode's directory may begin with its storage type, such as [SSD].
    const location = entry.replace(/^(?:\[[^\]]*\]\s*)+/, '')
    const path = location.includes('${') ? '' : conf.attempt(key, () => localPath(location))
    if (path.startsWith('/')) return resolve(path)
    throw conf.problem(
      key,
      `${location} depends on how the daemon is started, so a restart could move it.`,
      'Write the absolute path that is in use',
    )
  })
}

export function isTemporary(path: string): boolean {
  return /^(?:\/var)?\/tmp\//.test(path)
}
