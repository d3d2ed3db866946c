import {
  asksForWebTicket,
  canonicalHostName,
  ConfigurationError,
  guardHttp,
  nameNodeIdentity,
} from '@baton/hadoop'
import type { Configuration } from '@baton/hadoop'
import { formatAddress, NetworkError } from '@baton/runtime'
import type { Address, HttpAnswer, HttpServer, Runtime, StartHttp } from '@baton/runtime'
import { HTTP_ADDRESS } from '../core/zkfc-keys.ts'

interface WebPortOptions {
  readonly runtime: Runtime
  readonly startHttp: StartHttp
  readonly address: Address
  /** The configuration of the local NameNode. */
  readonly conf: Configuration
  readonly answer: (target: string) => Promise<HttpAnswer>
}

/**
 * The controller's HTTP port for metrics and health. Failovers do not depend on it, so a failure to
 * open it is logged and the controller continues.
 */
export class WebPort {
  readonly #options: WebPortOptions
  #server: Promise<HttpServer | undefined> | undefined

  constructor(options: WebPortOptions) {
    this.#options = options
  }

  /** Starts listening in the background. A second call does nothing. */
  open(): void {
    this.#server ??= listen(this.#options)
  }

  async close(): Promise<void> {
    await (await this.#server)?.close()
  }
}

async function listen(options: WebPortOptions): Promise<HttpServer | undefined> {
  const { runtime, address, answer } = options
  try {
    const start = await guardIfRequired(options)
    const server = await start(address, answer)
    const bound = formatAddress(server.address)
    runtime.logger.info({ address: bound }, `metrics are served at http://${bound}/metrics`)
    return server
  } catch (error) {
    if (!(error instanceof NetworkError || error instanceof ConfigurationError)) throw error
    const what = `${HTTP_ADDRESS.key}: cannot serve metrics and health at ${formatAddress(address)}`
    const code = error instanceof NetworkError ? error.code : undefined
    runtime.logger.error({ code }, `${what}: ${error.message}. Correct it and restart`)
    return undefined
  }
}

/**
 * Makes the controller's HTTP port require a Kerberos ticket if the NameNode's web port requires
 * one. Both ports use the same configuration keys for this.
 */
async function guardIfRequired({ runtime, startHttp, conf }: WebPortOptions): Promise<StartHttp> {
  if (!asksForWebTicket(conf)) return startHttp
  const hostName = await canonicalHostName(nameNodeIdentity(conf).host, runtime.network)
  return guardHttp(startHttp, { conf, runtime, hostName, part: 'namenode' })
}
