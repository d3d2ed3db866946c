/** The answers of all components of one nameservice. The status is computed from them alone. */
import type {
  ActiveNodeInfo,
  Checkpoint,
  DataNodeContact,
  JournalBean,
  ObservedStatus,
  ServiceReport,
  WebRefusal,
} from '@baton/hadoop'
import type { SlowLookup, Software } from '@baton/runtime'
import type { QuorumVerifier } from '@baton/server'
import type { ControllerReport, MethodRehearsal, Pause, TakeoverVerdict } from '@baton/zkfc'
import type { Difference } from '../comparison/differences.ts'
import type { MemberList } from './member-list.ts'
import type { HadoopKeyFault } from './hadoop-ssh-keys.ts'

export type Answer<T> =
  | { readonly kind: 'answered'; readonly value: T }
  | Silent
  /**
   * The component answered but did not give the information. `denied`: this user may not have it.
   * `needsKerberos`: this host is configured without Kerberos, and the component requires it.
   * `wrongHost`: only another host can find it out. `noWeb`: its web port is closed.
   * `starting`: its web port answers, but has no values yet.
   * `withoutHa`: it is a single NameNode, which has no HA state.
   */
  | {
      readonly kind: 'withheld'
      readonly cause?:
        | 'denied'
        | 'needsKerberos'
        | 'wrongHost'
        | 'noWeb'
        | 'starting'
        | 'notAsked'
        | 'withoutHa'
        | WebRefusal
      readonly why: string
    }

/** The component did not answer in time, or it answered that it is out of service. */
export interface Silent {
  readonly kind: 'silent'
  /**
   * What was observed. `refused`: the connection was refused. `late`: no answer came in time.
   * `unreachable`: there is no route to the host, or its name does not resolve.
   * `outOfService`: a JournalNode runs, but cannot use its journal.
   * `rejectsTicket`: a JournalNode runs, but cannot verify a Kerberos ticket.
   */
  readonly cause:
    | 'refused'
    | 'late'
    | 'unreachable'
    | 'diskFull'
    | 'outOfService'
    | 'rejectsTicket'
    | 'other'
  /** True if the name of the host does not resolve. */
  readonly isUnknownHost?: boolean
  /** True if it accepted the connection, and closed it without an answer. */
  readonly isClosed?: boolean
  /** The earlier entry of the list of JournalNodes whose name leads to the same daemon. */
  readonly sameAs?: string
  readonly why: string
  /** Added by `evidence.ts`, before the rules run. */
  readonly evidence?: Evidence
}

/** What is known about a silent daemon, apart from the query that failed. */
export interface Evidence {
  readonly address: string
  readonly isLocal: boolean
  /** True if the host has answered or refused a connection at any port. */
  readonly isHostUp: boolean
  /** Undefined if several causes are possible. */
  readonly conclusion: 'down' | 'runs' | 'firewall' | undefined
  /** Present if this host listens on the daemon's port, but only at these other IP addresses. */
  readonly listensOn?: readonly string[]
}

/**
 * The timeout of each status query. It is long enough for a busy server to answer, and short enough
 * that an operator does not wait long for the status.
 */
export const ANSWER_WITHIN_MS = 2_000

export const TOO_BUSY: Silent = {
  kind: 'silent',
  cause: 'late',
  why: 'it runs, but rejects calls as too busy',
}
export const NO_ANSWER: Silent = {
  kind: 'silent',
  cause: 'late',
  why: `no answer in ${ANSWER_WITHIN_MS / 1_000} s`,
}

export const CLOSED: Silent = {
  kind: 'silent',
  cause: 'other',
  why: 'it closed the connection',
  isClosed: true,
}
export const REFUSED: Silent = { kind: 'silent', cause: 'refused', why: 'it refuses connections' }

/** The user of a command, as the daemons see it. */
export interface Caller {
  /** The principal, or the user if there is no ticket. */
  readonly name: string
  readonly usesKerberos: boolean
  readonly lacksTicket?: boolean
  /** The keytab with which the command has failed to log in, although it runs under the daemon's account. */
  readonly failedKeytab?: string
  /** True for the principal of this host's NameNode, or without Kerberos for the NameNodes' user. */
  readonly isNameNode: boolean
  /** True if the command is known to run under another account than the controller, whatever its ticket. */
  readonly isOtherAccount?: boolean
}

export interface NameserviceFacts {
  readonly nameservice: string
  /** The time at which the components were queried, in ms since 1970. */
  readonly atMs: number
  /** The remedy to show if the current user lacks the permission for a query. */
  readonly adviceOnRights: string
  readonly caller?: Caller | undefined
  /** True if the user has allowed a thread dump. */
  readonly mayDump?: boolean | undefined
  readonly nameNodes: readonly NameNodeFacts[]
  /** The state of the election in ZooKeeper. Undefined if automatic failover is off. */
  readonly election: Answer<ElectionFacts> | undefined
  /** The configuration error that would keep a controller from starting. Empty if there is none. */
  readonly misconfigured: string
  /** The members in the leader's list. If no server tells its list, those of the site files. */
  readonly coordinationServers: readonly CoordinationServerFacts[]
  /** The addresses that stand in that list for each name of several servers. */
  readonly sharedNames?: Readonly<Record<string, readonly string[]>>
  readonly ensemble?: EnsembleFacts | undefined
  /**
   * The members in the active NameNode's list. If no NameNode decides, those of the site files.
   * Undefined if the shared edits are not on JournalNodes.
   */
  readonly journalNodes: readonly JournalNodeFacts[] | undefined
  /** The members with which each running server, NameNode and controller works. */
  readonly lists?: readonly MemberList[]
  /** The lists in this host's site files, if they name other members. */
  readonly differingFiles?: readonly MemberList[]
  /** The daemons that only other lists name. */
  readonly furtherServers?: readonly CoordinationServerFacts[]
  readonly furtherJournalNodes?: readonly JournalNodeFacts[]
  /** True if all running daemons are on one machine, as in the playground. */
  readonly isOneMachine?: boolean
  /**
   * The session timeout that ZooKeeper grants, or else the configured one. If the active NameNode's
   * host is lost, its election lock remains in ZooKeeper for this long.
   */
  readonly sessionTimeoutMs: number
  /** The value of `ha.health-monitor.rpc-timeout.ms` in this host's configuration. */
  readonly healthTimeoutMs: number
  /** The value of `ipc.server.max.connections` in this host's configuration, if it sets a limit. */
  readonly connectionLimit?: number | undefined
  /** The value of `dfs.ha.tail-edits.in-progress` in this host's configuration. */
  readonly tailsInProgress?: boolean
  /** The command that deletes the breadcrumb. Undefined if ZooKeeper is not used. */
  readonly deleteBreadcrumbCommand?: string | undefined
  /** The last active NameNode, from the controllers' events. Set only while none is active. */
  readonly lastActive?: LastActive | undefined
  /** The hosts of NameNodes that also have a NameNode of another nameservice, by the site files. */
  readonly sharedHosts?: readonly string[]
  /** True if the site files leave open whether the servers are NameNodes or Routers. */
  readonly mayBeRouters?: boolean
  /** How this host runs the daemons. It is looked up only if there is advice to give. */
  readonly setup?: HostSetup | undefined
  /** The processes that listen at the ports of this host's silent daemons, by the daemon's address. */
  readonly portOwners?: Readonly<Record<string, PortOwner>> | undefined
  /** Set if this command runs in a pod of Kubernetes. */
  readonly kubernetes?: { readonly namespace: string | undefined } | undefined
  /** The hosts on which the components run. */
  readonly hosts?: readonly HostFacts[]
  /** The value of `dfs.ha.namenode.id` in this host's configuration. */
  readonly ownId?: string | undefined
  /** The listening sockets of this host. Undefined if they could not be read. */
  readonly listeners?: readonly Listener[] | undefined
  /** The lookups of this process that were slow, or that no name server has answered. */
  readonly slowLookups?: readonly SlowLookup[]
}

export interface HostFacts {
  /** The names that the configuration uses for this host. They resolve to a common IP address. */
  readonly names: readonly string[]
  /** True for the host that asks, and for every loopback address. */
  readonly isLocal: boolean
  /** The IP addresses to which this host resolves the names. */
  readonly ips?: readonly string[]
}

export interface Listener {
  readonly ip: string
  readonly port: number
}

export interface PortOwner {
  readonly user: string
  /** Undefined if the caller may not see which process has the socket. */
  readonly process: LocalProcess | undefined
}

export interface LocalProcess {
  readonly pid: number
  /** The name of the program, without its arguments, which may be secret. */
  readonly program: string
  /** True if the program certainly is not the daemon whose port it has. */
  readonly isForeign: boolean
  /** The systemd service in which the process runs, without `.service`. */
  readonly unit: string | undefined
  readonly fault: 'suspended' | 'traced' | 'frozenGroup' | 'outOfFiles' | undefined
}

export type Daemon = 'server' | 'journalnode' | 'namenode' | 'zkfc'

export interface HostSetup {
  readonly units: Readonly<Partial<Record<Daemon | 'datanode', Unit>>>
  /** True if this host belongs to the cluster, and has no unit for any of the daemons. */
  readonly isWithoutSystemd: boolean
  /** If true, `units` has a NameNode or a controller only if that unit shows the nameservice. */
  readonly hasSeveralNameNodes?: boolean
}

/** A systemd unit of this host. */
export interface Unit {
  readonly name: string
  /** The name of this host in the daemon's address. Undefined if the daemon runs only elsewhere. */
  readonly host: string | undefined
  /** The state, assuming that the daemon does not listen. A running unit is then still starting. */
  readonly state: 'stopped' | 'starting' | 'restarting' | 'failed'
  /** How its last run has failed, in systemd's words, such as `oom-kill`. */
  readonly failure?: string | undefined
  readonly restartCount?: number | undefined
  /** True if systemd calls the unit active after its process has exited, as with init scripts. */
  readonly staysActive: boolean
  /** True if Baton's package has installed the unit, but the site does not seem to use it. */
  readonly isUnused?: boolean
  /** The directories of logs that the unit's variables and programs suggest. */
  readonly logDirectories: readonly string[]
}

export interface LastActive {
  readonly namenodeId: string
  /** The time at which the NameNode stopped serving clients, in ms since 1970. */
  readonly untilMs: number
  /**
   * What the time since `untilMs` says about the length of the outage. `most`: the NameNode may have
   * served for longer. `least`: it may have failed earlier.
   */
  readonly precision: 'exact' | 'least' | 'most'
}

/** The ids that a format gives to a file system. Each source reports only some of them. */
export interface Namespace {
  readonly clusterId: string
  readonly namespaceId: number | undefined
  readonly blockPoolId?: string | undefined
  /** The VERSION file from which the ids were read, if the NameNode does not run. */
  readonly file?: string
}

export interface NameNodeFacts {
  readonly id: string
  /** `host:port`, like all addresses in this file. */
  readonly address: string
  readonly host: string
  /** Where its controller reaches it, if `address` is wrong. Added by `reconcile.ts`. */
  readonly rightAddress?: string
  /** The ids of the NameNodes that run on the same host, including this one. */
  readonly sharesHostWith?: readonly string[]
  /** The NameNode's web page, as `scheme://host:port`. */
  readonly webUrl?: string | undefined
  readonly software?: Software | undefined
  /** The command that starts the NameNode on its host. `commands.ts` has the default. */
  readonly startCommand?: string | undefined
  readonly namespace?: Namespace | undefined
  readonly status: Answer<ObservedStatus>
  /** True if it runs on the host that is to be lost. Set only where such a loss is judged. */
  readonly isHere?: boolean
  /** Present if it is an observer. Read only before a stop. */
  readonly observer?: ObserverCommands
  /** The state that its web port shows to a caller who may not ask by RPC. Read only before a stop. */
  readonly webState?: string | undefined
  /** True if it is active, and an upgrade of HDFS is not finalized. Read only for `baton adopt`. */
  readonly isUpgrading?: boolean
  /** The message of the NameNode's failed health check, or an empty text if it is healthy. */
  readonly health: Answer<string>
  readonly lastTxid: Answer<number>
  /** The NameNode's safe mode message, or an empty text if it is not in safe mode. */
  readonly safeMode: Answer<string>
  /** The NameNode's contact with the DataNodes. Undefined if its web port does not report it. */
  readonly dataNodes?: DataNodeFacts | undefined
  /** True if automatic failover is on in this host's files, but off in the running NameNode. */
  readonly isManual?: boolean | undefined
  /** The measured speed of a standby that lags. */
  readonly loadedTxnsPerSecond?: number | undefined
  /** True if no live DataNode of the active NameNode is in service. Known only beside a standby. */
  readonly hasOnlyWithdrawnDataNodes?: boolean
  /** How a standby differs from the active NameNode. */
  readonly differences?: readonly Difference[]
  /** The block reports that a standby has queued. Undefined if unknown or not needed. */
  readonly pendingReportCount?: number | undefined
  /** The blocks without a replica. Read from the active NameNode, while only another is in safe mode. */
  readonly missingBlockCount?: number | undefined
  /** Undefined unless the NameNode is active and its web port reports it. */
  readonly checkpoint?: Checkpoint | undefined
  /** The directories for images and edits that the NameNode has given up after an error. */
  readonly failedDirectories?: readonly string[]
  /** When a rolling upgrade that is not finalized began, in ms since 1970. */
  readonly upgradeSinceMs?: number | undefined
  /** Present only in a status that a person has asked for, so that no automatic action depends on it. */
  readonly service?: ServiceReport | undefined
  /** Where a thread dump has found the handlers of a NameNode that is busy, but does not stall. */
  readonly handlers?: string | undefined
  readonly exitDuringScript?: ExitDuringScript | undefined
  /** Undefined if automatic failover is off. */
  readonly controller: ControllerFacts | undefined
  readonly fencing: FencingFacts
}

export interface ObserverCommands {
  /** By the caller's site files, so this holds only for a NameNode of the caller's host. */
  readonly startsAsObserver: boolean
  /** The commands that change its state. */
  readonly toStandby: string
  readonly toObserver: string
}

/** A NameNode went away while its own controller ran `method` against the NameNode `target`. */
export interface ExitDuringScript {
  readonly atMs: number
  readonly method: string
  readonly target: string
}

export interface ControllerFacts {
  readonly address: string
  readonly software?: Software | undefined
  /**
   * The controller's status report. The value is null if the controller is running but gives no
   * report. Hadoop's own controller never gives one.
   */
  readonly answer: Answer<ControllerReport | null>
  /** Present if the report is missing because the caller may not have it. */
  readonly denial?: Answer<never> | undefined
  /** The controller's answer to whether its NameNode can take over, if it has given one. */
  readonly takeover?: TakeoverVerdict | undefined
}

/** How this NameNode would be fenced. */
export interface FencingFacts {
  /** The names of the fencing methods in this host's configuration. */
  readonly methods: readonly string[]
  /** Errors in the fencing configuration. */
  readonly mistakes: readonly string[]
  /**
   * The fencing methods that failed a rehearsal (a dry run) from this host. The kind of the answer
   * is `withheld` if no rehearsal was run.
   */
  readonly failures: Answer<readonly string[]>
  /** Describes another fencing method that may still work when the methods in `failures` fail. */
  readonly spare?: string | undefined
  /** The methods whose check this host has refused to run, each with the reason. */
  readonly refusedChecks?: readonly string[]
  /** The result of each method in the rehearsal from this host. */
  readonly tried?: readonly (MethodRehearsal & { readonly ageMs: number })[]
  /** Present if Hadoop's controller on this host, beside the NameNode `by`, would run the methods. */
  readonly hadoop?: {
    readonly by: string
    readonly keyFault: HadoopKeyFault | undefined
    /** True if the methods include `sshfence`, and this host lacks the program `fuser`. */
    readonly lacksFuser: boolean
  }
}

export interface ElectionFacts {
  /** True if `zkfc -formatZK` was run for this nameservice. */
  readonly isFormatted: boolean
  readonly lock: LockFacts | undefined
  /** The id of the NameNode that must be fenced before another one becomes active. */
  readonly breadcrumb: string | undefined
  /** What the lock and the breadcrumb say. */
  readonly namedNodes?: readonly NamedNode[]
  /** The paths of the lock or the breadcrumb, if their data is no record of a NameNode. */
  readonly unreadableZnodes?: readonly string[]
  /** A NameNode that uses the election's znodes, and is not known to belong to this cluster. */
  readonly foreign?: { readonly id: string; readonly address: string; readonly znode: string }
  /**
   * The pauses of automatic failover that are stored in ZooKeeper. A controller that was down when
   * a pause began may not know about that pause.
   */
  readonly pauses: readonly Pause[]
  /** The data of `/zookeeper/config` at any one server. */
  readonly config?: string
  /** The session timeout that ZooKeeper grants if it is asked for the controllers' timeout. */
  readonly sessionTimeoutMs?: number
}

/** The path of the lock or the breadcrumb, and the NameNode that its data identifies. */
export interface NamedNode extends ActiveNodeInfo {
  readonly znode: string
}

/** A server's `/zookeeper/config`, and the lowest byte of its id. */
export interface OwnConfig {
  readonly sid: number
  readonly config: string
  /** `config` is the answer to the four-letter word `conf`, which is never outdated. */
  readonly isConfirmed?: boolean
}

/** Says whether the servers of `ha.zookeeper.quorum` share their writes. */
export interface EnsembleFacts {
  /** All servers of that key, even if the ensemble does not count them as members. */
  readonly listed: readonly CoordinationServerFacts[]
  /** Present if servers have lacked another one's write even after a `sync`. */
  readonly gap?: Gap
  /** True if a write was seen at all serving addresses. */
  readonly areInStep?: boolean
}

/** The address of a server, and those of the servers that lack its newest write. */
export interface Gap {
  readonly ahead: string
  readonly behind: readonly string[]
}

export interface LockFacts {
  readonly namenodeId: string
  /** The id of the session that holds the lock, in hex as ZooKeeper prints it. */
  readonly session: string
  readonly sinceMs: number
  /** The address that the lock holder has written into the lock znode. */
  readonly controllerAddress: string
}

export interface CoordinationServerFacts {
  readonly address: string
  readonly software?: Software | undefined
  readonly isDiskFull?: boolean
  readonly isDiskHung?: boolean
  /** The longest recent wait for its disk, if the server reports that its disk is slow. */
  readonly diskWaitMs?: number | undefined
  readonly areTicketsOverdue?: boolean
  /** True if the server has neither a leader nor any data. */
  readonly isBlank?: boolean
  /** True while the server receives the leader's snapshot. Only Baton's server reports this. */
  readonly isReceivingSnapshot?: boolean
  /** True if the server's tree is not its leader's. Either of them may be wrong. */
  readonly hasOtherTree?: boolean
  /**
   * The mode and the last zxid of the ZooKeeper server. The value is null if the server is running
   * but does not serve clients.
   */
  readonly answer: Answer<ServingServerFacts | null>
  /** True if it votes, but serves no clients, because it leads with `leaderServes=no`. */
  readonly leadsWithoutClients?: boolean
  /** Absent if the server takes no part in an ensemble. */
  readonly own?: Answer<OwnConfig>
  /** The further client addresses at which it has answered. */
  readonly aliases?: readonly string[]
  /** The ids of the NameNodes that run on the same host. */
  readonly sharesHostWith?: readonly string[]
  readonly isHere?: boolean
}

/** A server of one `server.N` line. Its `address` is empty if its client port is unknown. */
export interface ListedServer extends CoordinationServerFacts {
  readonly sid: number
  readonly votes: boolean
  /** Why the answer at its address cannot be taken for its own. */
  readonly doubt?: string
  /** Present if the server cannot be asked, so that it may well be working. */
  readonly isUnknown?: true
}

/** The list with which an ensemble runs, and the answers of its servers. */
export interface Membership {
  readonly list: QuorumVerifier
  readonly members: readonly ListedServer[]
}

export interface ServingServerFacts {
  readonly mode: string
  readonly zxid: string
  /** True if the server is Baton's, and not Apache ZooKeeper. */
  readonly isBaton?: boolean
  /** The time after which the ensemble replaces a leader whose host is lost. 0: `syncLimit` applies. */
  readonly hostTimeoutMs?: number
}

export interface JournalNodeFacts {
  readonly address: string
  readonly software?: Software | undefined
  /**
   * The state of the journal on this JournalNode. The value is null if the JournalNode is not
   * formatted, for example because its disk is new.
   */
  readonly answer: Answer<JournalFacts | null>
  /** The ids of the NameNodes that run on the same host. */
  readonly sharesHostWith?: readonly string[]
  readonly isHere?: boolean
}

export type JournalFault =
  | 'diskHung'
  | 'otherCluster'
  | 'diskFull'
  | 'overwritten'
  | 'leftSegment'
  | 'restarted'
  | 'newerEpoch'
  | 'outOfSync'

export interface JournalFacts {
  readonly lastTxid: number
  /** The JournalNode's `lastPromisedEpoch`. */
  readonly epoch: number
  /**
   * True if the JournalNode lags: when queried again a little later, it still lacked edits that the
   * other JournalNodes already had at the first query.
   */
  readonly isBehind: boolean
  /** Why the JournalNode does not count for a majority. The fault to correct first comes first. */
  readonly faults?: readonly JournalFault[]
  /** The namespaces of all its formatted journals. Empty if it does not report them. */
  readonly namespaces?: readonly Namespace[]
  /** True if `/jmx` shows that the JournalNode has taken edits since its start. */
  readonly hasWritten?: boolean
  /** Its web port, as `scheme://host:port`. */
  readonly webUrl?: string | undefined
  /** Why `/jmx` could not be read. Most faults cannot be seen without it. */
  readonly unchecked?: string | undefined
  /** True if its web port trusts user names despite Kerberos, and the operator has not chosen that. */
  readonly isWebUnprotected?: boolean
  readonly areTicketsOverdue?: boolean
  /** Present if it has set files aside with committed edits that the edit log has lost. */
  readonly conflictFileCount?: number
  readonly conflict?: JournalBean['conflict']
  /** True if the JournalNode reports the age of the last lease probe, as only Baton's does. */
  readonly reportsLeaseProbes?: boolean
}

export interface DataNodeFacts extends DataNodeContact {
  /** The number of blocks in the namespace. It is read only if no DataNode is live. */
  readonly blockCount?: number | undefined
}
