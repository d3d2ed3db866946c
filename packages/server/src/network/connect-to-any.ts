/**
 * Connects to a server that has several addresses (RFC 8305). The next address is tried when the
 * previous one fails or does not answer for a short time. The first open connection wins.
 */
import { NetworkError } from '@baton/runtime'
import type { Address, Clock, Connection, ConnectOptions, Network } from '@baton/runtime'

const HEAD_START_MS = 250

export function connectToAny(
  { network, clock }: { readonly network: Network; readonly clock: Pick<Clock, 'after'> },
  addresses: readonly Address[],
  { signal, ...options }: ConnectOptions,
): Promise<Connection> {
  return new Promise((resolve, reject) => {
    const others = new AbortController()
    const abort = (): void => others.abort()
    const faults: unknown[] = []
    let isOver = false
    const end = (): void => {
      isOver = true
      signal?.removeEventListener('abort', abort)
      others.abort()
    }
    const take = (connection: Connection): void => {
      if (isOver) return connection.destroy('another address of the server answered first')
      end()
      resolve(connection)
    }
    const tryFrom = (at: number): void => {
      const address = addresses[at]
      if (address === undefined || isOver) return
      let isNextTried = false
      const tryNext = (): void => {
        if (!isNextTried) tryFrom(at + 1)
        isNextTried = true
      }
      const cancel = clock.after(HEAD_START_MS, tryNext)
      network.connect(address, { ...options, signal: others.signal }).then(
        connection => {
          cancel()
          take(connection)
        },
        (error: unknown) => {
          cancel()
          if (isOver) return
          faults.push(error)
          if (faults.length < addresses.length) return tryNext()
          end()
          reject(pickError(faults))
        },
      )
    }
    if (signal?.aborted === true) abort()
    signal?.addEventListener('abort', abort, { once: true })
    tryFrom(0)
  })
}

/**
 * Picks the error to report when connecting has failed on all addresses of a server. The caller
 * takes "connection refused" as proof that the server is down, so that error is picked only if
 * every address refused the connection.
 */
function pickError(faults: readonly unknown[]): unknown {
  const isSilence = (fault: unknown): boolean =>
    !(fault instanceof NetworkError && fault.code === 'ECONNREFUSED')
  return faults.find(isSilence) ?? faults[0]
}
