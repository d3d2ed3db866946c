import type { StatusJson } from '@baton/diagnosis/status'
import type { NoSwitchover, Preflight } from '@baton/diagnosis/switchover'
import type { CompleteCommands, Configuration, InitiatorCredential, IpcClient } from '@baton/hadoop'
import type { Runtime } from '@baton/runtime'
import type { ControllerEvent } from '@baton/zkfc'

/** What a drill on a real cluster needs from the program: the cluster, this host and the operator. */
export interface DrillTools {
  readonly runtime: Runtime
  readonly conf: Configuration
  readonly nameservice: string
  readonly completeCommands: CompleteCommands
  /** Opens a Hadoop RPC client, which the caller must close. */
  readonly openClient: () => IpcClient
  readonly runPreflight: () => Promise<{
    status: StatusJson
    plan: Preflight | NoSwitchover
  }>
  readonly moveRole: (move: { from: string; to: string }) => Promise<{ error: string | undefined }>
  readonly fetchEvents: () => Promise<readonly ControllerEvent[]>
  readonly credential: InitiatorCredential
  readonly user: string
  readonly host: string
  readonly localAddresses: () => readonly string[]
  readonly say: (line: string) => void
  readonly warn: (line: string) => void
  readonly showPreflight: (plan: Preflight) => void
  readonly confirm: (question: string) => Promise<boolean>
  /** Returns the result of `run`, or undefined if the operator has interrupted it. */
  readonly unlessInterrupted: <T>(run: (over: AbortSignal) => Promise<T>) => Promise<T | undefined>
}
