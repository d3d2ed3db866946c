/** Tells a silent host from a busy NameNode, whose kernel still accepts connections. */
import { isSilence, NetworkError, type Address, type Network } from '@baton/runtime'

const SILENCE_MS = 300

/** True if the host neither accepts nor refuses a new connection within `SILENCE_MS`. */
export async function isHostSilent(network: Network, address: Address): Promise<boolean> {
  try {
    const link = await network.connect(address, { timeoutMs: SILENCE_MS })
    link.close()
    return false
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error
    return isSilence(error)
  }
}
