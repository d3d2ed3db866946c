import type { ZooKeeper } from '@baton/client'
import { HAServiceProtocol, IpcError, NamenodeProtocol, RemoteException } from '@baton/hadoop'
import type { NamespaceInfo } from '@baton/hadoop'
import type { Result } from '@baton/runtime'
import { fail, succeed } from '@baton/runtime'
import { LeaseFence } from './lease-fence.ts'
import { addressOf } from '../config/ha-service-target.ts'
import type { Facts, Wanted } from '../core/survey/facts.ts'
import { LeaseIo } from './lease-io.ts'
import type { LeaseIoOptions } from './lease-io.ts'
import { LeaseWatch } from './lease-watch.ts'
import { checkOldHost } from './old-host.ts'
import { leasePath } from './lease-znode.ts'
import type { LeaseZnode } from './lease-znode.ts'

/** The I/O for both sides of the lease. `fence` waits for the lease of another controller. */
export interface Lease {
  readonly own: LeaseIo
  readonly fence: LeaseFence
  /** Called on each new connection to ZooKeeper. */
  onConnected(client: ZooKeeper): void
}

interface Surroundings extends LeaseIoOptions {
  readonly znode: LeaseZnode
  readonly survey: (wanted: Wanted) => Promise<Facts>
}

export function createLease(surroundings: Surroundings): Lease {
  const { runtime, config, targets, quorum, ipc, znode } = surroundings
  const watches = new Map(
    targets.others.map(({ ref: { namenodeId: id } }) => [
      id,
      new LeaseWatch(runtime.clock, leasePath(config.parentPath, id)),
    ]),
  )
  const limitMs = config.getJournalStateMs
  const fence = new LeaseFence({
    clock: runtime.clock,
    readLease: id => znode.read(id),
    recordStepDown: node => znode.recordStepDown(node),
    firstSeenMs: (id, zxid) => watches.get(id)?.firstSeenMs(zxid),
    namespace: () => fetchNamespace(surroundings),
    quorumName: quorum.name,
    readProbeAges: signal => quorum.readProbeAges(ipc, { limitMs, signal }),
    raise: (namespace, signal) =>
      quorum.raise(ipc, namespace, { limitMs, newEpochLimitMs: config.newEpochMs, signal }),
    checkHost: (node, signal) => {
      const address = { ...addressOf(node, targets.others), zkfcPort: node.zkfcPort }
      return checkOldHost({ ...runtime, ipc }, address, signal)
    },
  })
  const onConnected = (client: ZooKeeper): void => {
    for (const watch of watches.values()) watch.onConnected(client)
  }
  return { own: new LeaseIo(surroundings), fence, onConnected }
}

const OWN_NAMENODE_MS_MAX = 5000
const LOOKUP_MS_MAX = 200

/** Returns the namespace of our NameNode. Fails if that NameNode cannot take over. */
async function fetchNamespace(s: Surroundings): Promise<Result<NamespaceInfo>> {
  const { ipc } = s
  const { address } = s.targets.local
  const [name] = (await s.survey({ unresolved: LOOKUP_MS_MAX })).unresolved ?? []
  if (name !== undefined) return fail(`our own NameNode would exit, as ${name} does not resolve`)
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
