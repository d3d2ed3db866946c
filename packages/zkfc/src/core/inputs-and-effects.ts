import type { ProgressSample, ServiceState, ServiceStatus } from '@baton/hadoop'
import type { Pause, PauseRecord, PauseRequest, ResumeRequest } from './pause-requests.ts'
import type { StoredMark } from './edit-log/mark.ts'
import type { EventDetails, EventKind, Unreached } from './events.ts'
import type { LeaseEffect, LeaseInput } from './lease/lease-messages.ts'
import type { ProcessIdentity } from './name-node/process-identity.ts'
import type { NameNodeSample } from './name-node/hang-verdict.ts'
import type { TakeoverVerdict } from './readiness/takeover.ts'
import type { Facts, Purpose, Surveyed, Wanted } from './survey/facts.ts'

/*
 * The inputs and effects of the controller's core, as plain values.
 *
 * Every effect that expects a result carries an id (a handle number for a ZooKeeper session), and
 * the input with the result carries the same id. A component remembers the id that it waits for. A
 * result with any other id belongs to an abandoned operation and is dropped.
 */

/** A NameNode of the nameservice, at its current address or a former one. */
export interface NodeRef {
  readonly nameserviceId: string
  readonly namenodeId: string
  readonly host: string
  readonly port: number
  readonly zkfcPort: number
}

export type { ProcessIdentity }

/** The cluster to which the election belongs (`election/election-owner.ts`). */
export interface ElectionOwner {
  /** The addresses of our cluster's NameNodes: the configured ones, and the recorded ones. */
  readonly members: readonly NodeRef[]
  /** A NameNode of another cluster that uses these znodes. */
  readonly foreign: NodeRef | undefined
}

/** The result of reading the znodes, which follows each connection and each change of the breadcrumb. */
export interface OwnerRead {
  readonly kind: 'ownerRead'
  readonly owner: ElectionOwner
  /** The `mzxid` of the breadcrumb, if there is one. */
  readonly breadcrumbZxid: number | undefined
  /** True if the parent znode was deleted or created again since the previous read. */
  readonly isParentChanged: boolean
}

export type ZkPath = 'parent' | 'lock' | 'crumb'

type Write<Path> =
  | { readonly op: 'create'; readonly path: Path; readonly data: Uint8Array }
  | {
      readonly op: 'setData'
      readonly path: Path
      readonly data: Uint8Array
      readonly version: number
    }

export type BreadcrumbWrite = Write<'crumb'>

export type ZkOperation =
  | { readonly op: 'exists'; readonly path: ZkPath; readonly watch: boolean }
  | { readonly op: 'getData'; readonly path: ZkPath }
  | Write<ZkPath>
  | { readonly op: 'delete'; readonly path: ZkPath; readonly version: number }
  | { readonly op: 'sync'; readonly path: ZkPath }

export type ZkResult =
  | {
      readonly ok: true
      readonly data?: Uint8Array
      readonly version?: number
      /** The znode's `mzxid`: the zxid of its last write. */
      readonly zxid?: number | undefined
      readonly owner?: bigint
      /** The znode's `cversion`: how often a child was created or deleted. */
      readonly childVersion?: number
      /** True if our lease was written in the same `multi`. */
      readonly hasLease?: true
    }
  | { readonly ok: false; readonly error: string }

/**
 * The result of an RPC to a NameNode or controller. The failures `refused` and `notConnected` mean
 * that the request was never sent. `remote` is an error that the server returned. `noAnswer` means
 * that the request was sent and no reply came, so it may or may not have taken effect.
 */
export type CallOutcome =
  | { readonly ok: true; readonly state?: ServiceState }
  | {
      readonly ok: false
      readonly how: 'refused' | 'notConnected' | 'remote' | 'noAnswer'
      readonly text: string
      /** True if the server has closed or reset the connection, as a process does that exits. */
      readonly isClosed?: boolean
      /** True if the call failed because Kerberos gave out no ticket. */
      readonly lacksTickets?: boolean
      /** True if the NameNode refused a transition, because automatic failover is off in it. */
      readonly isManual?: boolean
    }

/** The error that is returned to a caller of ZKFCProtocol. */
export interface ServiceAnswerError {
  /** Java class name of the exception on the wire. */
  readonly className: string
  readonly message: string
}

/** Inputs from the health monitor's connection to the NameNode. */
export type HealthInput =
  | { readonly kind: 'healthConnected'; readonly id: number }
  | {
      readonly kind: 'healthConnectFailed'
      readonly id: number
      /** `login` means that the NameNode answered, but authentication failed. */
      readonly how: 'refused' | 'reset' | 'timeout' | 'login' | 'other'
      readonly text: string
    }
  | {
      readonly kind: 'healthConnectionEnded'
      readonly id: number
      readonly how: 'end' | 'reset' | 'other'
    }
  | { readonly kind: 'statusReplied'; readonly id: number; readonly status: ServiceStatus }
  | { readonly kind: 'healthReplied'; readonly id: number }
  | {
      readonly kind: 'healthCallFailed'
      readonly id: number
      /** `busy` is a rejection for overload. An end of the connection is not reported with it. */
      readonly how: 'unhealthy' | 'busy' | 'error'
      readonly text: string
    }

/** Inputs that show whether the NameNode works or hangs. */
export type ProgressInput =
  /**
   * The NameNode has answered a request that needs its namespace lock. Any answer, even an error,
   * shows that the lock is not stuck.
   */
  | { readonly kind: 'namespaceAnswered'; readonly id: number }
  /** A sample of the NameNode's process. `sample` is absent if the process cannot be inspected. */
  | {
      readonly kind: 'processSampled'
      readonly id: number
      readonly sample?: Omit<NameNodeSample, 'atMs'>
      /** The other controllers' answers, if the sample is thorough. */
      readonly facts?: Facts
    }
  /** Whether the web port gave no answer in time. A refusal is an answer. */
  | {
      readonly kind: 'webPortChecked'
      readonly id: number
      readonly isSilent: boolean
      /** When the JVM last answered anything, at any of its ports. */
      readonly answeredMs?: number | undefined
    }
  /** A sample from the web port. `sample` is undefined if the port did not answer. */
  | {
      readonly kind: 'progressSampled'
      readonly id: number
      readonly sample: ProgressSample | undefined
    }

/** The result of a call to a NameNode or to another controller. */
export interface Called {
  readonly kind: 'called'
  readonly id: number
  readonly outcome: CallOutcome
}

export interface SessionChanged {
  readonly kind: 'session'
  readonly handle: number
  readonly state: 'connected' | 'disconnected' | 'expired' | 'closed'
  readonly sessionId?: bigint
  readonly timeoutMs?: number
  /** Present if the session ended because ZooKeeper has lost its data. It describes the loss. */
  readonly dataLoss?: string
}

export type ZooKeeperInput =
  | SessionChanged
  /** The client tries again, and reports `expired` if the refusals last for a session timeout. */
  | { readonly kind: 'loginRefused'; readonly handle: number; readonly reason: string }
  | {
      readonly kind: 'zkReplied'
      readonly handle: number
      readonly id: number
      readonly result: ZkResult
    }
  | {
      readonly kind: 'watchFired'
      readonly handle: number
      readonly event: 'nodeDeleted' | 'nodeChanged'
    }

export interface Fenced {
  readonly kind: 'fenced'
  readonly id: number
  readonly ok: boolean
  readonly text: string
  /** True if the host name of the fencing target no longer resolves. */
  readonly unresolved?: boolean
  /** True if nothing was tried, because the controller has no Kerberos tickets. */
  readonly lacksTickets?: boolean
  /** True if the NameNode has refused to step down only because automatic failover is off in it. */
  readonly isManual?: boolean
  /** Why a request to step down has not reached the NameNode, if that is known. */
  readonly unreached?: Unreached
}

/** An RPC request that this controller serves. The core replies with an `answer` effect. */
export type ServiceRequest = ServiceCaller & ServiceAction

export type ServiceAction =
  | { readonly kind: 'cedeRequested'; readonly periodMs: number }
  | { readonly kind: 'failoverRequested' }
  | { readonly kind: 'pauseRequested'; readonly pause: Omit<Pause, 'sinceMs'> }
  | ({ readonly kind: 'resumeRequested' } & ResumeRequest)
  | { readonly kind: 'retryRequested' }
  | { readonly kind: 'switchoverAnnounced'; readonly isExpected: boolean }

export interface ServiceCaller {
  readonly request: number
  readonly caller: string
  readonly callerContext?: string
}

export type InputBody =
  | { readonly kind: 'tick' }
  | {
      readonly kind: 'start'
      readonly resume: boolean
      readonly jitterSeed: number
      /** The id of the stored session to reattach to. */
      readonly sessionId?: bigint
    }
  | { readonly kind: 'begin'; readonly appData: Uint8Array }
  /** Precedes `stop`, which follows the effect `stopPrepared`. */
  | { readonly kind: 'stopIntended' }
  | { readonly kind: 'stop'; readonly mode: 'keep' | 'handOver' }
  | HealthInput
  | ProgressInput
  | ZooKeeperInput
  /** The watch on the breadcrumb has fired. */
  | { readonly kind: 'breadcrumbChanged' }
  | OwnerRead
  | Exclude<LeaseInput, { kind: 'freezeChecked' }>
  // The controller tells the lease whether these facts show a successor.
  | (Extract<LeaseInput, { kind: 'freezeChecked' }> & { readonly facts?: Facts })
  | Called
  | Fenced
  | { readonly kind: 'processRecorded'; readonly id: number; readonly identity?: ProcessIdentity }
  | {
      readonly kind: 'evidence'
      readonly id: number
      readonly verdict: 'gone' | 'alive' | 'unknown'
    }
  | {
      readonly kind: 'sessionKept'
      readonly id: number
      readonly ok: boolean
      readonly text: string
    }
  | { readonly kind: 'beginSurveys'; readonly hasMetrics: boolean }
  | Surveyed
  /** Somebody asks whether our NameNode can take over. The answer is `takeoverJudged`. */
  | { readonly kind: 'takeoverAsked' }
  | ServiceRequest
  /** Pause records from the state file or from the znode in which controllers share them. */
  | { readonly kind: 'pausesReceived'; readonly records: readonly PauseRecord[] }

/** Facts that the I/O code attaches to every input of the controller's state machine. */
export interface InputCircumstances {
  /**
   * The time of the last contact with ZooKeeper in the current session. Absent without a session.
   */
  readonly heardMs?: number | undefined
  /**
   * The wall-clock time. Unlike the monotonic clock, it advances while the host is suspended. The
   * end of a pause of automatic failover is also a wall-clock time.
   */
  readonly wallMs?: number
}

export type Input = InputBody & InputCircumstances

interface Question<Kind> {
  readonly kind: Kind
  readonly id: number
  readonly node: NodeRef
  readonly limitMs: number
}

export type Effect =
  | LeaseEffect
  /** Writes the breadcrumb and the lease znode in one `multi`. The result is a `zkReplied`. */
  | {
      readonly kind: 'writeBreadcrumbAndLease'
      readonly handle: number
      readonly id: number
      readonly operation: BreadcrumbWrite
    }
  | { readonly kind: 'connectHealth'; readonly id: number; readonly limitMs: number }
  | { readonly kind: 'getStatus'; readonly id: number }
  | { readonly kind: 'checkHealth'; readonly id: number }
  | { readonly kind: 'closeHealth' }
  /** Sends the NameNode a request that needs the namespace lock. */
  | { readonly kind: 'askNamespace'; readonly id: number }
  | { readonly kind: 'checkWebPort'; readonly id: number }
  | {
      readonly kind: 'sampleProcess'
      readonly id: number
      readonly identity: ProcessIdentity
      /** If true, the sample includes a check for another NameNode that can take over. */
      readonly isThorough: boolean
      /** If true, the sample includes a check for a deadlock, which halts all threads. */
      readonly withThreads: boolean
      /** If true, the sample includes the waits of the RPC threads, of which there are hundreds. */
      readonly withHandlers: boolean
      /** If true, the sample includes the txid. The NameNode logs each request for it. */
      readonly withTxid: boolean
    }
  | { readonly kind: 'killProcess'; readonly identity: ProcessIdentity }
  | { readonly kind: 'openSession'; readonly handle: number; readonly resume: boolean }
  | { readonly kind: 'closeSession'; readonly handle: number }
  | { readonly kind: 'storeSession'; readonly handle: number }
  | { readonly kind: 'clearSession' }
  | {
      readonly kind: 'zk'
      readonly handle: number
      readonly id: number
      readonly operation: ZkOperation
    }
  | {
      readonly kind: 'call'
      readonly id: number
      readonly call: 'transitionToStandby' | 'getServiceStatus'
      /**
       * The timeout of the call, or 0 for none. Without a timeout, the controller's state machine
       * decides when to give up. The same holds for `transitionToActive`.
       */
      readonly limitMs: number
      readonly callerContext?: string
    }
  /**
   * Opens a connection to the NameNode in advance. `transitionToActive` can then be sent directly
   * after the controller has checked that it still holds the election lock.
   */
  | { readonly kind: 'openForActive'; readonly id: number; readonly limitMs: number }
  | { readonly kind: 'transitionToActive'; readonly id: number; readonly limitMs: number }
  | { readonly kind: 'closeForActive' }
  | { readonly kind: 'sampleProgress'; readonly id: number; readonly withThreads?: true }
  | (Question<'gracefulFence'> & {
      /** The `mzxid` of the breadcrumb that names the NameNode. */
      readonly breadcrumbZxid: number | undefined
      /** Until this time, a NameNode that takes no calls may be starting together with ours. */
      readonly mayStartUntilMs: number
    })
  /** Queries the HA state of another NameNode. The result arrives as the input `called`. */
  | Question<'askState'>
  /**
   * Checks whether another controller is Baton's. The result arrives as the input `called`. A
   * `remote` error there means that the controller is Hadoop's.
   */
  | Question<'askController'>
  | { readonly kind: 'survey'; readonly purpose: Purpose; readonly wanted: Wanted }
  | { readonly kind: 'takeoverJudged'; readonly takeover: TakeoverVerdict }
  /** If `pause` is present, it must reach the disk and the other controllers before the stop. */
  | { readonly kind: 'stopPrepared'; readonly pause?: PauseRequest }
  | { readonly kind: 'storeMark'; readonly mark: StoredMark }
  /** The results of `rollEditLog` and `failOverTo` arrive as the input `called`. */
  | { readonly kind: 'rollEditLog'; readonly id: number }
  | {
      readonly kind: 'failOverTo'
      readonly id: number
      readonly namenodeId: string
      readonly callerContext: string
    }
  | {
      readonly kind: 'runFencing'
      readonly id: number
      readonly node: NodeRef
      /** True if our NameNode writes the edit log already, as after a start with `-upgrade`. */
      readonly isOursWriting?: boolean
    }
  | { readonly kind: 'abortFencing'; readonly id: number }
  | { readonly kind: 'recordProcess'; readonly id: number }
  | { readonly kind: 'proveGone'; readonly id: number; readonly identity: ProcessIdentity }
  | {
      readonly kind: 'cedeRemote'
      readonly id: number
      readonly namenodeId: string
      readonly periodMs: number
      readonly limitMs: number
      readonly callerContext?: string
    }
  | { readonly kind: 'answer'; readonly request: number; readonly error?: ServiceAnswerError }
  | { readonly kind: 'threadDump' }
  /** Stores the pause records for a restart and shares them with the other controllers. */
  | { readonly kind: 'keepPauses'; readonly records: readonly PauseRecord[] }
  | { readonly kind: 'keepSession'; readonly id: number; readonly handle: number }
  /**
   * Reports that the first ZooKeeper session is connected, and whether the election's parent znode
   * exists. The controller's startup waits for this effect.
   */
  | { readonly kind: 'parentChecked'; readonly exists: boolean }
  | { readonly kind: 'event'; readonly event: CoreEvent }
  | { readonly kind: 'inform'; readonly text: string }
  | { readonly kind: 'warn'; readonly text: string }
  | { readonly kind: 'fatal'; readonly text: string }
  | { readonly kind: 'ended'; readonly exitCode: number }

export type CoreEvent = {
  [K in EventKind]: {
    readonly kind: K
    readonly cause?: string
    readonly durationMs?: number
  } & EventDetails[K]
}[EventKind]
