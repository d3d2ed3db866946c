/** The parts of a JournalNode that its web port uses. */
import type { IpcServer } from '@baton/hadoop'
import type { Address, Clock, HttpCaller } from '@baton/runtime'
import type { JournalDriver } from '../journal-driver.ts'

export interface JournalNodeView {
  /** False during startup, because the web port opens before the RPC port. */
  readonly isServing: boolean
  readonly startedMs: number
  readonly rpcAddress: Address
  readonly rpc: Pick<IpcServer, 'metrics' | 'callCount' | 'connectionCount'>
  /** The journals that have been opened, by id. */
  readonly journals: ReadonlyMap<string, JournalDriver>
  /** The ids of the journals that were formatted at startup. */
  readonly storedIds: readonly string[]
  journal(id: string, nameServiceId: string | undefined): Promise<JournalDriver>
  readonly options: {
    readonly hostName: string
    readonly version: string
    readonly processFigures?: () => ProcessFigures
    readonly mayFetch?: (caller: HttpCaller) => boolean
    readonly runtime: { readonly clock: Clock }
    readonly config: { readonly sentBytesPerSecMax: number | undefined }
  }
}

/** Memory and garbage collection statistics of the process. */
export interface ProcessFigures {
  readonly heapUsedBytes: number
  /** The heap memory obtained from the operating system, whether or not it is in use. */
  readonly heapCommittedBytes: number
  readonly heapBytesMax: number
  /** The memory of buffers, which are outside the heap. */
  readonly externalBytes: number
  /** The number of garbage collections since startup. */
  readonly gcCount: number
  readonly gcMs: number
}

/** One object of `/jmx`. */
export type Bean = Readonly<Record<string, unknown>>
