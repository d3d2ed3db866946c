/** What a JournalNode reads of `hdfs-site.xml`, under Hadoop's own keys. */
import { COMMON_KEYS, FRAME_KEYS, httpPolicy, JOURNALNODE_KEYS, QJOURNAL_KEYS } from '@baton/hadoop'
import type { Configuration } from '@baton/hadoop'
import { parentDirectory } from '@baton/runtime'
import type { Address, Disk } from '@baton/runtime'
import { peersOf } from './sync/quorum-members.ts'
import type { JournalPeers } from './sync/quorum-members.ts'
import { majorityWaitMsMax } from '../writer/qjournal-config.ts'

const EDITS_DIR = JOURNALNODE_KEYS.editsDirectory.key
const CACHE_FRACTION = 'dfs.journalnode.edit-cache-size.fraction'
const READ_AND_WRITE = 0o666

/** `<directory>/<journal id>` holds a journal. */
export interface EditsDirectories {
  /** For every nameservice without a directory of its own. */
  readonly common: string
  /** By nameservice. */
  readonly own: ReadonlyMap<string, string>
}

export interface JournalNodeConfig {
  /** Where to listen; the host is the bind host where there is one. */
  readonly rpcAddress: Address
  /** The configured RPC host, which may differ from the bind host. */
  readonly rpcHost: string
  /** The scheme of the web port that is advertised to clients. */
  readonly httpScheme: 'http' | 'https'
  readonly httpAddress: Address
  /** The second web port, if both HTTP and HTTPS are enabled. */
  readonly httpsAddress: Address | undefined
  /** The host others are told. */
  readonly httpHost: string
  readonly editsDirectories: EditsDirectories
  /** The permissions of new directories. Files get the same ones without the execute bits. */
  readonly editsModes: { readonly directoryMode: number; readonly fileMode: number }
  /** The size of the edits cache. 0 disables `getJournaledEdits`. */
  readonly cacheBytesMax: number
  readonly requestBytesMax: number
  /** An idle web connection is closed after this long. */
  readonly idleTimeoutMs: number
  /** The quorums this JournalNode may be one of. */
  readonly peers: readonly JournalPeers[]
  /** How often segments that are missing here are asked for; undefined: never. */
  readonly syncIntervalMs: number | undefined
  /** Whether a blank journal is restored from the others. */
  readonly isRestored: boolean
  /** How long a writer may still count an answer given before this JournalNode lost its disk. */
  readonly majorityWaitMsMax: number
  /** For each answer of `/getJournal`; undefined: no limit. */
  readonly sentBytesPerSecMax: number | undefined
  /** For each segment that the syncer fetches; undefined: no limit. */
  readonly syncedBytesPerSecMax: number | undefined
}

/** Throws `ConfigurationError` naming the key. */
export function readJournalNodeConfig(
  conf: Configuration,
  warn: (text: string) => void = () => {},
): JournalNodeConfig {
  const { directoryMode, cacheBytes, ...values } = conf.readAll(JOURNALNODE_KEYS)
  const { rpc, http, https } = values
  const policy = httpPolicy(conf)
  const httpsAddress = bound(https, values.httpsBindHost)
  const isTailed = conf.read(QJOURNAL_KEYS.isTailed)
  const { key } = JOURNALNODE_KEYS.cacheBytes
  if (isTailed && conf.has(CACHE_FRACTION) && !conf.has(key)) {
    const advice = `${cacheBytes} bytes are used; set ${key} for another size`
    warn(conf.describe(CACHE_FRACTION, `is of a Java heap, and there is none: ${advice}`))
  }
  return {
    rpcAddress: bound(rpc, values.rpcBindHost),
    rpcHost: rpc.host,
    httpScheme: policy.http ? 'http' : 'https',
    httpAddress: policy.http ? bound(http, values.httpBindHost) : httpsAddress,
    httpHost: policy.http ? http.host : https.host,
    httpsAddress: policy.http && policy.https ? httpsAddress : undefined,
    editsDirectories: editsDirectoriesOf(conf),
    editsModes: { directoryMode, fileMode: directoryMode & READ_AND_WRITE },
    cacheBytesMax: isTailed ? cacheBytes : 0,
    idleTimeoutMs: values.idleTimeoutMs,
    requestBytesMax: conf.read(FRAME_KEYS.requestBytesMax),
    peers: peersOf(conf, warn),
    syncIntervalMs: values.isSynced ? conf.read(COMMON_KEYS.syncIntervalMs) : undefined,
    isRestored: values.isRestored,
    majorityWaitMsMax: majorityWaitMsMax(conf),
    sentBytesPerSecMax: values.sentBytesPerSecMax,
    syncedBytesPerSecMax: values.syncedBytesPerSecMax,
  }
}

function bound({ host, port }: Address, bindHost = host): Address {
  return { host: bindHost, port }
}

/** Reads the edits directories of all nameservices, even those not in `dfs.nameservices` here. */
export function editsDirectoriesOf(conf: Configuration): EditsDirectories {
  const own = editsDirectoryKeys(conf).map(key => {
    return [key.slice(EDITS_DIR.length + 1), editsDirectoryOf(conf, key)] as const
  })
  return { common: editsDirectoryOf(conf, EDITS_DIR), own: new Map(own) }
}

/** Returns the keys that set the edits directory of a single nameservice. */
function editsDirectoryKeys(conf: Configuration): readonly string[] {
  return [...conf.keys()].filter(
    key => key.startsWith(`${EDITS_DIR}.`) && key !== JOURNALNODE_KEYS.directoryMode.key,
  )
}

/**
 * Version 0.1.0 took the escapes of a `file:` URI literally: `file:///a%20b` was the directory
 * `/a%20b`. Each one that is still there is moved to where its key points now; returns those.
 */
export async function moveLiteralDirectories(
  conf: Configuration,
  disk: Disk,
): Promise<readonly string[]> {
  const moved: string[] = []
  for (const key of [EDITS_DIR, ...editsDirectoryKeys(conf)]) {
    const literal = (conf.getTrimmed(key) ?? '').replace(/^file:\/\//, '').replace(/\/+$/, '')
    const directory = editsDirectoryOf(conf, key)
    if (literal === directory || !literal.startsWith('/')) continue
    const isThere = [await disk.stat(literal), await disk.stat(directory)]
    if (isThere[0] === undefined || isThere[1] !== undefined) continue
    await disk.makeDirectory(parentDirectory(directory))
    await disk.rename(literal, directory)
    await disk.syncDirectory(parentDirectory(directory))
    moved.push(directory)
  }
  return moved
}

function editsDirectoryOf(conf: Configuration, key: string): string {
  const directory = (conf.getPath(key) ?? '').replace(/\/+$/, '')
  if (directory.startsWith('/')) return directory
  throw conf.problem(key, 'expected an absolute path')
}
