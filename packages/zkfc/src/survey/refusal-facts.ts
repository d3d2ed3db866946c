/** Fetches the facts from which `core/survey/refusal-watch.ts` foresees a refusal. All only read. */
import {
  HAServiceProtocol,
  IpcError,
  NamenodeProtocol,
  RemoteException,
  unlessOfPeer,
} from '@baton/hadoop'
import type { IpcClient } from '@baton/hadoop'
import type { HaServiceTarget } from '../config/ha-service-target.ts'
import type { Membership } from '../core/survey/facts.ts'

/** A controller joins the election only after these queries, so a lost host must not cost much. */
const CONNECT_MS = 300

/** Returns undefined if the NameNode is silent. One whose port is closed is known not to be active. */
export async function fetchMembership(
  ipc: IpcClient,
  { ref: { namenodeId: id }, address }: HaServiceTarget,
  limitMs: number,
): Promise<Membership | undefined> {
  const limits = { rpcTimeoutMs: limitMs, connectTimeoutMs: CONNECT_MS }
  try {
    const [{ state }, version] = await Promise.all([
      ipc.poll(address, HAServiceProtocol.getServiceStatus, {}, limits),
      ipc.poll(address, NamenodeProtocol.versionRequest, {}, limits).catch(unlessOfPeer),
    ])
    const storage = version?.info.storageInfo
    const namespace = storage && `${storage.clusterID}, id ${storage.namespceID}`
    return { id, isActive: state === 'active', namespace }
  } catch (error) {
    const isDown = error instanceof IpcError && error.code === 'refused'
    return isDown ? { id, isActive: false, namespace: undefined } : unlessOfPeer(error)
  }
}

/**
 * Returns the message with which a service ACL denies a new connection. Hadoop checks the ACL only
 * when a connection is opened, so the health checks outlast a change, but an activation does not.
 */
export async function fetchDenial(
  ipc: IpcClient,
  { address, conf }: HaServiceTarget,
  limitMs: number,
): Promise<string | undefined> {
  if (!conf.getBoolean('hadoop.security.authorization', false)) return undefined
  try {
    const connection = await ipc.open(address, HAServiceProtocol.name, {
      connectTimeoutMs: limitMs,
    })
    await connection
      .call(HAServiceProtocol.getServiceStatus, {}, { rpcTimeoutMs: limitMs })
      .finally(() => connection.close())
    return undefined
  } catch (error) {
    const isDenied =
      error instanceof RemoteException && error.className.endsWith('.AuthorizationException')
    return isDenied ? error.shortMessage : unlessOfPeer(error)
  }
}
