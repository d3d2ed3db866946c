import { HAServiceProtocol, IpcError, NamenodeProtocol, RemoteException } from '@baton/hadoop'
import type { IpcClient, NamespaceInfo } from '@baton/hadoop'
import type { Result, Runtime } from '@baton/runtime'
import { fail, succeed } from '@baton/runtime'
import type { ZkfcConfig } from '../config/config.ts'
import { deriveHeldRole } from '../core/lease/held-role.ts'
import type { ZkFailoverController } from '../core/controller/zk-failover-controller.ts'
import { LeaseFence } from './lease-fence.ts'
import { addressOf } from '../config/ha-service-target.ts'
import type { HaServiceTarget } from '../config/ha-service-target.ts'
import type { EventSender } from '../history/event-sender.ts'
import type { NameNodeWeb } from '../name-node/thread-dump.ts'
import { LeaseIo } from './lease-io.ts'
import type { JournalQuorum } from './journal-quorum.ts'
import { LeaseWatch } from './lease-watch.ts'
import { leasePath, LeaseZnode } from './lease-znode.ts'
import { checkOldHost } from './old-host.ts'
import type { LocalProcesses } from '../process/local-processes.ts'
import type { Targets } from '../config/ha-service-target.ts'
import type { ZkSessionIo } from '../zookeeper/zk-session-io.ts'

/**
 * The two components that implement the controller's lease. `keeper` freezes our own NameNode with
 * SIGSTOP before our lease expires. `fence` is used in a takeover, and waits until the lease of the
 * old active NameNode's controller has expired.
 */
export interface Lease {
  readonly keeper: LeaseIo
  readonly fence: LeaseFence
  /** Call this after each input that the controller has handled. */
  follow(): void
}

export interface LeaseSurroundings {
  readonly runtime: Runtime
  readonly core: ZkFailoverController
  readonly config: ZkfcConfig
  readonly targets: Targets
  readonly quorum: JournalQuorum
  readonly processes: LocalProcesses
  readonly web: NameNodeWeb
  readonly ipc: IpcClient
  readonly zk: Pick<ZkSessionIo, 'client'>
  /** The path of the state file, without its extension. */
  readonly path: string
  readonly events: Pick<EventSender, 'send'>
}

export function createLease(surroundings: LeaseSurroundings): Lease {
  const { runtime, core, config, targets, quorum, ipc, zk, path, processes, events } = surroundings
  const { parentPath, acl, leaseMs } = config
  const { namenodeId } = targets.local.ref
  const znode = new LeaseZnode({ parentPath, acl, namenodeId, client: () => zk.client })
  const keeper = new LeaseIo({
    runtime,
    leaseMs,
    writeTimeoutMs: config.writeTxnsMs,
    web: surroundings.web,
    quorum,
    znode,
    processes,
    ipc,
    events,
    path: `${path}.lease`,
    own: targets.local.address,
    others: targets.others.map(({ address }) => address),
    role: () => deriveHeldRole(core),
    isPaused: () => core.isPaused,
  })
  const watches = new Map(
    targets.others.map(({ ref: { namenodeId: id } }) => [
      id,
      new LeaseWatch(runtime.clock, leasePath(parentPath, id)),
    ]),
  )
  const limitMs = config.getJournalStateMs
  const fence = new LeaseFence({
    clock: runtime.clock,
    readLease: id => znode.read(id),
    firstSeenMs: (id, zxid) => watches.get(id)?.firstSeenMs(zxid),
    namespace: () => fetchNamespace(targets.local, ipc),
    quorumName: quorum.name,
    readProbeAges: signal => quorum.readProbeAges(ipc, { limitMs, signal }),
    raise: (namespace, signal) =>
      quorum.raise(ipc, namespace, { limitMs, newEpochLimitMs: config.newEpochMs, signal }),
    checkHost: (node, signal) => {
      const address = { ...addressOf(node, targets.others), zkfcPort: node.zkfcPort }
      return checkOldHost({ ...runtime, ipc }, address, signal)
    },
  })
  const follow = (): void => {
    keeper.follow()
    for (const watch of watches.values()) watch.follow(zk.client)
  }
  return { keeper, fence, follow }
}

const OWN_NAMENODE_MS_MAX = 5000

/** Returns the namespace of our NameNode. Fails if that NameNode cannot take over. */
async function fetchNamespace(
  { address }: HaServiceTarget,
  ipc: IpcClient,
): Promise<Result<NamespaceInfo>> {
  const limits = { rpcTimeoutMs: OWN_NAMENODE_MS_MAX, connectTimeoutMs: OWN_NAMENODE_MS_MAX }
  try {
    const status = await ipc.call(address, HAServiceProtocol.getServiceStatus, {}, limits)
    if (!status.readyToBecomeActive && status.state !== 'active') {
      return fail(
        `our own NameNode is not ready: ${status.notReadyReason ?? 'it does not say why'}`,
      )
    }
    const { info } = await ipc.call(address, NamenodeProtocol.versionRequest, {}, limits)
    return succeed(info)
  } catch (error) {
    if (error instanceof RemoteException)
      return fail(`our own NameNode says: ${error.shortMessage}`)
    if (error instanceof IpcError) return fail(`our own NameNode does not answer: ${error.message}`)
    throw error
  }
}
