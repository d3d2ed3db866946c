/** Queries the coordination service: the election, and each server's state and list. */
import { parseConnectString, saslServerPrincipal, withTls, type ServiceNames } from '@baton/client'
import { ConfigurationError } from '@baton/hadoop'
import type { Configuration, InitiatorCredential, LogIn } from '@baton/hadoop'
import { cmd, formatAddress, type Address, type Runtime, type TlsSource } from '@baton/runtime'
import { withTicketLogin, type HaServiceTarget } from '@baton/zkfc'
import { chooseConfig } from '../core/status/leader-list.ts'
import { valueOf } from '../core/status/answers.ts'
import type { Answer, CoordinationServerFacts, ElectionFacts } from '../core/status/facts.ts'
import type { EnsembleMembers, NameserviceFacts } from '../core/status/facts.ts'
import { askCoordinationServer } from './ask-coordination-server.ts'
import { changedEnsemble } from './changed-ensemble.ts'
import { readElectionConfig } from './election-config.ts'
import { ElectionWatch, membersIn } from './election-watch.ts'
import { EnsembleComparison } from './ensemble-comparison.ts'
import type { LastAnswers } from './last-answers.ts'
import {
  collectServerLists,
  confirmList,
  mayHaveList,
  type ServerSessions,
} from './server-sessions.ts'
import { areSeparateServers, listSharedAddresses } from './shared-names.ts'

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
  'election' | 'coordinationServers' | 'staleQuorum' | 'ensemble' | 'lists' | 'furtherServers'
>

/** Access to the coordination service that the controllers use. */
export interface Coordination {
  readonly servers: readonly Address[]
  readonly chroot: string
  readonly tls?: TlsSource | undefined
  readonly misconfigured?: string
  readonly deleteBreadcrumbCommand?: string
  /** Returns the principals of the servers at which the user's Kerberos tickets are used. */
  readonly findPrincipals?: () => Promise<readonly ServiceNames[]>
  readonly ensemble?: EnsembleComparison
  readonly sessions?: Pick<ServerSessions, 'ask' | 'forget'>
  readonly askElection: () => Promise<Answer<ElectionFacts>>
  readonly askMembers?: () => Promise<Answer<EnsembleMembers>>
  close(): Promise<void>
}

export async function openCoordination(
  { conf, nameservice, runtime, logIn, sessions, credential = 'ticketCache' }: CoordinationOptions,
  targets: readonly HaServiceTarget[],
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
    return {
      ...parseConnectString(config.quorum),
      deleteBreadcrumbCommand: isSecured
        ? cmd`baton zkfc -formatZK -force`
        : cmd`baton zkcli -server ${config.quorum.replaceAll(/\s/g, '')} delete ${config.parentPath}/ActiveBreadCrumb`,
      tls: config.tls,
      findPrincipals,
      ensemble: new EnsembleComparison(runtime, withLogin),
      askElection: () => election.ask(),
      askMembers: () => election.askMembers(),
      sessions: {
        ask: address => sessions.ask(address, withLogin),
        forget: address => sessions.forget(address),
      },
      close: () => election.close(),
    }
  } catch (error) {
    if (!(error instanceof ConfigurationError)) throw error
    const notAsked = { kind: 'withheld', why: 'it was not asked' } as const
    return {
      servers: [],
      chroot: '',
      misconfigured: error.message,
      askElection: async () => notAsked,
      close: async () => {},
    }
  }
}

export async function askCoordination(
  coordination: Coordination | undefined,
  runtime: Runtime,
  lastAnswers: LastAnswers,
): Promise<CoordinationFacts> {
  if (coordination === undefined) return { election: undefined, coordinationServers: [] }
  const { servers, chroot, tls, askElection, askMembers, sessions } = coordination
  const askState = async (server: Address): Promise<CoordinationServerFacts> => {
    const asked = askCoordinationServer(withTls(runtime, tls), server)
    return lastAnswers.orLast(
      formatAddress(server),
      asked,
      ({ answer }) => answer.kind !== 'answered',
    )
  }
  // In a list of names, several addresses of one name are usually the networks of one host. With
  // TLS, a server's certificate is not valid for its bare address.
  const [only] = servers.length === 1 && tls === undefined ? servers : []
  const [first, listed, behindName] = await Promise.all([
    lastAnswers.orLastSilence('election', askElection()),
    Promise.all(servers.map(askState)),
    only ? listSharedAddresses(runtime, only).then(all => Promise.all(all.map(askState))) : [],
  ])
  // Opening a session takes longer than `srvr`, so on a busy host only the session may be late.
  const isServed = listed.every(({ answer }) => (valueOf(answer) ?? null) !== null)
  const election =
    first.kind === 'silent' && isServed
      ? await lastAnswers.orLastSilence('election again', askElection())
      : first
  // Without a session for the election, further sessions would fail too. The comparison comes
  // first, because each new session changes the zxids.
  const ensemble =
    coordination.ensemble && election.kind === 'answered'
      ? await lastAnswers.orLast('ensemble', coordination.ensemble.compare(listed), () => true)
      : { listed }
  // A caller can read the members even if the election is hidden.
  const seen =
    election.kind === 'withheld' ? await askMembers?.().then(valueOf) : valueOf(election)?.members
  const addList = async (server: CoordinationServerFacts): Promise<CoordinationServerFacts> => {
    const { address } = server
    if (sessions === undefined || !mayHaveList(server)) {
      await sessions?.forget(address)
      return server
    }
    if (seen === undefined && election.kind !== 'answered') return { ...server, own: election }
    const asked = sessions.ask(address).then(own => confirmList(withTls(runtime, tls), server, own))
    return { ...server, own: await lastAnswers.orLast(`list of ${address}`, asked, () => true) }
  }
  const ask = (server: Address) => askState(server).then(addList)
  const separate = await Promise.all(behindName.map(addList))
  const configured = (await areSeparateServers(runtime, separate))
    ? separate
    : await Promise.all(listed.map(addList))
  // The session of the election reaches any server, but the report must not alternate between lists.
  const config = chooseConfig(configured) || (seen?.config ?? '')
  const members = membersIn(election.kind === 'answered' ? config : '', tls !== undefined)
  const changed = await changedEnsemble(runtime.network, servers, members)
  const removed = changed.removed.map(formatAddress)
  const kept = configured.filter(({ address }) => !removed.includes(address))
  const coordinationServers = [...kept, ...(await Promise.all(changed.added.map(ask)))]
  const { lists, further } = await collectServerLists(runtime, coordinationServers, config, ask)
  const added = changed.added.map(formatAddress)
  return {
    election:
      election.kind === 'answered'
        ? { ...election, value: { ...election.value, members } }
        : election,
    coordinationServers,
    furtherServers: further,
    lists,
    ensemble,
    staleQuorum: { removed, added, chroot, isFollowed: members.isReconfigured },
  }
}
