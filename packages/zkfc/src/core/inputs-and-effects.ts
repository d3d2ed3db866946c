import type { ServiceState, ServiceStatus } from '@baton/hadoop'
import type { Pause, PauseRecord } from '../control/pause-requests.ts'
import type { EventDetails, EventKind } from '../events.ts'
import type { NameNodeLook } from './hang-verdict.ts'

/*
 * What goes in and out of the controller's core, as plain values.
 *
 * Every effect that asks for something carries an id (or, for a ZooKeeper session, a handle
 * number), and its completion brings the same id back. A part remembers the one id it waits for;
 * a completion with any other id belongs to something given up and is dropped.
 */

/** Another NameNode of the nameservice, or an address at which one once ran. */
export interface NodeRef {
  readonly nameserviceId: string
  readonly namenodeId: string
  readonly host: string
  readonly port: number
  readonly zkfcPort: number
}

/** Who owned the NameNode's listening socket. Plain JSON, equal by its fields. */
export interface ProcessIdentity {
  readonly pid: number
  /** Field 22 of /proc/<pid>/stat: clock ticks from boot to the start of the process. */
  readonly startTicks: string
  readonly bootId: string
  /** `pid:[4026531836]`, as the kernel names the namespace. */
  readonly pidNamespace: string
  readonly networkNamespace: string
  /** The ports whose LISTEN sockets it held when it was recorded. */
  readonly ports: readonly number[]
}

export type ZkPath = 'parent' | 'lock' | 'crumb'

export type ZkOperation =
  | { readonly op: 'exists'; readonly path: ZkPath; readonly watch: boolean }
  | { readonly op: 'getData'; readonly path: ZkPath }
  | { readonly op: 'create'; readonly path: ZkPath; readonly data: Uint8Array }
  | {
      readonly op: 'setData'
      readonly path: ZkPath
      readonly data: Uint8Array
      readonly version: number
    }
  | { readonly op: 'delete'; readonly path: ZkPath; readonly version: number }
  | { readonly op: 'sync'; readonly path: ZkPath }

export type ZkResult =
  | {
      readonly ok: true
      readonly data?: Uint8Array
      readonly version?: number
      readonly owner?: bigint
      /** How often a child of it was made or deleted. */
      readonly childVersion?: number
    }
  | { readonly ok: false; readonly error: string }

/**
 * The end of an RPC to a NameNode or controller. `refused`, `notConnected`: nothing was sent.
 * `remote`: the server said no. `noAnswer`: it was sent and nothing came back, so what happened is
 * unknown.
 */
export type CallOutcome =
  | { readonly ok: true; readonly state?: ServiceState }
  | {
      readonly ok: false
      readonly how: 'refused' | 'notConnected' | 'remote' | 'noAnswer'
      readonly text: string
    }

/** What the caller of ZKFCProtocol gets instead of success. */
export interface ServiceAnswerError {
  /** Java class name of the exception on the wire. */
  readonly className: string
  readonly message: string
}

/** From the connection that health is judged on. */
export type HealthInput =
  | { readonly kind: 'healthConnected'; readonly id: number }
  | {
      readonly kind: 'healthConnectFailed'
      readonly id: number
      /** `login`: it answered, and it and we did not come to know each other. */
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
      readonly how: 'unhealthy' | 'error'
      readonly text: string
    }

/** What becomes of a NameNode that owes an answer. */
export type HangInput =
  /** However it was answered: the lock of the namespace was free. */
  | { readonly kind: 'namespaceAnswered'; readonly id: number }
  /** `look`: absent where nothing can be seen. */
  | {
      readonly kind: 'processLooked'
      readonly id: number
      readonly look?: Omit<NameNodeLook, 'atMs'>
    }

/** A NameNode or another controller answered a call, or did not. */
export interface Called {
  readonly kind: 'called'
  readonly id: number
  readonly outcome: CallOutcome
}

/** What the web port of our NameNode reports during a transition. */
export interface ProgressSample {
  readonly txid: number
  /** Files and directories. */
  readonly fileCount: number
  /** Processor time since the process started. */
  readonly cpuMs: number
}

export interface ProgressSampled {
  readonly kind: 'progressSampled'
  readonly id: number
  /** undefined: the web port did not answer. */
  readonly sample: ProgressSample | undefined
}

export interface SessionChanged {
  readonly kind: 'session'
  readonly handle: number
  readonly state: 'connected' | 'disconnected' | 'expired' | 'authFailed' | 'closed'
  readonly sessionId?: bigint
  readonly timeoutMs?: number
  /** The session ended because the service has lost its data; in words. */
  readonly dataLoss?: string
}

export type ZooKeeperInput =
  | SessionChanged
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
  /** The address that was to be fenced has no host any more. */
  readonly unresolved?: boolean
}

/** What others ask of this controller; each is answered by the effect `answer`. */
export type ServiceRequest =
  | (ServiceCaller & { readonly kind: 'cedeRequested'; readonly periodMs: number })
  | (ServiceCaller & { readonly kind: 'failoverRequested' })
  | (ServiceCaller & {
      readonly kind: 'pauseRequested'
      readonly pause: Pick<Pause, 'namenodeId' | 'reason' | 'owner' | 'untilMs'>
    })
  | (ServiceCaller & { readonly kind: 'resumeRequested'; readonly namenodeId?: string })
  | (ServiceCaller & { readonly kind: 'retryRequested' })
  | (ServiceCaller & { readonly kind: 'switchoverAnnounced'; readonly isExpected: boolean })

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
      /** Of the session to take up again. */
      readonly sessionId?: bigint
    }
  | { readonly kind: 'begin'; readonly appData: Uint8Array }
  | { readonly kind: 'stop'; readonly mode: 'keep' | 'handOver' }
  | HealthInput
  | HangInput
  | ZooKeeperInput
  | Called
  | Fenced
  | ProgressSampled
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
  | { readonly kind: 'successorFound'; readonly id: number; readonly isReady: boolean }
  | ServiceRequest
  /** From the state file, or from the znode where controllers share them. */
  | { readonly kind: 'pausesTold'; readonly records: readonly PauseRecord[] }

/** What holds while an input comes, whichever it is. */
export interface InputCircumstances {
  /** When the last bytes of the present ZooKeeper session came; absent without a session. */
  readonly heardMs?: number
  /** The wall clock: it goes on while the host is suspended, and people set pauses by it. */
  readonly wallMs?: number
  /** This controller itself keeps the NameNode's process from running. */
  readonly isFrozen?: boolean
}

export type Input = InputBody & InputCircumstances

interface Question<Kind> {
  readonly kind: Kind
  readonly id: number
  readonly node: NodeRef
  readonly limitMs: number
}

export type Effect =
  | { readonly kind: 'connectHealth'; readonly id: number; readonly limitMs: number }
  | { readonly kind: 'getStatus'; readonly id: number }
  | { readonly kind: 'checkHealth'; readonly id: number }
  | { readonly kind: 'closeHealth' }
  /** Something that has to wait for the lock of the namespace. */
  | { readonly kind: 'askNamespace'; readonly id: number }
  | {
      readonly kind: 'lookAtProcess'
      readonly id: number
      readonly identity: ProcessIdentity
      /** Whether its threads wait for each other, and another NameNode is ready, too. */
      readonly isThorough: boolean
    }
  | { readonly kind: 'endProcess'; readonly identity: ProcessIdentity }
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
      /** 0, here and for `transitionToActive`: the core decides how long it waits. */
      readonly limitMs: number
      readonly callerContext?: string
    }
  /** Opens a connection for `transitionToActive`, so that the go-ahead is given right before it. */
  | { readonly kind: 'openForActive'; readonly id: number; readonly limitMs: number }
  | { readonly kind: 'transitionToActive'; readonly id: number; readonly limitMs: number }
  | { readonly kind: 'closeForActive' }
  | { readonly kind: 'sampleProgress'; readonly id: number }
  | Question<'gracefulFence'>
  /** What is it? Answered by `called`. */
  | Question<'askState'>
  /** Is the controller beside it one of ours? Answered by `called`; `remote`: it is Hadoop's own. */
  | Question<'askController'>
  /** Can another NameNode and its controller take over now? Answered by `successorFound`. */
  | { readonly kind: 'findSuccessor'; readonly id: number }
  | { readonly kind: 'runFencing'; readonly id: number; readonly node: NodeRef }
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
  /** For a restart, and for the other controllers. */
  | { readonly kind: 'keepPauses'; readonly records: readonly PauseRecord[] }
  | { readonly kind: 'keepSession'; readonly id: number; readonly handle: number }
  /** The parent znode is there (or not) and the first session stands: the start may go on. */
  | { readonly kind: 'parentChecked'; readonly exists: boolean }
  | { readonly kind: 'event'; readonly event: CoreEvent }
  | { readonly kind: 'fatal'; readonly text: string }
  | { readonly kind: 'ended'; readonly exitCode: number }

export type CoreEvent = {
  [K in EventKind]: {
    readonly kind: K
    readonly cause?: string
    readonly durationMs?: number
  } & EventDetails[K]
}[EventKind]
