/** Finds out whether this host can connect to a JournalNode's web port, where NameNodes download edits. */
import { journalNodeBean, readBean } from '@baton/hadoop'
import type { WebAccess } from '@baton/hadoop'
import { NetworkError } from '@baton/runtime'
import type { Address, Network } from '@baton/runtime'

export interface JournalWebPort {
  /** As `scheme://host:port`. */
  readonly url: string
  readonly address: Address
}

/** Both attempts together fit into `TAKEOVER_CHECK_MS`. */
const ATTEMPT_MS = 700
/** What a firewall causes. Other errors, such as a lack of file descriptors, concern only this process. */
const CLOSED = new Set(['ECONNREFUSED', 'ETIMEDOUT', 'EHOSTUNREACH', 'ENETUNREACH'])

/**
 * True if two attempts in a row get no connection. An answer does not matter, because the NameNode
 * may have other rights and certificates than its controller.
 *
 * The first attempt is a request, because a TLS port logs a connection without one. A request can also
 * fail before it connects, so only the second attempt, a bare connection, can prove the port closed.
 */
export async function isWebPortClosed(
  { access, network }: { readonly access: WebAccess; readonly network: Network },
  { url, address }: JournalWebPort,
): Promise<boolean> {
  let isReached = false
  // A firewall that refuses new connections usually lets an open one live.
  const unshared = { ...access, idleConnections: undefined }
  const web = { access: unshared, url, onReached: () => void (isReached = true) }
  const { failure } = await readBean(web, journalNodeBean('JournalNodeInfo'), ATTEMPT_MS)
  if (isReached || failure === undefined) return false
  try {
    const connection = await network.connect(address, { timeoutMs: ATTEMPT_MS })
    connection.close()
    return false
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error
    return CLOSED.has(error.code)
  }
}
