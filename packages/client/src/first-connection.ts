/**
 * Reports the two mistakes in a connect string after which a program would otherwise wait in
 * silence: servers that never answer, and a chroot that does not exist.
 */
import { parseConnectString } from './connect-string.ts'
import { describeMissingChroot } from './core/paths.ts'
import { ZooKeeperError } from './core/zookeeper-error.ts'
import { SESSION_TIMEOUT_MS } from './zookeeper.ts'
import type { ZooKeeper, ZooKeeperOptions } from './zookeeper.ts'

/** The report comes after this share of the session timeout. */
const PATIENCE = 0.9

/** Says why a client in the state `connecting` has no session. */
export function describeNeverConnected(zk: Pick<ZooKeeper, 'stateReason'>): string {
  return `the client has never been connected (${zk.stateReason || 'no server has answered'})`
}

/** Logs one error for either mistake. The client keeps trying. */
export function watchFirstConnection(
  zk: ZooKeeper,
  options: Pick<ZooKeeperOptions, 'connectString' | 'sessionTimeoutMs'>,
): void {
  const { connectString, sessionTimeoutMs = SESSION_TIMEOUT_MS } = options
  const { clock, logger } = zk.runtime
  const { chroot } = parseConnectString(connectString)
  const cancel = clock.after(PATIENCE * sessionTimeoutMs, () => {
    const remedy = `Check that a server runs at ${connectString}. The client keeps trying`
    logger.error({ connectString }, `${describeNeverConnected(zk)}. ${remedy}`)
  })
  const stop = zk.onState(state => {
    cancel()
    stop()
    if (state !== 'connected' || chroot === '') return
    zk.exists('/').then(
      stat => stat === undefined && logger.error({ chroot }, describeMissingChroot(chroot)),
      (error: unknown) => {
        if (!(error instanceof ZooKeeperError)) throw error
        logger.debug({ chroot, error }, 'the chroot could not be checked')
      },
    )
  })
}
