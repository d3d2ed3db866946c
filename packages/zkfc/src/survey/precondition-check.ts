/** Fetches the facts that `core/readiness/preconditions.ts` judges. It runs only when a command asks. */
import { askWord, withTls } from '@baton/client'
import { ConfigurationError, fetchText, nameNodeAttribute } from '@baton/hadoop'
import { NamenodeProtocol, unlessOfPeer } from '@baton/hadoop'
import { formatAddress, within } from '@baton/runtime'
import type { Address } from '@baton/runtime'
import type { HaServiceTarget } from '../config/ha-service-target.ts'
import {
  hasMissedUpgrade,
  lacksDirectories,
  lacksWebPorts,
} from '../core/readiness/preconditions.ts'
import type {
  DirectoryFacts,
  EditDirectories,
  JournalWebPorts,
  Preconditions,
  StorageVersions,
} from '../core/readiness/preconditions.ts'
import { TAKEOVER_CHECK_MS } from '../core/readiness/takeover.ts'
import type { UnreachedMember } from '../core/readiness/takeover.ts'
import { decodeJson } from '../storage/stored-json.ts'
import { WriteAccess, type WriteAccessConfig } from '../zookeeper/write-access.ts'
import type { SessionRuntime } from '../zookeeper/zk-session-io.ts'
import { isWebPortClosed, type JournalWebPort } from './journal-web-ports.ts'
import type { Sources } from './surveyor.ts'

export interface PreconditionSources extends Pick<
  Sources,
  'local' | 'others' | 'ipc' | 'access' | 'journal' | 'client'
> {
  readonly runtime: SessionRuntime
  readonly config: WriteAccessConfig
  readonly servers: () => readonly Address[]
  /** The id of the NameNode whose controller holds the lock. */
  readonly lockHolder: () => string | null
  /** Looks at a directory as our NameNode sees it. */
  readonly examineDirectory: (directory: string) => Promise<DirectoryFacts | undefined>
}

const NAME_DIRECTORIES = nameNodeAttribute('NameNodeInfo', 'NameDirStatuses')
const LIMITS = { rpcTimeoutMs: TAKEOVER_CHECK_MS, connectTimeoutMs: TAKEOVER_CHECK_MS }
/**
 * The console asks every second, so a costly check that has found no obstacle rests for this time.
 * `versionRequest` waits for the namespace lock. The check of the directories adds a line to the
 * NameNode's log, and starts a process. That of the web ports sends a request to each.
 */
const AGAIN_MS = 10_000

export class PreconditionCheck {
  readonly #sources: PreconditionSources
  readonly #writeAccess: WriteAccess
  #directoriesDueMs = -Infinity
  #versionsDueMs = -Infinity
  #webPortsDueMs = -Infinity
  // A query that hangs is not repeated, so it occupies at most one process, handler or request.
  readonly #askServers = shared(() => findUnreachedServers(this.#sources))
  readonly #askJournalNodes = shared(() => this.#readJournalNodes())
  readonly #askDirectories = shared(() => this.#readDirectories())
  readonly #askVersions = shared(() => this.#readVersions())
  readonly #askZnodes = shared(async () => {
    const client = this.#sources.client()
    return client && this.#writeAccess.findClosedZnode(client)
  })

  constructor(sources: PreconditionSources) {
    this.#sources = sources
    this.#writeAccess = new WriteAccess(sources.runtime, sources.config)
  }

  async run(): Promise<Preconditions> {
    const { clock } = this.#sources.runtime
    const [servers, journalNodes, editDirectories, versions, closedZnode] = await Promise.all([
      this.#askServers(),
      this.#askJournalNodes(),
      within(clock, TAKEOVER_CHECK_MS, this.#askDirectories()),
      within(clock, TAKEOVER_CHECK_MS, this.#askVersions()),
      within(clock, TAKEOVER_CHECK_MS, this.#askZnodes()),
    ])
    const { journalWebPorts } = journalNodes
    const unreached = [...journalNodes.unreached, ...servers]
    return { unreached, editDirectories, journalWebPorts, versions, closedZnode }
  }

  async #readJournalNodes(): Promise<Pick<Preconditions, 'unreached' | 'journalWebPorts'>> {
    const { journal, ipc } = this.#sources
    const ports = journal?.askEachUsable(ipc, { limitMs: TAKEOVER_CHECK_MS }) ?? []
    const answers = ports.map(async port => (await port) !== undefined)
    const [unreached, journalWebPorts] = await Promise.all([
      listUnreached(this.#sources, 'journalnode', journal?.journalNodes ?? [], answers),
      this.#readWebPorts(ports),
    ])
    return { unreached, journalWebPorts }
  }

  /** A port whose test does not end in time counts as open. An obstacle is never remembered. */
  async #readWebPorts(
    ports: readonly Promise<JournalWebPort | undefined>[],
  ): Promise<JournalWebPorts | undefined> {
    const { runtime, access } = this.#sources
    const { clock, network } = runtime
    if (clock.now() < this.#webPortsDueMs) return undefined
    const ifClosed = async (port: JournalWebPort | undefined): Promise<string | undefined> =>
      port && (await isWebPortClosed({ access, network }, port))
        ? formatAddress(port.address)
        : undefined
    const found = await Promise.all(
      ports.map(port => within(clock, TAKEOVER_CHECK_MS, port.then(ifClosed))),
    )
    const facts = { closed: found.filter(one => one !== undefined), journalNodeCount: ports.length }
    if (!lacksWebPorts(facts)) this.#webPortsDueMs = clock.now() + AGAIN_MS
    return facts
  }

  /** An obstacle is never remembered, so that its repair counts at once. */
  async #readDirectories(): Promise<EditDirectories | undefined> {
    const { clock } = this.#sources.runtime
    if (clock.now() < this.#directoriesDueMs) return undefined
    const directories = await readEditDirectories(this.#sources).catch(unlessOfSiteFile)
    if (directories === undefined || !lacksDirectories(directories))
      this.#directoriesDueMs = clock.now() + AGAIN_MS
    return directories
  }

  /** A missed upgrade is never remembered, so that its repair counts at once. */
  async #readVersions(): Promise<StorageVersions | undefined> {
    const { runtime, local, others, lockHolder } = this.#sources
    const active = others.find(({ ref }) => ref.namenodeId === lockHolder())
    if (active === undefined || runtime.clock.now() < this.#versionsDueMs) return undefined
    const [own, other] = await Promise.all([local, active].map(one => this.#readStorage(one)))
    const isComparable =
      own && other && own.clusterID === other.clusterID && own.namespceID === other.namespceID
    const versions = isComparable
      ? { ownCTime: own.cTime, activeCTime: other.cTime, activeId: active.ref.namenodeId }
      : undefined
    if (versions !== undefined && !hasMissedUpgrade(versions))
      this.#versionsDueMs = runtime.clock.now() + AGAIN_MS
    return versions
  }

  async #readStorage({ address }: HaServiceTarget) {
    const call = this.#sources.ipc.poll(address, NamenodeProtocol.versionRequest, {}, LIMITS)
    return (await call.catch(unlessOfPeer))?.info.storageInfo
  }
}

/** Returns a function that starts `query`, or joins it if it is still running. */
function shared<T>(query: () => Promise<T>): () => Promise<T> {
  let running: Promise<T> | undefined
  return () => (running ??= query().finally(() => (running = undefined)))
}

/** A server that accepts the connection is reached, even if it is too busy to answer. */
function findUnreachedServers(s: PreconditionSources): Promise<readonly UnreachedMember[]> {
  const tools = withTls(s.runtime, s.config.tls)
  const connects = async (server: Address): Promise<boolean> =>
    (await askWord(tools, server, 'srvr')).kind !== 'unreached'
  const servers = s.servers()
  // A single lost packet costs the whole second that an attempt has.
  const answers = servers.map(async server => (await connects(server)) || connects(server))
  return listUnreached(s, 'server', servers, answers)
}

/** A Kerberos login or a lookup can outlast the limit of its request, and must not delay the reply. */
async function listUnreached(
  { runtime }: PreconditionSources,
  part: UnreachedMember['part'],
  addresses: readonly Address[],
  answers: readonly Promise<boolean>[],
): Promise<readonly UnreachedMember[]> {
  const reached = await Promise.all(
    answers.map(one => within(runtime.clock, TAKEOVER_CHECK_MS, one)),
  )
  return addresses
    .filter((_, at) => reached[at] !== true)
    .map(address => ({ part, address: formatAddress(address) }))
}

/** Only the running NameNode knows which directories it uses, and which ones it has given up. */
async function readEditDirectories(s: PreconditionSources): Promise<EditDirectories> {
  const { conf, web: url } = s.local
  const text = (await fetchText({ access: s.access, url }, NAME_DIRECTORIES)) ?? ''
  const { active } = decodeJson<{ active: object }>(text) ?? {}
  const pathsIn = (key: string): readonly string[] =>
    conf.getTrimmedStrings(key).map(uri => uri.replace(/^file:(?:\/\/)?|\/+$/g, ''))
  const sharedPaths = pathsIn('dfs.namenode.shared.edits.dir')
  const required = [...pathsIn('dfs.namenode.edits.dir.required'), ...sharedPaths]
  const inUse = []
  for (const [path, type] of Object.entries(active ?? {})) {
    if (typeof type !== 'string' || !type.includes('EDITS')) continue
    const { fault, headerless } = (await s.examineDirectory(`${path}/current`)) ?? {}
    // In a shared directory, the active NameNode may be about to write that header.
    const own = !sharedPaths.includes(path) && { headerless }
    inUse.push({ path, isRequired: required.includes(path), fault, ...own })
  }
  return { inUse, countMin: conf.getInt('dfs.namenode.edits.dir.minimum', 1) }
}

/** The controller's start does not check the NameNode's own keys, whose variables it may not know. */
function unlessOfSiteFile(error: unknown): undefined {
  if (!(error instanceof ConfigurationError)) throw error
}
