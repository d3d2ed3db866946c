/** Finds out what only a standby's own host can know about a takeover. */
import { ZooKeeperError } from '@baton/client'
import type { ZooKeeper } from '@baton/client'
import type { IpcClient } from '@baton/hadoop'
import { fail, NetworkError, succeed, within } from '@baton/runtime'
import type { Address, Result, Runtime } from '@baton/runtime'
import { namedIn } from '../core/election/active-breadcrumb.ts'
import { CRUMB_NAME } from '../zookeeper/zk-session-io.ts'

export interface JournalAccess {
  /** The addresses that a NameNode looks up again when it becomes active. */
  readonly configured: readonly Address[]
  /** Succeeds as soon as a majority of the JournalNodes has answered and reports no hung disk. */
  awaitUsableMajority(
    ipc: IpcClient,
    limits: { readonly limitMs: number },
  ): Promise<Result<unknown>>
}

/** A lookup that takes longer counts as failed. The resolver tries its second server after 5 s. */
const LOOKUP_MS_MAX = 6000

/**
 * Updates the set of host names that do not resolve. They are looked up one after the other, because
 * a slow lookup occupies one of the few threads that a failover needs for its own lookups.
 */
export async function updateUnresolved(
  { clock, network }: Pick<Runtime, 'clock' | 'network'>,
  addresses: readonly Address[],
  unresolved: Set<string>,
): Promise<void> {
  for (const host of new Set(addresses.map(address => address.host))) {
    const isFound = network.resolve(host).then(
      () => true,
      (error: unknown) => {
        if (!(error instanceof NetworkError)) throw error
        return false
      },
    )
    if ((await within(clock, LOOKUP_MS_MAX, isFound)) !== true) unresolved.add(host)
    if (await isFound) unresolved.delete(host)
  }
}

/** Returns the ids of the NameNodes that the controller would have to fence in a takeover. */
export async function readBreadcrumb(
  client: ZooKeeper | undefined,
  parentPath: string,
  nameserviceId: string,
): Promise<Result<readonly string[]>> {
  if (client === undefined) return fail('it has no session')
  try {
    const { data } = await client.getData(`${parentPath}/${CRUMB_NAME}`)
    const ids = namedIn(data ?? new Uint8Array()).map(({ nameserviceId: of, namenodeId }) =>
      of === nameserviceId ? namenodeId : `${of}/${namenodeId}`,
    )
    return ids.length > 0 ? succeed(ids) : fail('it is not an ActiveNodeInfo')
  } catch (error) {
    if (!(error instanceof ZooKeeperError)) throw error
    return error.codeName === 'noNode' ? succeed([]) : fail(error.message)
  }
}
