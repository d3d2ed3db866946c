/**
 * Sets up the JournalNode's HTTP and HTTPS ports as `dfs.http.policy` requires. Also sets up the
 * HTTPS client that downloads segments from other JournalNodes.
 */
import { openWebClientTls, openWebServerTls } from '@baton/hadoop'
import type { Configuration } from '@baton/hadoop'
import type { Network, Runtime, StartHttp, TlsSource } from '@baton/runtime'
import type { JournalNodeConfig } from './journal-config.ts'

interface WebPortsOptions {
  readonly conf: Configuration
  readonly runtime: Runtime
  readonly config: JournalNodeConfig
  /** Returns a function that starts a web server. The server uses HTTPS if `tls` is given. */
  readonly makeStart: (tls?: TlsSource) => StartHttp
}

export interface WebPorts {
  readonly startHttp: StartHttp
  /** The network for HTTPS downloads, or undefined if HTTPS is disabled. */
  readonly httpsNetwork: Network | undefined
}

/** Loads the key stores if HTTPS is enabled. Rejects with a `ConfigurationError` if that fails. */
export async function openWebPorts(options: WebPortsOptions): Promise<WebPorts> {
  const { conf, runtime, config, makeStart } = options
  const { httpScheme, httpsAddress } = config
  if (httpScheme === 'http' && httpsAddress === undefined) {
    return { startHttp: makeStart(), httpsNetwork: undefined }
  }
  const secured = makeStart(await openWebServerTls(conf, runtime))
  const httpsNetwork = runtime.network.secured(await openWebClientTls(conf, runtime))
  if (httpsAddress === undefined) return { startHttp: secured, httpsNetwork }
  const plain = makeStart()
  const startHttp: StartHttp = async (address, answer, methods) => {
    const first = await plain(address, answer, methods)
    try {
      const second = await secured(httpsAddress, answer, methods)
      const close = async (): Promise<void> =>
        void (await Promise.all([first.close(), second.close()]))
      return { address: first.address, close }
    } catch (error) {
      await first.close()
      throw error
    }
  }
  return { startHttp, httpsNetwork }
}
