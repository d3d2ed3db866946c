/** Finds the nameservices without HA, which the status leaves out. */
import { clientRpcAddress, getNameNodeIds, getNameServiceIds } from '@baton/hadoop'
import { formatAddress, NetworkError, type Address } from '@baton/runtime'
import type { SingleNameNode } from '../../core/facts/observation.ts'
import { ANSWER_WITHIN_MS } from '../../core/facts/facts.ts'
import { locate } from '../hosts/shared-hosts.ts'
import type { StopTools } from '../journal-nodes/journal-metrics.ts'

/** Returns those whose only NameNode may run on the host. */
export async function findSingleNameNodes(tools: StopTools): Promise<readonly SingleNameNode[]> {
  const { conf } = tools
  const internal = conf.getTrimmedStrings('dfs.internal.nameservices')
  const names = getNameServiceIds(conf).filter(name => getNameNodeIds(conf, name).length === 0)
  const found = names.map(async (nameservice): Promise<readonly SingleNameNode[]> => {
    const rpc = clientRpcAddress(conf, { nameserviceId: nameservice, namenodeId: '' })
    if (rpc === undefined)
      return internal.length === 0 || internal.includes(nameservice) ? [{ nameservice }] : []
    const address = formatAddress(rpc)
    const { isHere } = await locate(tools, [address])
    return isHere(address) && (await mayListen(tools, rpc)) ? [{ nameservice, address }] : []
  })
  return (await Promise.all(found)).flat()
}

async function mayListen({ runtime }: StopTools, address: Address): Promise<boolean> {
  try {
    const connection = await runtime.network.connect(address, { timeoutMs: ANSWER_WITHIN_MS })
    connection.close()
    return true
  } catch (error) {
    if (error instanceof NetworkError) return error.code !== 'ECONNREFUSED'
    throw error
  }
}
