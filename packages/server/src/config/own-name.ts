/**
 * Checks the host name in this server's own `server.N` line. In a container, the name may start to
 * resolve only after the process has started. And installers often map the name to a loopback
 * address in /etc/hosts, which other servers cannot reach.
 */
import { isLoopback, NetworkError, sleep, type Runtime } from '@baton/runtime'
import { quorumBindAddresses } from './quorum-config.ts'
import type { ServerConfig } from './config.ts'

const RETRY_MS = 1000
const REMIND_MS = 60_000

/** Waits until the server's own host name resolves. A standalone server does not wait. */
export async function waitForOwnName(
  { clock, network, logger }: Pick<Runtime, 'clock' | 'network' | 'logger'>,
  { quorum }: ServerConfig,
): Promise<void> {
  if (quorum === undefined) return
  const { host } = quorumBindAddresses(quorum).quorum
  const server = `server.${quorum.myId}`
  let warnedAtMs = -Infinity
  for (;;) {
    const found = await network.resolve(host).catch((error: unknown) => {
      if (!(error instanceof NetworkError) || error.code !== 'ENOTFOUND') throw error
    })
    if (found !== undefined) {
      if (isLoopback(host) || !found.every(isLoopback)) return
      const remedy = 'check /etc/hosts, or set quorumListenOnAllIPs=true'
      return logger.warn(
        { server, host, found },
        `the host name of this server resolves only to loopback, which its peers cannot reach: ${remedy}`,
      )
    }
    if (clock.now() - warnedAtMs >= REMIND_MS) {
      warnedAtMs = clock.now()
      logger.warn({ server, host }, 'the host name of this server does not resolve yet; waiting')
    }
    await sleep(clock, RETRY_MS)
  }
}
