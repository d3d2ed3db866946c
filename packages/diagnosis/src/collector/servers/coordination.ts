/** Queries the coordination service: the election, and each server's state and list. */
import { parseConnectString, saslServerPrincipal, withTls, type ServiceNames } from '@baton/client'
import { ConfigurationError } from '@baton/hadoop'
import type { Configuration, InitiatorCredential, LogIn } from '@baton/hadoop'
import { zkfcCmd } from '@baton/hadoop/cluster-commands'
import { cmd, formatAddress, type Address, type Runtime, type TlsSource } from '@baton/runtime'
import { withTicketLogin, type HaServiceTarget } from '@baton/zkfc'
import { chooseConfig } from '../../core/status/evidence/leader-list.ts'
import { valueOf } from '../../core/facts/answers.ts'
import { isStandalone } from '../../core/standing/ensemble.ts'
import { isServing } from '../../core/standing/server.ts'
import type { Answer, CoordinationServerFacts, ElectionFacts } from '../../core/facts/facts.ts'
import type { EnsembleFacts, NameserviceFacts } from '../../core/facts/facts.ts'
import { silent } from '../answer-of.ts'
import { askCoordinationServer } from './ask-coordination-server.ts'
import { readElectionConfig } from './election-config.ts'
import { ElectionWatch } from './election-watch.ts'
import { findDifferingTrees, type TreeTools } from './compare-trees.ts'
import { compareServers, isForeignServer, type ComparisonTools } from './ensemble-comparison.ts'
import type { AnswerCache } from '../answer-cache.ts'
import { confirmList, mayHaveList, type ServerSessions } from './server-sessions.ts'
import { findMembers } from './find-members.ts'
import { SharedNames } from './shared-names.ts'

interface CoordinationOptions {
  readonly runtime: Runtime
  readonly conf: Configuration
  readonly nameservice: string
  readonly logIn?: LogIn | undefined
  readonly credential?: InitiatorCredential
  readonly sessions: ServerSessions
}

type CoordinationFacts = Pick<
  NameserviceFacts,
  | 'election'
  | 'coordinationServers'
  | 'differingFiles'
  | 'ensemble'
  | 'lists'
  | 'furtherServers'
  | 'sharedNames'
>

const FOREIGN = silent('a server of another ensemble answers at its address')

/** Access to the coordination service that the controllers use. */
export interface Coordination {
  readonly servers: readonly Address[]
  readonly tls?: TlsSource | undefined
  readonly misconfigured?: string
  readonly deleteBreadcrumbCommand?: string
  /** Returns the principals of the servers at which the user's Kerberos tickets are used. */
  readonly findPrincipals?: () => Promise<readonly ServiceNames[]>
  readonly ensemble?: ComparisonTools
  readonly trees?: TreeTools
  readonly names: SharedNames
  readonly sessions?: Pick<ServerSessions, 'ask' | 'forget'>
  readonly askElection: () => Promise<Answer<ElectionFacts>>
  readonly askConfig?: () => Promise<Answer<string>>
  close(): Promise<void>
}

export async function openCoordination(
  { conf, nameservice, runtime, logIn, sessions, credential = 'ticketCache' }: CoordinationOptions,
  targets: readonly HaServiceTarget[],
  cache: AnswerCache,
): Promise<Coordination> {
  const own = targets[0]?.conf ?? conf
  try {
    const config = await readElectionConfig(own, nameservice, runtime)
    const withLogin = logIn === undefined ? config : withTicketLogin(config, credential)
    const election = new ElectionWatch(runtime, withLogin, targets)
    const findPrincipals = async (): Promise<readonly ServiceNames[]> => {
      const login = withLogin.sasl?.kerberos
      if (login === undefined || (login.credential ?? 'ticketCache') !== credential) return []
      const { servers } = parseConnectString(config.quorum)
      const found = await Promise.allSettled(
        servers.map(server => saslServerPrincipal(server, runtime.network, login, runtime.clock)),
      )
      // The queries report a name that does not resolve.
      return found.flatMap(one => (one.status === 'fulfilled' ? [one.value] : []))
    }
    // `zkcli` does not take its credentials from the site files, but `-formatZK` does.
    const isSecured = Boolean(config.tls ?? config.sasl ?? own.getTrimmed('ha.zookeeper.auth'))
    const quorum = parseConnectString(config.quorum)
    const names = new SharedNames(runtime, quorum.servers)
    return {
      servers: quorum.servers,
      names,
      deleteBreadcrumbCommand: isSecured
        ? zkfcCmd('baton', '-formatZK -force')
        : cmd`baton zkcli -server ${config.quorum.replaceAll(/\s/g, '')} delete ${config.parentPath}/ActiveBreadCrumb`,
      tls: config.tls,
      findPrincipals,
      ensemble: { runtime: names.runtime, access: withLogin, cache },
      trees: {
        runtime: withTls(names.runtime, config.tls),
        sessionAt: address => sessions.at(address),
        cache,
      },
      askElection: () => election.ask(),
      askConfig: () => election.askConfig(),
      sessions: {
        ask: address => sessions.ask(address, withLogin, names.runtime),
        forget: address => sessions.forget(address),
      },
      close: () => election.close(),
    }
  } catch (error) {
    if (!(error instanceof ConfigurationError)) throw error
    const notAsked = { kind: 'withheld', why: 'it was not asked' } as const
    return {
      servers: [],
      names: new SharedNames(runtime, []),
      misconfigured: error.message,
      askElection: async () => notAsked,
      close: async () => {},
    }
  }
}

export async function askCoordination(
  coordination: Coordination | undefined,
  runtime: Runtime,
  cache: AnswerCache,
): Promise<CoordinationFacts> {
  if (coordination === undefined) return { election: undefined, coordinationServers: [] }
  const { servers, tls, askElection, askConfig, sessions, names } = coordination
  const secured = withTls(names.runtime, tls)
  const askAgain = (server: Address) => askCoordinationServer(secured, server)
  const states = new Map<string, Promise<CoordinationServerFacts>>()
  const askState = (server: Address): Promise<CoordinationServerFacts> => {
    const address = formatAddress(server)
    const state =
      states.get(address) ??
      cache.orLast(address, askAgain(server), ({ answer }) => answer.kind !== 'answered')
    states.set(address, state)
    return state
  }
  const [first, entries] = await Promise.all([
    cache.orLastSilence('election', askElection()),
    Promise.all(servers.map(askState)),
    // A single name probably stands for all servers, and a lost one must not delay the status twice.
    servers.length === 1 &&
      names.resolve().then(shared => Promise.all([...shared.values()].flat().map(askState))),
  ])
  // Opening a session takes longer than `srvr`, so on a busy host only the session may be late.
  const isServed = entries.every(({ answer }) => (valueOf(answer) ?? null) !== null)
  const election =
    first.kind === 'silent' && isServed
      ? await cache.orLastSilence('election again', askElection())
      : first
  // A caller can read the members even if the election is hidden.
  const seen =
    election.kind === 'withheld' ? await askConfig?.().then(valueOf) : valueOf(election)?.config
  const addList = async (server: CoordinationServerFacts): Promise<CoordinationServerFacts> => {
    const { address } = server
    if (sessions === undefined || !mayHaveList(server)) {
      await sessions?.forget(address)
      return server
    }
    if (seen === undefined && election.kind !== 'answered') return { ...server, own: election }
    const asked = sessions.ask(address).then(own => confirmList(secured, server, own))
    return { ...server, own: await cache.orLast(`list of ${address}`, asked) }
  }
  const split = await names.split(seen ?? '', { askState, askAgain, addList })
  const serversOf = (entry: CoordinationServerFacts) => split.get(entry.address) ?? [entry]
  const listed = [...new Map(entries.flatMap(serversOf).map(one => [one.address, one])).values()]
  // Without a session for the election, further sessions would fail too. The comparison comes
  // first, because each new session changes the zxids.
  const comparison = election.kind === 'answered' ? coordination.ensemble : undefined
  const ensemble: EnsembleFacts = comparison
    ? await cache.orLast('ensemble', compareServers(comparison, listed))
    : { listed }
  const configured = await Promise.all(listed.map(async one => (one.own ? one : addList(one))))
  const member = ensemble.gap === undefined ? listed.find(isServing) : undefined
  // Another ensemble's server may have got an address that only the server lines name.
  const ask = async (address: Address): Promise<CoordinationServerFacts> => {
    // A `server.N` line never has the port for TLS.
    const server = await askState(
      tls ? { ...address, port: servers[0]?.port ?? address.port } : address,
    )
    const isForeign = member && comparison && (await isForeignServer(comparison, server, member))
    return addList(isForeign ? { address: server.address, answer: FOREIGN } : server)
  }
  // The session of the election reaches any server, but the report must not alternate between lists.
  const config = chooseConfig(configured) || (seen ?? '')
  const { lists, ...found } = await findMembers(runtime, configured, config, ask)
  // Servers of different ensembles have no common leader, and another finding explains their trees.
  const isSplit = ensemble.gap !== undefined || listed.some(isStandalone)
  const members = isSplit ? configured : found.members
  const all = [...found.members, ...found.outsiders]
  const further = all.filter(({ address }) => !members.some(one => one.address === address))
  const trees = isSplit ? undefined : coordination.trees
  const differing = trees ? await findDifferingTrees(trees, all) : []
  const addTree = (server: CoordinationServerFacts): CoordinationServerFacts =>
    differing.includes(server.address) ? { ...server, hasOtherTree: true } : server
  const addresses = listed.map(({ address }) => address)
  // An address that is neither a member's nor an outsider's leads to the voters by another way.
  const isComparable = addresses.every(address => all.some(one => one.address === address))
  const isSame =
    members.length === listed.length && members.every(one => addresses.includes(one.address))
  return {
    election,
    coordinationServers: members.map(addTree),
    furtherServers: further.map(addTree),
    sharedNames: Object.fromEntries(
      [...split].map(([name, behind]) => [name, behind.map(({ address }) => address)]),
    ),
    lists,
    differingFiles:
      isComparable && !isSame ? [{ part: 'server', party: 'files', name: '', addresses }] : [],
    ensemble,
  }
}
