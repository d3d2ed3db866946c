/**
 * Finds keys that hide the existing data of a NameNode or a DataNode. The daemon would start with
 * an empty directory, and Hadoop's own error then suggests a format.
 */
import { effectiveKey, hadoopDefault, localPath, suffixed } from '@baton/hadoop'
import type { Configuration, Identity } from '@baton/hadoop'
import type { Found, Rule } from './findings.ts'
import { about, isSet } from './name-nodes.ts'

const TMP_DIR = 'hadoop.tmp.dir'

/** `ofOldSamples` is where the sample files of releases before 0.5 have put the data. */
const DAEMONS = {
  NameNode: { key: 'dfs.namenode.name.dir', below: 'dfs/name', ofOldSamples: 'name' },
  DataNode: { key: 'dfs.datanode.data.dir', below: 'dfs/data', ofOldSamples: 'tmp/dfs/data' },
} as const

/** The directories of one daemon on this host. */
export interface Storage {
  readonly daemon: keyof typeof DAEMONS
  /** The key that selects `used`. It is not set if only defaults apply. */
  readonly key: string
  readonly used: readonly string[]
  /** The directories that the daemon would use with fewer keys, or with earlier samples. */
  readonly unused: readonly string[]
}

/** `unknown` means that this user may not look into the directory. */
export type Content = 'data' | 'nothing' | 'unknown'

export interface StorageFacts {
  readonly conf: Configuration
  readonly storages: readonly Storage[]
  readonly contents: ReadonlyMap<string, Content>
}

/** Lists the storage of a DataNode and of `nameNodes`. Throws `ConfigurationError`. */
export function listStorages(
  conf: Configuration,
  nameNodes: readonly Identity[],
): readonly Storage[] {
  const all = [
    ...nameNodes.map(identity => storageOf(conf, 'NameNode', identity)),
    storageOf(conf, 'DataNode', { nameserviceId: '', namenodeId: '' }),
  ]
  const used = new Set(all.flatMap(one => one.used))
  return all.map(one => ({ ...one, unused: one.unused.filter(path => !used.has(path)) }))
}

function storageOf(
  conf: Configuration,
  daemon: Storage['daemon'],
  { nameserviceId, namenodeId }: Identity,
): Storage {
  const { key: plain, below, ofOldSamples } = DAEMONS[daemon]
  const own = effectiveKey(conf, plain, nameserviceId, namenodeId)
  const key = isSet(conf, own) || !isSet(conf, TMP_DIR) ? own : TMP_DIR
  const expand = (value: string) => directoriesOf(conf.with([[plain, value]]), plain)
  const byDefault = expand(`\${${TMP_DIR}}/${below}`)
  // The default has the name of the daemon's user, who may not be the one that runs this check.
  const inTmp = expand(`${hadoopDefault(TMP_DIR)}/${below},/tmp/hadoop-hdfs/${below}`)
  if (!isSet(conf, key)) {
    return { daemon, key, used: inTmp, unused: [`/var/lib/hadoop/${ofOldSamples}`] }
  }
  const byKeys = [suffixed(plain, nameserviceId), plain].flatMap(one => directoriesOf(conf, one))
  const used = key === TMP_DIR ? byDefault : directoriesOf(conf, key)
  return { daemon, key, used, unused: [...new Set([...byKeys, ...byDefault, ...inTmp])] }
}

/** Leaves out the entries whose place only the daemon knows, such as relative paths. */
function directoriesOf(conf: Configuration, key: string): readonly string[] {
  const paths = conf.getTrimmedStrings(key).flatMap(entry => {
    // A DataNode's directory may begin with its storage type, such as [SSD].
    const location = entry.replace(/^(?:\[[^\]]*\]\s*)+/, '')
    const isKnown = /^(?:\/|file:\/(?:\/\/|[^/]))/i.test(location) && !location.includes('${')
    return isKnown ? conf.attempt(key, () => localPath(location)) : []
  })
  return [...new Set(paths.map(path => path.replaceAll(/\/+(?=\/|$)/g, '')))]
}

export const STORAGE_RULES: readonly Rule<StorageFacts>[] = [
  {
    name: 'name-directory-hidden',
    severity: 'error',
    find: facts => findHidden(facts, 'NameNode', 'data'),
  },
  {
    name: 'data-directory-hidden',
    // It is unknown whether this host is still meant to run a DataNode.
    severity: 'warning',
    find: facts => findHidden(facts, 'DataNode', 'data'),
  },
  {
    name: 'name-directory-perhaps-hidden',
    severity: 'warning',
    find: facts => findHidden(facts, 'NameNode', 'unknown'),
  },
  {
    name: 'name-directory-temporary',
    severity: 'notice',
    find: ({ conf, storages }) =>
      storages
        .filter(({ daemon, key }) => daemon === 'NameNode' && !isSet(conf, key))
        .map(({ key }) => {
          const why = 'is not set, so the namespace is stored below /tmp, which a reboot may empty'
          const remedy =
            'set it before the first start. If the NameNode has data, stop it and copy its directory to the new place first'
          return about(conf, key, why, remedy)
        }),
  },
]

/** Finds the daemons whose own directories have no data, while an unused one has `content`. */
function findHidden(
  { conf, storages, contents }: StorageFacts,
  kind: Storage['daemon'],
  content: Content,
): readonly Found[] {
  return storages.flatMap(({ daemon, key, used, unused }) => {
    const hidden = unused.filter(path => contents.get(path) === content).join(', ')
    const isEmpty = used.length > 0 && used.every(path => contents.get(path) === 'nothing')
    if (daemon !== kind || hidden === '' || !isEmpty) return []
    const state = content === 'data' ? `has the data of a ${daemon}` : 'this user may not read'
    const why = `${isSet(conf, key) ? 'hides' : 'is not set, and its default hides'} ${hidden}, which ${state}. The ${daemon} would use ${used[0]}, which has no data`
    const remedy =
      content === 'data'
        ? `do not format. Set ${key === TMP_DIR ? DAEMONS[daemon].key : key} to the directory with the data, or move that directory away if it is obsolete`
        : `run the check as the user of the ${daemon}`
    return about(conf, key, why, remedy)
  })
}
