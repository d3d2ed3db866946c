/** Fetches the facts that `core/readiness/preconditions.ts` judges. It runs only when a command asks. */
import { askWord, withTls } from '@baton/client'
import { ConfigurationError, nameNodeAttribute, readBean } from '@baton/hadoop'
import { NamenodeProtocol, unlessOfPeer } from '@baton/hadoop'
import { formatAddress, within } from '@baton/runtime'
import type { Address, Clock } from '@baton/runtime'
import type { HaServiceTarget } from '../config/ha-service-target.ts'
import {
  hasMissedUpgrade,
  isKnown,
  lacksDirectories,
  lacksWebPorts,
} from '../core/readiness/preconditions.ts'
import type {
  Asked,
  DirectoryFacts,
  EditDirectories,
  JournalWebPorts,
  Preconditions,
  StorageVersions,
} from '../core/readiness/preconditions.ts'
import { TAKEOVER_CHECK_MS } from '../core/readiness/takeover.ts'
import type { UnreachedMember } from '../core/readiness/takeover.ts'
import type { Facts } from '../core/survey/facts.ts'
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
  /** Names the active NameNode. A waiting controller does not follow who holds the lock. */
  readonly readBreadcrumb: () => Promise<Facts['breadcrumb']>
  /** Looks at a directory as our NameNode sees it. Resolves to undefined if its process is unknown. */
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
  // A query that hangs is not repeated, so it occupies at most one process, handler or request.
  readonly #askServers = shared(() => findUnreachedServers(this.#sources))
  readonly #askJournalNodes = shared(() => this.#readJournalNodes())
  readonly #askWebPorts = this.#resting(readWebPorts, ports => !lacksWebPorts(ports))
  readonly #askDirectories = shared(
    this.#resting(
      () => readEditDirectories(this.#sources).catch(unlessOfSiteFile),
      directories => !isKnown(directories) || !lacksDirectories(directories),
    ),
  )
  readonly #askVersions = shared(
    this.#resting(
      () => readVersions(this.#sources),
      versions => isKnown(versions) && !hasMissedUpgrade(versions),
    ),
  )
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
      inTime(clock, this.#askDirectories()),
      inTime(clock, this.#askVersions()),
      inTime(clock, this.#askZnodes()),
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
      this.#askWebPorts(this.#sources, ports),
    ])
    return { unreached, journalWebPorts }
  }

  /**
   * Returns a function that runs `query`, or repeats its last result for `AGAIN_MS` if `mayRest`
   * accepts that result. An obstacle is never remembered, so that its repair counts at once.
   */
  #resting<Args extends unknown[], Fact>(
    query: (...args: Args) => Promise<Fact>,
    mayRest: (fact: Fact) => boolean,
  ): (...args: Args) => Promise<Fact> {
    let last: { readonly fact: Fact; readonly dueMs: number } | undefined
    return async (...args) => {
      const { clock } = this.#sources.runtime
      if (last !== undefined && clock.now() < last.dueMs) return last.fact
      const fact = await query(...args)
      if (mayRest(fact)) last = { fact, dueMs: clock.now() + AGAIN_MS }
      return fact
    }
  }
}

/** Returns a function that starts `query`, or joins it if it is still running. */
function shared<T>(query: () => Promise<T>): () => Promise<T> {
  let running: Promise<T> | undefined
  return () => (running ??= query().finally(() => (running = undefined)))
}

async function inTime<Fact>(clock: Clock, query: Promise<Asked<Fact>>): Promise<Asked<Fact>> {
  const answered = query.then(fact => ({ fact }))
  const answer = await within(clock, TAKEOVER_CHECK_MS, answered)
  return answer === undefined ? 'unanswered' : answer.fact
}

async function readWebPorts(
  { runtime: { clock, network }, access }: PreconditionSources,
  ports: readonly Promise<JournalWebPort | undefined>[],
): Promise<JournalWebPorts> {
  const ifClosed = async (port: JournalWebPort | undefined): Promise<Address | undefined> =>
    port && (await isWebPortClosed({ access, network }, port)) ? port.address : undefined
  const found = await Promise.all(ports.map(port => inTime<Address>(clock, port.then(ifClosed))))
  return {
    closed: found.filter(isKnown<Address>).map(formatAddress),
    untestedCount: found.filter(one => one === 'unanswered').length,
    journalNodeCount: ports.length,
  }
}

async function readVersions(s: PreconditionSources): Promise<Asked<StorageVersions>> {
  const breadcrumb = await s.readBreadcrumb()
  if (!breadcrumb?.ok) return 'unanswered'
  const active = s.others.find(({ ref }) => breadcrumb.value.includes(ref.namenodeId))
  if (active === undefined) return undefined
  const readStorage = async ({ address }: HaServiceTarget) => {
    const call = s.ipc.poll(address, NamenodeProtocol.versionRequest, {}, LIMITS)
    return (await call.catch(unlessOfPeer))?.info.storageInfo
  }
  const [own, other] = await Promise.all([s.local, active].map(readStorage))
  if (own === undefined || other === undefined) return 'unanswered'
  if (own.clusterID !== other.clusterID || own.namespceID !== other.namespceID) return undefined
  return { ownCTime: own.cTime, activeCTime: other.cTime, activeId: active.ref.namenodeId }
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
async function readEditDirectories(s: PreconditionSources): Promise<Asked<EditDirectories>> {
  const { conf, web: url } = s.local
  const { bean } = await readBean({ access: s.access, url }, NAME_DIRECTORIES, TAKEOVER_CHECK_MS)
  if (bean === undefined) return 'unanswered'
  const value = bean[NAME_DIRECTORIES.attribute]
  const text = typeof value === 'string' ? value : ''
  const { active } = decodeJson<{ active: object }>(text) ?? {}
  const pathsIn = (key: string): readonly string[] =>
    conf.getTrimmedStrings(key).map(uri => uri.replace(/^file:(?:\/\/)?|\/+$/g, ''))
  const sharedPaths = pathsIn('dfs.namenode.shared.edits.dir')
  const required = [...pathsIn('dfs.namenode.edits.dir.required'), ...sharedPaths]
  const inUse = []
  for (const [path, type] of Object.entries(active ?? {})) {
    if (typeof type !== 'string' || !type.includes('EDITS')) continue
    const examined = await s.examineDirectory(`${path}/current`)
    const { headerless, ...facts } = examined ?? { isUnexamined: true }
    // In a shared directory, the active NameNode may be about to write that header.
    const own = !sharedPaths.includes(path) && { headerless }
    inUse.push({ path, isRequired: required.includes(path), ...facts, ...own })
  }
  return { inUse, countMin: conf.getInt('dfs.namenode.edits.dir.minimum', 1) }
}

/** The controller's start does not check the NameNode's own keys, whose variables it may not know. */
function unlessOfSiteFile(error: unknown): 'unanswered' {
  if (!(error instanceof ConfigurationError)) throw error
  return 'unanswered'
}
