import {
  commandCompleter,
  completeFields,
  canonicalHostName,
  ConfigurationError,
  CONTROLLER_KEYS,
  fetchUserTickets,
  getNameNodeIds,
  getNameServiceIds,
  HAServiceProtocol,
  httpPolicy,
  IpcClient,
  isAutomaticFailoverEnabled,
  misspeltNameService,
  mayBeRouters,
  oncePerConfiguration,
  openWebClientTls,
  QJOURNAL_KEYS,
  QJournalProtocol,
  type Configuration,
  type InitiatorCredential,
  type LogIn,
  type WebAccess,
} from '@baton/hadoop'
import type { BuiltCommand } from '@baton/hadoop/cluster-commands'
import { resolveJournalNodes, peersOf, type JournalPeers } from '@baton/journal'
import {
  ignoring,
  assert,
  formatAddress,
  isIpLiteral,
  NetworkError,
  parseAddress,
} from '@baton/runtime'
import type { Address, GetWebTicket, Network, Runtime } from '@baton/runtime'
import { ControlClient, createTarget, stateDirectories, TAKEOVER_ANSWER_MS } from '@baton/zkfc'
import type { EventsPage, EventsRequest, HaServiceTarget, TakeoverVerdict } from '@baton/zkfc'
import { completeAdvice } from '../core/advice.ts'
import { CALL_LIMITS } from './answer-of.ts'
import { findExitDuringScript } from './name-nodes/exit-during-script.ts'
import { askController } from './name-nodes/ask-controller.ts'
import { askJournalNodes, type PendingWriter } from './journal-nodes/ask-journal-nodes.ts'
import {
  askNameNode,
  askState,
  askDataNodes,
  askIsManual,
  askDetails,
} from './name-nodes/ask-name-node.ts'
import type { NameNodeTools } from './name-nodes/ask-name-node.ts'
import { askCoordination, openCoordination, type Coordination } from './servers/coordination.ts'
import type {
  Caller,
  JournalNodeFacts,
  NameNodeFacts,
  NameserviceFacts,
} from '../core/facts/facts.ts'
import { FencingRehearsal } from './name-nodes/fencing-rehearsal.ts'
import { findLogSubjects, type LogSubject } from '../core/status/findings/log-subjects.ts'
import { listSilentPorts, type LocalPort } from '../core/status/evidence/daemons.ts'
import type { Finding } from '../core/status/rules/index.ts'
import { findKubernetes, hostSetupReader, isThisHost, type ReadUnits } from './hosts/host-setup.ts'
import { listOtherNameNodeHosts } from './hosts/other-nameservices.ts'
import { adviceOnRights } from './advice-on-rights.ts'
import { lastActiveReader } from './name-nodes/last-active.ts'
import { LoadSpeeds } from './name-nodes/load-speeds.ts'
import { readListeners } from './hosts/local-listeners.ts'
import { areBeyondDoubt, NamespaceReader } from './name-nodes/namespace-reader.ts'
import { askPartyLists } from './party-lists.ts'
import { withPlacement } from './hosts/placement.ts'
import { isSuperuserAt, RemoteStalls } from './name-nodes/remote-stalls.ts'
import type { ServerSessions } from './servers/server-sessions.ts'
import { withoutRepeatedAnswers } from './hosts/shared-hosts.ts'
import { addDifferences } from './name-nodes/standby-comparison.ts'
import { SwitchoverQueries } from './name-nodes/switchover-queries.ts'
import { AnswerCache } from './answer-cache.ts'
import { findWritersList } from '../core/spare/lists.ts'
import { readOwnId } from '../core/check/identity-rules.ts'
import { runsJava } from '../core/status/advice/commands.ts'
import { isSuperuser } from '../core/status/evidence/denials.ts'
import { listClaimants } from '../core/status/evidence/identity.ts'
import { ADVICE_WITHOUT_HA } from '../core/status/rules/conversion.ts'
import { buildStatus, type StatusJson } from '../core/status/verdict/status.ts'
import {
  allServers,
  causeOf,
  collectProofs,
  isActive,
  isBusy,
  isLate,
  isRefused,
  reportOf,
  unlessStuck,
  valueOf,
} from '../core/facts/answers.ts'

interface NameserviceWatchOptions {
  readonly runtime: Runtime
  readonly conf: Configuration
  readonly nameservice: string
  /** Shared by the watches of a command, which closes them. */
  readonly sessions: ServerSessions
  /** Shared by the watches of a command. */
  readonly readUnits: ReadUnits
  readonly hostCache: AnswerCache
  /** The user name that the servers see. */
  readonly user: string
  /** The Kerberos login, if Kerberos is on. The field `user` is then used only in messages. */
  readonly logIn?: LogIn | undefined
  readonly webTicket?: GetWebTicket | undefined
  /** The source of the tickets of `logIn` and `webTicket`. The default is the user's ticket cache. */
  readonly credential?: InitiatorCredential
  readonly caller?: Caller
  /** The command that a denied caller is advised to repeat. The default is `status`. */
  readonly command?: BuiltCommand | undefined
  /** Until this time, the watch may wait for the user's Kerberos tickets before it is ready. */
  readonly ticketsUntilMs?: number | undefined
  /** The environment variables with which the fencing methods run. */
  readonly environment: Readonly<Record<string, string | undefined>>
  /** The IP addresses of this host. */
  readonly localAddresses: readonly string[]
  /** Makes polls reuse answers of the NameNodes' web ports. Only for a program that acts on none. */
  readonly reusesBeans?: boolean
  /** Lets findings quote the output of scripts, if the caller may see it. */
  readonly wantsOutput?: boolean
  /** Reading another process can block, so only a poll that a person has asked for calls this. */
  readonly findPortOwners?: (ports: readonly LocalPort[]) => Promise<NameserviceFacts['portOwners']>
  /** Returns the command that starts a NameNode. The default is Hadoop's own script. */
  readonly startCommand?: ((namenodeId: string) => string) | undefined
}

/** How a poll looks for stalls where no controller reports them. */
export interface StallQuery {
  /** Waits until it is clear whether waiting calls are a stall. A repeated poll need not. */
  readonly isPatient: boolean
  readonly mayDump: boolean
}

type AskedNameNode = Omit<NameNodeFacts, 'fencing'>

interface WatchedNameNode {
  readonly target: HaServiceTarget
  readonly isLocal: boolean
  readonly fencing: FencingRehearsal
}

/** Queries all components of one nameservice in parallel each time `poll` is called. */
export class NameserviceWatch {
  readonly #options: NameserviceWatchOptions
  readonly #tools: NameNodeTools
  /** Like `#tools`, but for the readings that every poll repeats. */
  readonly #pollTools: NameNodeTools
  readonly #control: ControlClient
  readonly #nameNodes: readonly WatchedNameNode[]
  readonly #stalls = new Map<string, RemoteStalls>()
  #isClosed = false
  readonly #coordination: Coordination | undefined
  readonly #journal: JournalPeers | undefined
  readonly #speeds: LoadSpeeds
  readonly #namespaces: readonly NamespaceReader[]
  /** The facts of the latest poll that has found a problem. */
  #troubled: NameserviceFacts | undefined
  #setup: ReturnType<typeof hostSetupReader> | undefined
  readonly #lastActive: ReturnType<typeof lastActiveReader>

  private constructor(
    options: NameserviceWatchOptions,
    nameNodes: readonly WatchedNameNode[],
    coordination: Coordination | undefined,
    journal: JournalPeers | undefined,
    httpsNetwork: Network | undefined,
    cache: AnswerCache,
  ) {
    const { runtime, user, logIn, webTicket } = options
    this.#options = options
    this.#nameNodes = nameNodes
    this.#coordination = coordination
    this.#journal = journal
    const client = new IpcClient(runtime, {
      user,
      callerContext: 'CLI',
      ...(logIn && { logIn }),
    })
    const simpleLogin = { userName: user, demandedBy: new Set<string>() }
    const web = { ...runtime, httpsNetwork, ticketFor: webTicket, simpleLogin }
    this.#tools = { client, clock: runtime.clock, web, cache }
    const recent = options.reusesBeans ? { read: cache.reuseBean.bind(cache) } : undefined
    this.#pollTools = { ...this.#tools, web: { ...web, recent } }
    this.#speeds = new LoadSpeeds(this.#tools)
    this.#namespaces = nameNodes.map(
      ({ target, isLocal }) =>
        new NamespaceReader(this.#tools, target, isLocal ? runtime.disk : undefined),
    )
    this.#control = new ControlClient(client, CALL_LIMITS)
    this.#lastActive = lastActiveReader({
      runtime,
      nameservice: options.nameservice,
      nodes: this.nameNodeIds,
      sessionTimeoutMs: options.conf.read(CONTROLLER_KEYS.sessionTimeoutMs),
      directories: stateDirectories(options.conf),
      askEvents: async id => (await this.askEvents(id, {}))?.events ?? [],
    })
  }

  /**
   * Creates the watch from the configuration, without connecting to any server. Rejects with
   * `ConfigurationError` if the configuration is invalid.
   */
  static async create(options: NameserviceWatchOptions): Promise<NameserviceWatch> {
    const { conf, nameservice, runtime } = options
    const ids = getNameNodeIds(conf, nameservice)
    if (ids.length === 0) {
      const key = `dfs.ha.namenodes.${nameservice}`
      const misspelt = misspeltNameService(conf, nameservice)
      throw new ConfigurationError([
        misspelt ??
          conf.explain(key, 'there is no failover without two NameNodes;', `${ADVICE_WITHOUT_HA}`),
      ])
    }
    const targets = await Promise.all(
      ids.map(namenodeId =>
        createTarget(conf, { nameserviceId: nameservice, namenodeId }, runtime.network),
      ),
    )
    const cache = new AnswerCache(runtime.clock)
    const nameNodes = await describeNameNodes(options, targets, cache)
    const isAutomatic = isAutomaticFailoverEnabled(conf, nameservice)
    const coordination = isAutomatic ? await openCoordination(options, targets, cache) : undefined
    const journal = await findJournalPeers(options)
    const httpsNetwork = await openHttpsNetwork(options)
    const addresses = targets.map(({ address }) => address)
    await lookUpAll(options, [
      ...addresses,
      ...(coordination?.servers ?? []),
      ...(journal?.all ?? []),
    ])
    await fetchTickets(options, targets, { coordination, journal })
    return new NameserviceWatch(options, nameNodes, coordination, journal, httpsNetwork, cache)
  }

  /** Without `stalls`, the status ignores them, and takes no samples of the NameNodes. */
  async poll(stalls?: StallQuery): Promise<StatusJson> {
    const status = await this.#judge(await this.observe(stalls), stalls)
    const { conf } = this.#options
    const findings = status.findings.map(one => completeAdvice(conf, one))
    const complete = commandCompleter(conf, status.nameservice)
    const hostLoss = status.hostLoss && completeFields(complete, status.hostLoss, ['remedy'])
    return { ...status, findings, hostLoss }
  }

  /** Reads the facts from which `poll` builds the status. */
  async observe(stalls?: StallQuery): Promise<NameserviceFacts> {
    const { runtime, nameservice, conf, user, caller, command, hostCache } = this.#options
    const { clock } = runtime
    const { cache } = this.#tools
    const ownConf = this.#nameNodes[0]?.target.conf ?? conf
    const askedNameNodes = this.#askNameNodes()
    const askNamespaces = async (isInDoubt: boolean) => {
      const nodes = await askedNameNodes
      const claimants = listClaimants(isInDoubt ? await this.#withNamespaceIds(nodes) : nodes)
      return claimants.flatMap(({ namespace }) => namespace ?? [])
    }
    const writer = { askNamespaces, isActive: askedNameNodes.then(nodes => nodes.some(isActive)) }
    const [nameNodes, coordination, journalNodes] = await Promise.all([
      askedNameNodes
        .then(nodes => addDifferences({ ...this.#tools, conf: ownConf }, nodes))
        .then(nodes => this.#speeds.addTo(nodes)),
      askCoordination(this.#coordination, runtime, cache),
      this.#journal && this.#askJournalNodes(this.#journal, writer),
    ])
    const reports = nameNodes.flatMap(({ controller }) => reportOf(controller) ?? [])
    const holder = coordination.election && valueOf(coordination.election)?.lock?.namenodeId
    const observed = stalls
      ? await Promise.all(nameNodes.map(node => this.#withService(node, nameNodes, holder, stalls)))
      : nameNodes
    const lastActive = nameNodes.some(isActive) ? undefined : await this.#lastActive(reports)
    const answers: NameserviceFacts = {
      lastActive,
      nameservice,
      atMs: clock.wallTime(),
      adviceOnRights: adviceOnRights(conf, caller ?? { name: user, isNameNode: false }, command),
      caller,
      nameNodes: observed,
      mayDump: stalls?.mayDump,
      ...coordination,
      journalNodes,
      sharedHosts: listOtherNameNodeHosts(conf, nameservice).filter(host =>
        nameNodes.some(one => one.host === host),
      ),
      mayBeRouters: mayBeRouters(conf, nameservice),
      ownId: readOwnId(conf, nameservice),
      listeners: await hostCache.reuse('listeners', '', () => readListeners(runtime.disk)),
      slowLookups: runtime.network
        .slowLookups()
        .filter(
          ({ name, isServerSlow, hasFailed }) => isServerSlow || (hasFailed && !isIpLiteral(name)),
        ),
      kubernetes: findKubernetes(this.#options.environment),
      misconfigured: this.#coordination?.misconfigured ?? '',
      sessionTimeoutMs:
        (coordination.election && valueOf(coordination.election)?.sessionTimeoutMs) ||
        conf.read(CONTROLLER_KEYS.sessionTimeoutMs),
      healthTimeoutMs: this.#healthTimeoutMs,
      connectionLimit: Number(conf.getTrimmed('ipc.server.max.connections')) || undefined,
      tailsInProgress: this.#options.conf.read(QJOURNAL_KEYS.isTailed),
      deleteBreadcrumbCommand: this.#coordination?.deleteBreadcrumbCommand,
    }
    const viewpoint = { runtime, localAddresses: this.#options.localAddresses }
    return withPlacement(viewpoint, await this.#withLists(answers, writer))
  }

  /** Advice depends on how this host runs the daemons, which is read only if there is advice to give. */
  async #judge(facts: NameserviceFacts, stalls: StallQuery | undefined): Promise<StatusJson> {
    const status = buildStatus(facts)
    const needsSetup = (one: Finding): boolean =>
      one.severity !== 'notice' || findLogSubjects(facts, one).length > 0
    if (!status.findings.some(needsSetup)) return status
    this.#setup ??= hostSetupReader(this.#options, facts)
    const ports = stalls ? listSilentPorts(facts) : []
    const findOwners = async () => this.#options.findPortOwners?.(ports)
    const key = ports.map(({ address }) => address).join()
    const [setup, portOwners] = await Promise.all([
      this.#setup(),
      ports.length > 0 ? this.#options.hostCache.reuse('portOwners', key, findOwners) : undefined,
    ])
    this.#troubled = { ...facts, setup, portOwners }
    return buildStatus(this.#troubled)
  }

  /** Lists the daemons whose logs belong to a finding of the latest poll. */
  logSubjectsOf(finding: Finding): readonly LogSubject[] {
    return this.#troubled === undefined ? [] : findLogSubjects(this.#troubled, finding)
  }

  get nameservice(): string {
    return this.#options.nameservice
  }

  /** Undefined if the shared edits are not on JournalNodes. */
  get journalId(): string | undefined {
    return this.#journal?.journalId
  }

  /** Reaches web ports with the caller's login, and never reuses an answer. */
  get web(): WebAccess {
    return this.#tools.web
  }

  get nameNodeIds(): readonly string[] {
    return this.#nameNodes.map(({ target }) => target.ref.namenodeId)
  }

  /** Fetches events from a NameNode's controller. Resolves with undefined if that fails. */
  async askEvents(namenodeId: string, request: EventsRequest): Promise<EventsPage | undefined> {
    const target = this.#targetOf(namenodeId)
    if (target === undefined || this.#coordination === undefined) return undefined
    const answer = await this.#control.getEvents(target.zkfcAddress, request)
    return answer.kind === 'answered' ? answer.value : undefined
  }

  queriesOf(namenodeId: string): SwitchoverQueries {
    const target = this.#targetOf(namenodeId)
    assert(target !== undefined, 'only a configured NameNode takes part in a switchover')
    return new SwitchoverQueries(this.#tools, target, this.#healthTimeoutMs)
  }

  /** Ends the sampling that a poll with `stalls` has begun. Another such poll begins it anew. */
  stopSampling(): void {
    for (const stalls of this.#stalls.values()) stalls.close()
    this.#stalls.clear()
  }

  #targetOf(namenodeId: string): HaServiceTarget | undefined {
    return this.#nameNodes.find(({ target }) => target.namenodeId === namenodeId)?.target
  }

  get #healthTimeoutMs(): number {
    return this.#options.conf.read(CONTROLLER_KEYS.healthTimeoutMs)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.stopSampling()
    this.#tools.client.close()
    await this.#coordination?.close()
  }

  /** Adds whether the NameNode serves its clients. `holder` has the lock of the election. */
  async #withService(
    node: NameNodeFacts,
    all: readonly NameNodeFacts[],
    holder: string | undefined,
    { isPatient, mayDump }: StallQuery,
  ): Promise<NameNodeFacts> {
    const { id, status, controller } = node
    const report = reportOf(controller)
    const target = this.#targetOf(id)
    const mayCollect = isLate(status) && controller?.answer.kind === 'answered'
    const isNeeded = (status.kind === 'answered' || mayCollect) && !report
    if (!isNeeded || !target || this.#isClosed) {
      this.#stalls.get(id)?.close()
      this.#stalls.delete(id)
      return { ...node, service: report?.service }
    }
    const { client: ipc, web: access } = this.#tools
    const { runtime } = this.#options
    const options = { runtime, ipc, target, web: { access, url: target.web }, mayDump }
    const stalls = this.#stalls.get(id) ?? new RemoteStalls(options)
    this.#stalls.set(id, stalls)
    const hasRole = isActive(node) || (mayCollect && id === holder)
    const service = await stalls.ask(hasRole, isPatient, isSuperuserAt(node, all))
    // Waits that are too short for a stall get a dump too, unless the poll is one of many.
    const isUnexplained = isActive(node) && isBusy(node) && !service.stall && !service.heapWarning
    const handlers =
      mayDump && isPatient && isUnexplained ? await stalls.locateHandlers() : undefined
    return { ...node, service, handlers }
  }

  /** Adds the lists of the NameNodes and controllers. */
  async #withLists(facts: NameserviceFacts, writer: PendingWriter): Promise<NameserviceFacts> {
    const { nameNodes, coordinationServers, journalNodes = [] } = facts
    const journalnode = journalNodes.map(({ address }) => address)
    const server = allServers(facts).map(({ address }) => address)
    const configured = this.#coordination?.servers.map(formatAddress) ?? []
    const { runtime, localAddresses } = this.#options
    const told = await askPartyLists({ ...this.#pollTools, runtime, localAddresses }, nameNodes, {
      configured: { journalnode, server: configured },
      asked: { journalnode, server },
      sharedNames: facts.sharedNames ?? {},
      voters: facts.lists?.[0]?.addresses ?? [],
      observers: coordinationServers
        .filter(({ answer }) => valueOf(answer)?.mode === 'observer')
        .map(({ address }) => address),
      onlyServer: configured.length === 1 && server.length > 1 ? configured[0] : undefined,
    })
    return this.#withJournalNodesOfLists(
      { ...facts, lists: [...(facts.lists ?? []), ...told] },
      writer,
    )
  }

  /** Asks the JournalNodes that only the daemons' lists name, and makes the writer's the members. */
  async #withJournalNodesOfLists(
    facts: NameserviceFacts,
    writer: PendingWriter,
  ): Promise<NameserviceFacts> {
    const { lists = [], journalNodes: configured = [], differingFiles = [] } = facts
    const journal = this.#journal
    if (journal === undefined) return facts
    const ask = async (all: readonly string[]): Promise<readonly JournalNodeFacts[]> =>
      all.length === 0
        ? []
        : this.#askJournalNodes({ ...journal, all: all.map(one => parseAddress(one)) }, writer)
    const addresses = configured.map(({ address }) => address)
    const written = findWritersList(facts)?.addresses ?? addresses
    const isSame =
      written.length === addresses.length && written.every(one => addresses.includes(one))
    const named = lists.flatMap(list => (list.part === 'journalnode' ? list.addresses : []))
    // The writer's JournalNodes are asked together, because only a comparison shows which of them lag.
    const [own, others] = await Promise.all([
      ask(isSame ? [] : written),
      ask([...new Set(named)].filter(one => !addresses.includes(one) && !written.includes(one))),
    ])
    // If none of them answers, the NameNodes may know the JournalNodes from another network.
    const members = own.some(({ answer }) => answer.kind !== 'silent') ? own : configured
    const isFurther = ({ address }: JournalNodeFacts): boolean =>
      !members.some(one => one.address === address)
    const files = { part: 'journalnode', party: 'files', name: '', addresses } as const
    return {
      ...facts,
      journalNodes: members,
      furtherJournalNodes: [...configured, ...own, ...others].filter(isFurther),
      differingFiles: isSame ? differingFiles : [...differingFiles, files],
    }
  }

  /** Those that seem to lag are queried twice, so the previous answer may replace a slow one. */
  #askJournalNodes(
    peers: JournalPeers,
    writer: PendingWriter,
  ): Promise<readonly JournalNodeFacts[]> {
    const { runtime, conf } = this.#options
    const asked = askJournalNodes({ ...this.#tools, conf }, peers, writer)
    return this.#tools.cache.orLast(
      `journal at ${peers.all.map(formatAddress).join()}`,
      asked.then(nodes => withoutRepeatedAnswers(runtime, nodes)),
    )
  }

  async #askNameNodes(): Promise<readonly NameNodeFacts[]> {
    const [answers, contacts] = await Promise.all([
      Promise.all(this.#nameNodes.map((part, at) => this.#askNameNode(part, at))),
      askDataNodes(
        this.#pollTools,
        this.#nameNodes.map(({ target }) => target),
      ),
    ])
    const wereReused = this.#tools.cache.followNameNodes(
      answers.map(({ status }) => valueOf(status) ?? causeOf(status)),
    )
    // The reused attributes of a NameNode that has just exited would show that it still runs.
    if (wereReused && answers.some(({ status }) => isRefused(status))) return this.#askNameNodes()
    const first = answers.map((node, at) => ({ ...node, dataNodes: contacts[at] }))
    const active = first.flatMap((node, at) => (isActive(node) ? [at] : []))
    const settled = active.length < 2 ? first : await this.#askActiveAgain(first, active)
    const found = areBeyondDoubt(settled) ? settled : await this.#withNamespaceIds(settled)
    // Only the HDFS superuser may call monitorHealth. So if a NameNode answered that call, this
    // process is taken to run as the same user as the controllers, unless that is known to be wrong.
    const isControllerUser = isSuperuser(found) && !this.#options.caller?.isOtherAccount
    return Promise.all(
      this.#nameNodes.map(async ({ fencing, target }, at) => {
        const node = found[at]
        assert(node !== undefined, 'every NameNode must have been queried')
        // Skip the fencing dry run for a NameNode that does not answer. If its host is down, the
        // dry run would only wait for its timeout.
        const silence = node.status.kind === 'silent' ? 'it does not answer' : undefined
        const isRehearsed = collectProofs(found, node.id).length > 0
        const whyNot = isRehearsed ? 'the controllers rehearse it' : silence
        const asked = fencing.ask(
          isControllerUser ? whyNot : "only the controllers' user can test them",
          this.#findHadoopFencer(found, node),
        )
        const [rehearsal, details] = await Promise.all([
          this.#tools.cache.orLast(`fencing of ${node.id}`, asked),
          askDetails(this.#tools, this.#pollTools.web, target, { node, all: found }),
        ])
        return { ...node, ...details, fencing: rehearsal }
      }),
    )
  }

  async #askNameNode(
    { target }: WatchedNameNode,
    at: number,
  ): Promise<Omit<AskedNameNode, 'dataNodes'>> {
    const { cache } = this.#tools
    const { conf, nameservice, wantsOutput } = this.#options
    const otherNameservices = getNameServiceIds(conf).filter(one => one !== nameservice)
    const id = target.ref.namenodeId
    const [own, isManual, controller] = await Promise.all([
      askNameNode(this.#pollTools, target),
      this.#coordination && askIsManual(this.#tools, target),
      this.#coordination &&
        cache.orLast(
          `controller of ${id}`,
          askController(this.#control, target.zkfcAddress, { wantsOutput, otherNameservices }),
          ({ answer }) => answer.kind !== 'answered',
        ),
    ])
    const address = formatAddress(target.zkfcAddress)
    const report = controller && valueOf(controller.answer)
    const status = unlessStuck(
      own.status,
      report?.namenodeId === id ? report : undefined,
      this.#healthTimeoutMs,
    )
    const mayTakeOver = !isLate(status) && !isActive({ status })
    const takeover =
      mayTakeOver && report
        ? await cache.orLast(`takeover by ${id}`, this.#askTakeover(target))
        : undefined
    // The exit calls the failover off, so the report shows neither fencing nor a last failover.
    const hasExited = isRefused(status) && report?.namenodeId === id
    return {
      id,
      exitDuringScript: hasExited ? await this.#askExit(id) : undefined,
      address: formatAddress(target.address),
      host: target.address.host,
      webUrl: target.web,
      startCommand: this.#options.startCommand?.(id),
      ...own,
      namespace: await this.#namespaces[at]?.read(own),
      isManual,
      status,
      controller: controller === undefined ? undefined : { address, ...controller, takeover },
    }
  }

  #askExit(id: string): Promise<NameNodeFacts['exitDuringScript']> {
    return this.#tools.cache.reuse('exitDuringScript', id, async () =>
      findExitDuringScript((await this.askEvents(id, {}))?.events ?? []),
    )
  }

  #withNamespaceIds<T extends AskedNameNode>(nodes: readonly T[]): Promise<readonly T[]> {
    return Promise.all(
      nodes.map(async (node, at) => ({
        ...node,
        namespace: await this.#namespaces[at]?.complete(node),
      })),
    )
  }

  /** Returns the NameNode of this host whose controller would fence `target`, if that is Hadoop's. */
  #findHadoopFencer(
    nameNodes: readonly AskedNameNode[],
    target: AskedNameNode,
  ): string | undefined {
    const own = nameNodes.find((node, at) => node !== target && this.#nameNodes[at]?.isLocal)
    const known = own?.controller?.software?.implementation
    const isJava = known ? known === 'java' : runsJava({ nameNodes }, 'zkfc')
    return isJava ? own?.id : undefined
  }

  /** This request is separate, so that a slow check does not make the controller seem to hang. */
  async #askTakeover({ ref, zkfcAddress }: HaServiceTarget): Promise<TakeoverVerdict | undefined> {
    const limits = { ...CALL_LIMITS, rpcTimeoutMs: TAKEOVER_ANSWER_MS + CALL_LIMITS.rpcTimeoutMs }
    const control = new ControlClient(this.#tools.client, limits)
    const request = { checksTakeover: true, checksPreconditions: true }
    const answer = await control.getControllerStatus(zkfcAddress, request)
    if (answer.kind === 'answered') return answer.value.takeover
    if (answer.kind !== 'silent') return undefined
    // The lost answer may name an obstacle. A wrong MTU stops this long answer as it stops the edits.
    const text = `the controller of ${ref.namenodeId} answers only some requests`
    return { isPossible: false, isConfirmed: false, obstacles: [{ kind: 'election', text }] }
  }

  /**
   * Checks whether several NameNodes really are active at once. One "active" answer could be from
   * before a failover and another from after it. So these NameNodes are queried one after the
   * other, and the first one again at the end. All of them must still report active.
   */
  async #askActiveAgain(
    found: readonly AskedNameNode[],
    active: readonly number[],
  ): Promise<readonly AskedNameNode[]> {
    const nodes = [...found]
    for (const at of [...active, ...active.slice(0, 1)]) {
      const node = nodes[at]
      const target = this.#nameNodes[at]?.target
      if (node === undefined || target === undefined) continue
      nodes[at] = { ...node, status: await askState(this.#tools, target) }
    }
    return nodes
  }
}

/** Looks up all hosts before the first query, so that a slow name server does not look like a silent host. */
async function lookUpAll(
  { runtime: { network }, logIn }: NameserviceWatchOptions,
  addresses: readonly Address[],
): Promise<void> {
  const lookUp = (host: string): Promise<unknown> =>
    logIn === undefined ? network.resolve(host) : canonicalHostName(host, network)
  // The queries report a name that does not resolve.
  await Promise.allSettled(addresses.map(({ host }) => lookUp(host)))
}

async function fetchTickets(
  { conf, runtime, ticketsUntilMs, credential = 'ticketCache' }: NameserviceWatchOptions,
  targets: readonly HaServiceTarget[],
  {
    coordination,
    journal,
  }: { coordination: Coordination | undefined; journal: JournalPeers | undefined },
): Promise<void> {
  if (ticketsUntilMs === undefined) return
  const journalNodes = journal?.all ?? []
  const peers = [
    ...targets.map(({ address }) => ({ protocol: HAServiceProtocol.name, address })),
    ...journalNodes.map(address => ({ protocol: QJournalProtocol.name, address })),
  ]
  const webUrls = [
    ...targets.map(({ web }) => web),
    // Only the host matters for a ticket.
    ...journalNodes.map(address => `http://${formatAddress(address)}`),
  ]
  const otherPrincipals = (await coordination?.findPrincipals?.()) ?? []
  const limitMs = Math.max(0, ticketsUntilMs - runtime.clock.now())
  await fetchUserTickets({ conf, runtime, peers, webUrls, otherPrincipals, credential }, limitMs)
}

/**
 * Sets up TLS for the NameNodes' web ports. Resolves with undefined if the ports also serve plain
 * HTTP, so that TLS is not needed, or if the key stores cannot be read.
 */
async function openHttpsNetwork({
  conf,
  runtime,
}: NameserviceWatchOptions): Promise<Network | undefined> {
  if (httpPolicy(conf).http) return undefined
  const tls = await openWebClientTls(conf, runtime).catch(ignoring(ConfigurationError))
  return tls && runtime.network.secured(tls)
}

const listJournals = oncePerConfiguration(conf => peersOf(conf, () => {}))

async function findJournalPeers({
  conf,
  nameservice,
  runtime,
}: NameserviceWatchOptions): Promise<JournalPeers | undefined> {
  const all = listJournals(conf)
  const own = all.find(({ nameServiceId }) => nameServiceId === nameservice)
  const journal = own ?? all.find(({ nameServiceId }) => nameServiceId === undefined)
  if (journal === undefined) return undefined
  return (
    (await resolveJournalNodes(runtime.network, journal).catch(ignoring(NetworkError))) ?? journal
  )
}

async function describeNameNodes(
  options: NameserviceWatchOptions,
  targets: readonly HaServiceTarget[],
  cache: AnswerCache,
): Promise<readonly WatchedNameNode[]> {
  const { runtime, environment } = options
  const isLocal = await Promise.all(targets.map(({ address }) => isThisHost(options, address.host)))
  return targets.map((target, at) => {
    const isOurs = isLocal.some((isHere, other) => isHere && other !== at)
    return {
      target,
      isLocal: isLocal[at] === true,
      fencing: new FencingRehearsal(target, {
        runtime,
        cache,
        environment,
        isOurs,
        wantsOutput: options.wantsOutput,
      }),
    }
  })
}
