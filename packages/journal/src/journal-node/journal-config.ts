/** Reads a JournalNode's settings from `hdfs-site.xml`, using Hadoop's keys. */
import { COMMON_KEYS, FRAME_KEYS, httpPolicy, JOURNALNODE_KEYS, QJOURNAL_KEYS } from '@baton/hadoop'
import { ConfigurationError, getNameNodeIds, internalNameServiceId } from '@baton/hadoop'
import { serviceRpcAddress } from '@baton/hadoop'
import type { Configuration } from '@baton/hadoop'
import { parentDirectory } from '@baton/runtime'
import type { Address, Disk } from '@baton/runtime'
import { peersOf } from './sync/quorum-members.ts'
import type { JournalPeers } from './sync/quorum-members.ts'
import { majorityWaitMsMax } from '../qjournal-config.ts'

const EDITS_DIR = JOURNALNODE_KEYS.editsDirectory.key
const CACHE_FRACTION = 'dfs.journalnode.edit-cache-size.fraction'
const READ_AND_WRITE = 0o666

/** The edits directories. Each journal is stored in `<directory>/<journal id>`. */
export interface EditsDirectories {
  /** The directory for all nameservices that do not have their own. */
  readonly common: string
  /** The directories of individual nameservices, by nameservice id. */
  readonly own: ReadonlyMap<string, string>
}

export interface JournalNodeConfig {
  /** The address that the RPC server listens on. It uses the bind host if one is configured. */
  readonly rpcAddress: Address
  /** The configured RPC host, which may differ from the bind host. */
  readonly rpcHost: string
  /** The scheme of the web port that is advertised to clients. */
  readonly httpScheme: 'http' | 'https'
  readonly httpAddress: Address
  /** The address of the HTTPS port, if the JournalNode serves both HTTP and HTTPS. */
  readonly httpsAddress: Address | undefined
  /** The host name of the web port that is advertised to clients. */
  readonly httpHost: string
  readonly editsDirectories: EditsDirectories
  /** Why no new journal may be created in `editsDirectories.common`, if that is so. */
  readonly whyNotCreated?: string | undefined
  /** The permissions of new directories. Files get the same ones without the execute bits. */
  readonly editsModes: { readonly directoryMode: number; readonly fileMode: number }
  /** The size of the edits cache. 0 disables `getJournaledEdits`. */
  readonly cacheBytesMax: number
  readonly requestBytesMax: number
  /** The header `X-Frame-Options` of the web port, unless it is turned off. */
  readonly frameOption: string | undefined
  /** An idle web connection is closed after this long. */
  readonly idleTimeoutMs: number
  /**
   * For each journal in the configuration, the addresses of its JournalNodes. This JournalNode is
   * not necessarily among them.
   */
  readonly peers: readonly JournalPeers[]
  /** The NameNodes that may write each of these journals, by journal id. Empty if unknown. */
  readonly nameNodes: ReadonlyMap<string, readonly Address[]>
  /**
   * How often this JournalNode checks the other JournalNodes for segments that it has missed, or
   * undefined if that synchronization is disabled.
   */
  readonly syncIntervalMs: number | undefined
  /**
   * True if the JournalNode may fill an unformatted journal with a copy from the other
   * JournalNodes, as is needed after a disk loss.
   */
  readonly isRestored: boolean
  /**
   * The longest time that a writer waits for answers from a majority. A JournalNode that has lost
   * its disk waits this long before it restores its journal. Until then, a writer may still count
   * an acknowledgement that the JournalNode sent before the loss, for edits that it no longer has.
   */
  readonly majorityWaitMsMax: number
  /** The bandwidth limit of each `/getJournal` response, or undefined if there is none. */
  readonly sentBytesPerSecMax: number | undefined
  /**
   * The bandwidth limit for downloading a missed segment from another JournalNode, or undefined if
   * there is no limit.
   */
  readonly syncedBytesPerSecMax: number | undefined
}

/** Reads the configuration. Throws a `ConfigurationError` that names the invalid key. */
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
    warn(
      conf.describe(
        CACHE_FRACTION,
        `is a share of the Java heap, which Baton does not have: ${advice}`,
      ),
    )
  }
  const peers = peersOf(conf, warn)
  return {
    rpcAddress: bound(rpc, values.rpcBindHost),
    rpcHost: rpc.host,
    httpScheme: policy.http ? 'http' : 'https',
    httpAddress: policy.http ? bound(http, values.httpBindHost) : httpsAddress,
    httpHost: policy.http ? http.host : https.host,
    httpsAddress: policy.http && policy.https ? httpsAddress : undefined,
    editsDirectories: readEditsDirectories(conf),
    whyNotCreated: whyNotCreated(conf),
    editsModes: { directoryMode, fileMode: directoryMode & READ_AND_WRITE },
    cacheBytesMax: isTailed ? cacheBytes : 0,
    frameOption: values.limitsFrames ? values.frameOption : undefined,
    idleTimeoutMs: values.idleTimeoutMs,
    requestBytesMax: conf.read(FRAME_KEYS.requestBytesMax),
    peers,
    nameNodes: new Map(peers.map(one => [one.journalId, readNameNodes(conf, one)])),
    syncIntervalMs: values.isSynced ? conf.read(COMMON_KEYS.syncIntervalMs) : undefined,
    isRestored: values.isRestored,
    majorityWaitMsMax: majorityWaitMsMax(conf),
    sentBytesPerSecMax: values.sentBytesPerSecMax,
    syncedBytesPerSecMax: values.syncedBytesPerSecMax,
  }
}

/** Hadoop's default is below /tmp, where a reboot or a cleaner would delete the only copies of edits. */
function whyNotCreated(conf: Configuration): string | undefined {
  if (conf.sourceOf(EDITS_DIR) !== 'default') return undefined
  return (
    `${EDITS_DIR} is not set, and this JournalNode creates no journal in the default ${conf.get(EDITS_DIR)},` +
    ' which a reboot may empty. Set that key to a directory on a permanent disk, and restart this JournalNode'
  )
}

function bound({ host, port }: Address, bindHost = host): Address {
  return { host: bindHost, port }
}

/**
 * Reads the edits directory of every nameservice that has a key for it, even if `dfs.nameservices`
 * does not list that nameservice.
 */
export function readEditsDirectories(conf: Configuration): EditsDirectories {
  const own = editsDirectoryKeys(conf).map(key => {
    return [key.slice(EDITS_DIR.length + 1), readEditsDirectory(conf, key)] as const
  })
  return { common: readEditsDirectory(conf, EDITS_DIR), own: new Map(own) }
}

/** Returns the keys that set the edits directory of a single nameservice. */
function editsDirectoryKeys(conf: Configuration): readonly string[] {
  return [...conf.keys()].filter(
    key => key.startsWith(`${EDITS_DIR}.`) && key !== JOURNALNODE_KEYS.directoryMode.key,
  )
}

/**
 * Renames edits directories that Baton 0.1.0 created under the wrong name, and returns their new
 * paths. That version did not decode `file:` URIs, so it used the directory `/a%20b` instead of
 * `/a b` for `file:///a%20b`.
 */
export async function moveLiteralDirectories(
  conf: Configuration,
  disk: Disk,
): Promise<readonly string[]> {
  const moved: string[] = []
  for (const key of [EDITS_DIR, ...editsDirectoryKeys(conf)]) {
    const literal = (conf.getTrimmed(key) ?? '').replace(/^file:\/\//, '').replace(/\/+$/, '')
    const directory = readEditsDirectory(conf, key)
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

function readEditsDirectory(conf: Configuration, key: string): string {
  const directory = (conf.getPath(key) ?? '').replace(/\/+$/, '')
  if (directory.startsWith('/')) return directory
  throw conf.problem(key, 'expected an absolute path')
}

/** A JournalNode works without these addresses, so a missing or invalid one is no error. */
function readNameNodes(conf: Configuration, peers: JournalPeers): readonly Address[] {
  const { nameServiceId = internalNameServiceId(conf) } = peers
  if (nameServiceId === undefined) return []
  try {
    return getNameNodeIds(conf, nameServiceId).map(id => serviceRpcAddress(conf, nameServiceId, id))
  } catch (error) {
    if (error instanceof ConfigurationError) return []
    throw error
  }
}
