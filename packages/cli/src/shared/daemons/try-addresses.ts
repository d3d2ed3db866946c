import type { Address, Network, Runtime } from '@baton/runtime'
import { quorumBindAddresses, secureClientAddress, type ServerConfig } from '@baton/server'
import type { CliIo } from '../io/cli-io.ts'
import { startFailure, refinePortError } from './server-errors.ts'

/**
 * Checks whether a server with this zoo.cfg could bind all its ports right now. Returns a message
 * that describes the problem, or undefined if there is none.
 */
export async function findListenProblem(
  config: ServerConfig,
  { network, disk }: Runtime,
  { process: own }: CliIo,
): Promise<string | undefined> {
  try {
    await tryAddresses(network, config)
    return undefined
  } catch (caught) {
    const error = await refinePortError(disk, config, caught)
    const why = startFailure({ file: config.file, locations: config, own }, error)
    if (why === undefined) throw error
    return why
  }
}

/**
 * Briefly binds every address of a server. This runs before any file is created, so that a server
 * that cannot listen leaves no files behind. Rejects with the first `NetworkError`.
 */
export async function tryAddresses(network: Network, config: ServerConfig): Promise<void> {
  for (const address of addressesOf(config)) {
    const listener = await network.listen(address, link => {
      link.onData = () => {}
      link.onClose = () => {}
      link.destroy('the server is still starting')
    })
    await listener.close()
  }
}

export function addressesOf(config: ServerConfig): readonly Address[] {
  const { clientAddress, quorum, tls } = config
  const hasOther = tls.secureClientPort >= 0 && !tls.isSecureOnly
  const clients = hasOther ? [clientAddress, secureClientAddress(config)] : [clientAddress]
  if (quorum === undefined) return clients
  const peers = quorumBindAddresses(quorum)
  return [peers.election, peers.quorum, ...clients]
}
