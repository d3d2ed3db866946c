/**
 * Finds the directories that `dataDir` and `dataLogDir` mean if a path has characters beyond ASCII.
 *
 * ZooKeeper reads zoo.cfg as Latin-1. So in a file that was saved as UTF-8, `/größe` names the
 * directory `/grÃ¶Ã\u009fe` to ZooKeeper, but `/größe` to the operator, who may have created it. A
 * server that chose the wrong spelling would start without its data.
 */
import { DiskError, parseProperties, type Disk } from '@baton/runtime'
import { decodeText, utf8OrLatin1 } from '@baton/security'
import { ConfigError } from './config-error.ts'
import { escaped } from './dynamic-config.ts'

/** The files in `version-2` that show that a server has used the directory of each key. */
const DATA_FILES = { dataDir: /^(snapshot|log)\./, dataLogDir: /^log\./ }
type Key = keyof typeof DATA_FILES

interface ZooCfg {
  readonly file: string
  readonly bytes: Uint8Array
  /** The file as the operator sees it. */
  readonly text: string
  /** The settings of `baton -D`, whose paths have only one spelling. */
  readonly overrides: ReadonlyMap<string, string>
}

export interface DataPath {
  readonly key: Key
  readonly path: string
  readonly warning: string | undefined
}

/**
 * Returns the directory for each key whose path is ambiguous. Throws `ConfigError` if only the
 * operator can tell where the data is.
 */
export async function chooseDataPaths(disk: Disk, zooCfg: ZooCfg): Promise<readonly DataPath[]> {
  const { file, bytes, text, overrides } = zooCfg
  const ofZooKeeper = readAsZooKeeper(bytes)
  const readings = [text, decodeText(bytes, utf8OrLatin1(bytes), { isLossy: true })].map(readAsText)
  const chosen: DataPath[] = []
  for (const key of ['dataDir', 'dataLogDir'] as const) {
    const written = readings.flatMap(values => values.get(key) || [])
    if (written.length === 0 || overrides.has(key) || overrides.has(`zookeeper.${key}`)) continue
    const forNewServer = [...new Set([ofZooKeeper.get(key) || [], written].flat())]
    // ZooKeeper misses a key that follows an invisible character, and then has its logs in dataDir.
    const zooKeepers = ofZooKeeper.get(key) || ofZooKeeper.get('dataDir')
    const spellings = [...new Set([zooKeepers || [], forNewServer].flat())]
    if (spellings.length === 1 && foreignPart(written.join()) === undefined) continue
    const path =
      (await findData(disk, file, key, spellings)) ?? (await findPrepared(disk, forNewServer))
    const line = `${key}=${escaped(path)}`
    const warning =
      `${key}: the server uses "${path}", but programs spell this path in different ways.` +
      ` Write ${line}, which means that directory to ZooKeeper too`
    const isPlain = spellings.length === 1 || (path === zooKeepers && text.includes(line))
    chosen.push({ key, path, warning: isPlain ? undefined : warning })
  }
  return chosen
}

function readAsText(text: string): ReadonlyMap<string, string> {
  return new Map(parseProperties(text).map(one => [one.key.replace(/^zookeeper\./, ''), one.value]))
}

/** The byte 0xa0 ends letters such as `à`. Java keeps it, but `parseProperties` would trim it. */
function readAsZooKeeper(bytes: Uint8Array): ReadonlyMap<string, string> {
  const text = Buffer.from(bytes)
    .toString('latin1')
    .replace(/\xa0|\\u00a0/gi, '\uffff')
  return new Map(
    parseProperties(text).map(one => [one.key, one.value.replaceAll('\uffff', '\xa0')]),
  )
}

/** Returns the only spelling that has data, or undefined if the server is new. */
async function findData(
  disk: Disk,
  file: string,
  key: Key,
  spellings: readonly string[],
): Promise<string | undefined> {
  // A symbolic link may give one directory both names.
  const byRealPath = new Map<string, string>()
  for (const path of spellings) {
    const names = await namesIn(disk, `${path}/version-2`)
    if (!names.some(name => DATA_FILES[key].test(name))) continue
    const real = await disk.realPath(`${path}/version-2`)
    if (!byRealPath.has(real)) byRealPath.set(real, path)
  }
  const used = [...byRealPath.values()]
  if (used.length > 1) {
    const text =
      `${key}: both "${used.join('" and "')}" have data, because programs spell this path in` +
      ' different ways. Keep the directory that the server has used last, and move the other away'
    throw new ConfigError(file, [{ key, text }])
  }
  if (used.length === 1) return used[0]
  for (const path of spellings) await refuseGarbled(disk, file, key, path)
  return undefined
}

/**
 * If its locale is not UTF-8, a JVM writes `?` for a character, or bytes that Node shows as U+FFFD
 * and cannot open. Throws `ConfigError` if there is such a directory in the place of `path`.
 */
async function refuseGarbled(disk: Disk, file: string, key: Key, path: string): Promise<void> {
  const part = foreignPart(path)
  if (part === undefined) return
  const { parent, name } = part
  const outline = (text: string): string => text.replace(/(?:[^\0-\x7f]|\?)+/g, '?')
  const garbled = (await namesIn(disk, parent || '.')).find(
    other => other !== name && /[?\ufffd]/.test(other) && outline(other) === outline(name),
  )
  if (garbled === undefined) return
  const text =
    `${key}: "${path}" has no data, but ZooKeeper may have created "${parent}${garbled}" for this` +
    ' path, because of its locale. Rename that directory to a name in ASCII, and correct this line'
  throw new ConfigError(file, [{ key, text }])
}

/** Returns the spelling for which the operator has prepared the most, or else the first one. */
async function findPrepared(disk: Disk, spellings: readonly string[]): Promise<string> {
  const signs = [
    (path: string) => `${path}/myid`,
    (path: string) => path,
    (path: string) => foreignPart(path)?.path ?? path,
  ]
  for (const sign of signs) {
    for (const path of spellings) {
      if (await disk.stat(sign(path)).then(Boolean, isHidden)) return path
    }
  }
  return spellings[0] ?? ''
}

/** Returns the first directory in a path whose name has a character beyond ASCII. */
function foreignPart(whole: string): { path: string; parent: string; name: string } | undefined {
  const [path, parent = '', name = ''] = /^([\0-\x7f]*\/|)([^/]*[^\0-\x7f][^/]*)/.exec(whole) ?? []
  return path === undefined ? undefined : { path, parent, name }
}

async function namesIn(disk: Disk, directory: string): Promise<readonly string[]> {
  return disk.list(directory).catch((error: unknown) => {
    if (!(error instanceof DiskError) || !['ENOENT', 'EACCES'].includes(error.code)) throw error
    return []
  })
}

/** Commands also run as users who may not look into the server's directory. */
function isHidden(error: unknown): true {
  if (!(error instanceof DiskError) || error.code !== 'EACCES') throw error
  return true
}
