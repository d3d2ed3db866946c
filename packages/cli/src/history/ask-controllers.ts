import {
  ConfigurationError,
  getNameNodeIds,
  getNameServiceIds,
  GssError,
  isAutomaticFailoverEnabled,
  requireOffered,
  zkfcAddress,
  type Configuration,
} from '@baton/hadoop'
import type { Address } from '@baton/runtime'
import { ControlClient, type ControllerEvent } from '@baton/zkfc'
import type { CliIo } from '../shared/io/cli-io.ts'
import { ipcClients } from '../shared/cluster/ipc-clients.ts'

const ANSWER_WITHIN_MS = 2_000
const LIMITS = { rpcTimeoutMs: ANSWER_WITHIN_MS, connectTimeoutMs: ANSWER_WITHIN_MS }

/**
 * Fetches the stored events of every failover controller over RPC, and returns one list of events
 * per controller. A controller that does not answer is skipped, so its events may be missing from
 * the failover history.
 */
export async function askControllers(
  io: CliIo,
  conf: Configuration,
  nameservice: string | undefined,
): Promise<readonly (readonly ControllerEvent[])[]> {
  const nameservices = nameservice === undefined ? getNameServiceIds(conf) : [nameservice]
  try {
    const addresses = nameservices
      .filter(id => isAutomaticFailoverEnabled(conf, id))
      .flatMap(id => getNameNodeIds(conf, id).map(node => zkfcAddress(conf, id, node)))
    if (addresses.length === 0) return []
    requireOffered(conf, ['rpc'])
    const makeClient = await ipcClients(io, conf)
    const client = makeClient()
    const control = new ControlClient(client, LIMITS)
    const events = await Promise.all(addresses.map(address => fetchEvents(control, address)))
    client.close()
    return events
  } catch (error) {
    if (error instanceof ConfigurationError || error instanceof GssError) return []
    throw error
  }
}

async function fetchEvents(
  control: ControlClient,
  address: Address,
): Promise<readonly ControllerEvent[]> {
  const pages: (readonly ControllerEvent[])[] = []
  let answer = await control.getEvents(address, { sinceMs: 0 })
  while (answer.kind === 'answered') {
    const { events, next, hasMore } = answer.value
    pages.push(events)
    if (!hasMore) break
    answer = await control.getEvents(address, { after: next })
  }
  return pages.flat()
}
