/**
 * The name by which the other servers know this one, in its own line `server.N`. It may come later
 * than the process: a container is started, then its name is made known. And it may be one of this
 * host alone, as installers write it into /etc/hosts.
 */
import { NetworkError, sleep, type Runtime } from '@baton/runtime'
import { isLoopback } from './default-hosts.ts'
import { quorumBindAddresses } from './quorum-config.ts'
import type { ServerConfig } from './config.ts'

const RETRY_MS = 1000
const REMIND_MS = 60_000

/** Resolves once the name resolves; at once where there is none to wait for. */
export async function waitForOwnName(
  { clock, network, logger }: Pick<Runtime, 'clock' | 'network' | 'logger'>,
  { quorum }: ServerConfig,
): Promise<void> {
  if (quorum === undefined) return
  const { host } = quorumBindAddresses(quorum).quorum
  const server = `server.${quorum.myId}`
  let toldMs = -Infinity
  for (;;) {
    const found = await network.resolve(host).catch((error: unknown) => {
      if (!(error instanceof NetworkError) || error.code !== 'ENOTFOUND') throw error
    })
    if (found !== undefined) {
      if (isLoopback(host) || !found.every(isLoopback)) return
      const remedy = 'look into /etc/hosts, or set quorumListenOnAllIPs=true'
      return logger.warn({ server, host, found }, `no other host reaches this address: ${remedy}`)
    }
    if (clock.now() - toldMs >= REMIND_MS) {
      toldMs = clock.now()
      logger.warn({ server, host }, 'the own name does not resolve yet: waiting for it')
    }
    await sleep(clock, RETRY_MS)
  }
}
