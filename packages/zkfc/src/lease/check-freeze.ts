import type { IpcClient, WebEndpoint } from '@baton/hadoop'
import type { ProcessIdentity } from '../core/inputs-and-effects.ts'
import type { FreezeCheck } from '../core/lease/unsynced-edits.ts'
import type { LocalProcesses } from '../process/local-processes.ts'
import type { JournalQuorum } from './journal-quorum.ts'

interface Tools {
  readonly processes: LocalProcesses
  readonly quorum: JournalQuorum
  readonly ipc: IpcClient
  readonly web: WebEndpoint
  readonly leaseMs: number
}

/** Gathers what `core/lease/unsynced-edits.ts` needs to know about a frozen NameNode. */
export async function checkFreeze(
  { processes, quorum, ipc, web, leaseMs }: Tools,
  identity: ProcessIdentity,
  hasUnsyncedEdits: boolean,
): Promise<FreezeCheck> {
  const ports = quorum.journalNodes.map(({ port }) => port)
  const sockets = await processes.frozenSockets(identity, ports)
  const journals =
    hasUnsyncedEdits || sockets.hasAbandonedCalls
      ? await quorum.countWritable(ipc, web.access, { limitMs: leaseMs / 4 })
      : { answeredCount: 0, writableCount: 0 }
  return { ...sockets, ...journals }
}
