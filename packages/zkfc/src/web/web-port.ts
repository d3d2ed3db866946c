import {
  asksForWebTicket,
  canonicalHostName,
  ConfigurationError,
  guardHttp,
  nameNodeIdentity,
} from '@baton/hadoop'
import { formatAddress, NetworkError } from '@baton/runtime'
import type { Address, HttpAnswer, HttpServer, Logger, Runtime, StartHttp } from '@baton/runtime'
import { HTTP_ADDRESS } from '../core/zkfc-keys.ts'
import type { HaServiceTarget } from '../config/ha-service-target.ts'

interface WebPortOptions {
  readonly runtime: Runtime
  readonly startHttp: StartHttp
  readonly address: Address
  /** The local NameNode. */
  readonly nameNode: Pick<HaServiceTarget, 'conf'>
  readonly answer: (target: string) => Promise<HttpAnswer>
}

/**
 * The controller's HTTP port for metrics and health. Failovers do not depend on it, so a failure to
 * open it is logged and the controller continues.
 */
export class WebPort {
  readonly #options: WebPortOptions
  readonly #logger: Logger
  #server: Promise<HttpServer | undefined> | undefined

  constructor(options: WebPortOptions) {
    this.#options = options
    this.#logger = options.runtime.logger
  }

  /** Starts listening in the background. A second call does nothing. */
  open(): void {
    const { address, answer } = this.#options
    this.#server ??= guardIfRequired(this.#options)
      .then(start => start(address, answer))
      .then(
        server => this.#onOpen(server),
        (error: unknown) => this.#onFailed(address, error),
      )
  }

  async close(): Promise<void> {
    await (await this.#server)?.close()
  }

  #onOpen(server: HttpServer): HttpServer {
    const address = formatAddress(server.address)
    this.#logger.info({ address }, `metrics are served at http://${address}/metrics`)
    return server
  }

  #onFailed(address: Address, error: unknown): undefined {
    const isKnown = error instanceof NetworkError || error instanceof ConfigurationError
    if (!isKnown) throw error
    const what = `${HTTP_ADDRESS.key}: cannot serve metrics and health at ${formatAddress(address)}`
    const code = error instanceof NetworkError ? error.code : undefined
    this.#logger.error({ code }, `${what}: ${error.message}. Correct it and restart`)
  }
}

/**
 * Makes the controller's HTTP port require a Kerberos ticket if the NameNode's web port requires
 * one. Both ports use the same configuration keys for this.
 */
async function guardIfRequired({
  runtime,
  startHttp,
  nameNode,
}: WebPortOptions): Promise<StartHttp> {
  const { conf } = nameNode
  if (!asksForWebTicket(conf)) return startHttp
  const hostName = await canonicalHostName(nameNodeIdentity(conf).host, runtime.network)
  return guardHttp(startHttp, { conf, runtime, hostName, part: 'namenode' })
}
