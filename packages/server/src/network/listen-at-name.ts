/**
 * Keeps a port open where its host name points, although the host may get another address.
 *
 * The port is simply opened again from time to time. That fails while the name points to the same
 * address, to another host, or nowhere. An earlier address is never closed, so a wrong answer of a
 * name server takes nothing away.
 */
import { formatAddress, isIpLiteral, NetworkError } from '@baton/runtime'
import type { Address, Clock, Listener, Logger } from '@baton/runtime'

const AGAIN_MS = 5_000

/** `listen` must look up the host name of `address` on each call. The first call must succeed. */
export async function listenAtName(
  { clock, logger }: { readonly clock: Pick<Clock, 'every'>; readonly logger: Logger },
  address: Address,
  listen: () => Promise<Listener>,
): Promise<Listener> {
  const first = await listen()
  const isFixed = isIpLiteral(address.host) || address.host === 'localhost'
  // With port 0, each attempt would open another free port.
  if (isFixed || address.port === 0) return first
  const listeners = [first]
  const fields = { address: formatAddress(address) }
  let attempt: Promise<void> | undefined
  const listenAgain = async (): Promise<void> => {
    try {
      listeners.push(await listen())
      logger.info(
        fields,
        `${address.host} has a new address, and this server now listens there too`,
      )
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error
    }
  }
  const onDue = (): void => {
    attempt ??= listenAgain().finally(() => (attempt = undefined))
  }
  const cancel = clock.every(AGAIN_MS, onDue, { inBackground: true })
  return {
    address: first.address,
    close: async () => {
      cancel()
      if (attempt !== undefined) await attempt
      await Promise.all(listeners.map(listener => listener.close()))
    },
  }
}
