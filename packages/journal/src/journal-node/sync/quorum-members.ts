/** Reads each journal's quorum from the configuration and finds this JournalNode in it. */
import { COMMON_KEYS, configuredHostName, internalNameServiceId, suffixed } from '@baton/hadoop'
import type { Configuration } from '@baton/hadoop'
import { fail, formatAddress, NetworkError, parseAddress, succeed } from '@baton/runtime'
import type { Address, Cancel, Clock, Logger, Network, Result } from '@baton/runtime'

const SHARED_EDITS = 'dfs.namenode.shared.edits.dir'
const RESOLVER = 'dfs.namenode.edits.qjournals.resolver.impl'
const DNS_RESOLVER = 'org.apache.hadoop.net.DNSDomainNameResolver'
const RPC_PORT = 8485
const RETRY_MS = 30_000

export interface JournalPeers {
  readonly journalId: string
  readonly nameServiceId: string | undefined
  /** All JournalNodes of the quorum, including this one. */
  readonly all: readonly Address[]
  /**
   * True if each host name in `all` is a DNS name for several JournalNodes. It must then be
   * expanded into one JournalNode for each address that it resolves to (`resolveJournalNodes`).
   */
  readonly isResolved?: boolean
  /** True if `dfs.internal.nameservices` says that the journal belongs to another cluster. */
  readonly isRemote?: boolean
}

/** Reads the quorums from `dfs.namenode.shared.edits.dir` and warns about invalid values. */
export function peersOf(
  conf: Configuration,
  warn: (text: string) => void,
): readonly JournalPeers[] {
  const found = new Map<string, JournalPeers>()
  const isResolved = isResolvedIn(conf, warn)
  const internal = conf.getTrimmedStrings('dfs.internal.nameservices')
  for (const { key, nameServiceId } of sharedEditsKeys(conf)) {
    const uri = conf.getTrimmed(key) ?? ''
    if (!uri.startsWith('qjournal://')) continue
    try {
      const isRemote =
        internal.length > 0 && nameServiceId !== undefined && !internal.includes(nameServiceId)
      const peers = { ...parseQuorumUri(uri), nameServiceId, ...(isRemote && { isRemote }) }
      // Two clusters may use the same journal id.
      const earlier = found.get(peers.journalId)
      if (earlier !== undefined && (isRemote || !earlier.isRemote)) continue
      found.set(peers.journalId, isResolved ? { ...peers, isResolved } : peers)
    } catch (error) {
      if (!(error instanceof RangeError)) throw error
      warn(conf.describe(key, `${error.message}; segments of this journal are not synchronized`))
    }
  }
  return [...found.values()]
}

/**
 * Adds the nameservice to a journal whose key has no suffix, so that requests can name it. Hadoop's
 * JournalNode chooses a journal's directory by the first request after its start, and keeps it
 * (`JournalNode.getOrCreateJournal`). After a request without the right name, it refuses the
 * NameNode as not formatted. So this fails if the name matters and is unknown.
 */
export function withNameService(
  conf: Configuration,
  peers: JournalPeers,
  named?: string,
): Result<JournalPeers> {
  const local = conf.getTrimmed('dfs.nameservice.id') || internalNameServiceId(conf)
  const nameServiceId = peers.nameServiceId ?? local ?? named
  if (nameServiceId !== undefined) return succeed({ ...peers, nameServiceId })
  const ids = conf.getTrimmedStrings('dfs.nameservices')
  if (!ids.some(id => conf.has(suffixed('dfs.journalnode.edits.dir', id)))) return succeed(peers)
  return fail(
    `the directory of journal ${peers.journalId} depends on its nameservice, which is unknown. ` +
      `Rename the key ${SHARED_EDITS} to ${SHARED_EDITS}.NAMESERVICE`,
  )
}

function isResolvedIn(conf: Configuration, warn: (text: string) => void): boolean {
  if (!conf.read(COMMON_KEYS.resolvesJournalNodes)) return false
  const resolver = conf.getTrimmed(RESOLVER) ?? ''
  if (resolver !== '' && resolver !== DNS_RESOLVER) {
    warn(conf.describe(RESOLVER, 'a Java class cannot be run here: names are resolved by DNS'))
  }
  return true
}

function sharedEditsKeys(
  conf: Configuration,
): readonly { readonly key: string; readonly nameServiceId: string | undefined }[] {
  const keys: { key: string; nameServiceId: string | undefined }[] = []
  const nameServiceIds = conf.getTrimmedStrings('dfs.nameservices')
  for (const nameServiceId of nameServiceIds) {
    keys.push({ key: suffixed(SHARED_EDITS, nameServiceId), nameServiceId })
    for (const id of conf.getTrimmedStrings(suffixed('dfs.ha.namenodes', nameServiceId))) {
      keys.push({ key: suffixed(SHARED_EDITS, nameServiceId, id), nameServiceId })
    }
  }
  // The key without a nameservice suffix is assigned to a nameservice only if there is just one.
  // With several nameservices, it could belong to any of them.
  const only = nameServiceIds.length === 1 ? nameServiceIds[0] : undefined
  return [...keys, { key: SHARED_EDITS, nameServiceId: only }].filter(({ key }) => conf.has(key))
}

/** Parses `qjournal://host:port;host:port/id`. Throws a `RangeError` if the URI is invalid. */
export function parseQuorumUri(uri: string): {
  readonly journalId: string
  readonly all: readonly Address[]
} {
  const found = /^qjournal:\/\/([^/]+)\/([^/?#]+)\/?$/.exec(uri)
  if (found?.[1] === undefined || found[2] === undefined) {
    throw new RangeError(`"${uri}" is not qjournal://host:port;host:port/journal`)
  }
  // Hadoop ignores a semicolon after the last address.
  const addresses = found[1].replace(/;+$/, '').split(/[;,]/)
  const all = addresses.map(text => parseAddress(text, RPC_PORT))
  return { journalId: found[2], all }
}

/**
 * Expands DNS names that stand for several JournalNodes into one address for each (Java
 * `Util.getAddressesList`). Rejects with a `NetworkError`.
 */
export async function resolveJournalNodes(
  network: Pick<Network, 'resolve' | 'reverse'>,
  peers: JournalPeers,
): Promise<JournalPeers> {
  if (peers.isResolved !== true) return peers
  const all = new Map<string, Address>()
  for (const { host, port } of peers.all) {
    const ips = await network.resolve(host)
    const ipv4 = ips.filter(ip => !ip.includes(':'))
    // As in Java, IPv6 addresses are used only if the name has no IPv4 address.
    for (const ip of ipv4.length > 0 ? ipv4 : ips) {
      const address = { host: await configuredHostName({ host: ip }, network), port }
      all.set(formatAddress(address), address)
    }
  }
  const { journalId, nameServiceId } = peers
  return { journalId, nameServiceId, all: [...all.values()] }
}

/** The addresses under which this JournalNode may appear in a quorum. */
export interface OwnAddresses {
  /** The address that the RPC server listens on. */
  readonly bound: Address
  /**
   * The host in `dfs.journalnode.rpc-address`. It can differ from the host in `bound` if a separate
   * bind host is configured.
   */
  readonly advertisedHost: string
  /** The IP addresses of this machine. */
  readonly local: readonly string[]
}

export interface Quorum {
  readonly peers: JournalPeers
  /** The members of the quorum other than this JournalNode. */
  readonly others: readonly Address[]
}

/** Finds this JournalNode in a quorum, or returns the reason why it was not found. */
export async function findQuorum(
  network: Pick<Network, 'resolve' | 'reverse'>,
  named: JournalPeers,
  own: OwnAddresses,
): Promise<Result<Quorum>> {
  const unresolved: string[] = []
  const resolve = async (host: string): Promise<readonly string[]> => {
    try {
      return await network.resolve(host)
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error
      unresolved.push(host)
      return []
    }
  }
  const peers = await resolveJournalNodes({ reverse: ip => network.reverse(ip), resolve }, named)
  const others: Address[] = []
  for (const address of peers.all) {
    const isHere = address.port === own.bound.port && (await isOwn(address.host, own, resolve))
    if (!isHere) others.push(address)
  }
  if (others.length < peers.all.length) return succeed({ peers, others })
  const list = named.all.map(formatAddress).join(', ')
  const why = `none of ${list} is port ${own.bound.port} of an address of this machine`
  return fail(unresolved.length === 0 ? why : `${why}; ${unresolved.join(', ')} cannot be resolved`)
}

async function isOwn(
  host: string,
  { bound, advertisedHost, local }: OwnAddresses,
  resolve: (host: string) => Promise<readonly string[]>,
): Promise<boolean> {
  if (host === bound.host || host === advertisedHost) return true
  return (await resolve(host)).some(ip => ip === bound.host || local.includes(ip))
}

export interface QuorumSearchOptions {
  readonly network: Pick<Network, 'resolve' | 'reverse'>
  readonly clock: Clock
  readonly logger: Logger
  /** Returns the current addresses of this JournalNode. */
  readonly own: () => OwnAddresses
  readonly onFound: (quorum: Quorum) => Promise<void>
}

/**
 * Searches the configured addresses of a quorum for the address of this JournalNode, and retries
 * until it is found. Retries are needed because, while the machine is booting, its name may not
 * resolve and its network may not be up yet.
 */
export class QuorumSearch {
  readonly #options: QuorumSearchOptions
  readonly #peers: JournalPeers
  #cancel: Cancel | undefined
  #searching: Promise<void> = Promise.resolve()
  #isStopped = false
  #lastLogged = ''

  constructor(peers: JournalPeers, options: QuorumSearchOptions) {
    this.#peers = peers
    this.#options = options
  }

  /** Starts the search and resolves after the first attempt. */
  start(): Promise<void> {
    this.#searching = this.#search()
    return this.#searching
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#cancel?.()
    await this.#searching
  }

  async #search(): Promise<void> {
    const { network, clock, logger, own, onFound } = this.#options
    const found = await findQuorum(network, this.#peers, own())
    if (this.#isStopped) return
    if (found.ok) {
      if (this.#lastLogged !== '') logger.info({}, 'this JournalNode has found itself in the list')
      return onFound(found.value)
    }
    // Clusters can share JournalNodes, so the search goes on for a remote journal too.
    if (found.reason !== this.#lastLogged && !this.#peers.isRemote) {
      const text =
        'this JournalNode does not find itself among those of the journal. It checks the list of' +
        ' JournalNodes again every 30 s. Until it finds its own address there, it does not fetch' +
        ' missed segments, and it is not restored after the loss of its disk. Behind NAT, set' +
        ' dfs.journalnode.rpc-address to its address in the list, and set' +
        ' dfs.journalnode.rpc-bind-host to the local address to listen on'
      logger.warn({ why: found.reason }, text)
    }
    this.#lastLogged = found.reason
    this.#cancel = clock.after(RETRY_MS, () => {
      this.#searching = this.#search()
    })
  }
}
