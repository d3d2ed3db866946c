/** Serves the AdminServer's HTTP port, like ZooKeeper 3.9's `JettyAdminServer`. */
import { formatAddress, messageOf } from '@baton/runtime'
import type { Logger, Runtime } from '@baton/runtime'
import {
  AdminServer,
  initialConfiguration,
  readUploadedSnapshot,
  restore,
  startMemoryBudget,
} from '@baton/server'
import type { ServerConfig, ServerProcess } from '@baton/server'
import type { RestorableServer } from '@baton/server/restorable-server'

interface AdminPort {
  readonly server: RestorableServer
  readonly config: ServerConfig
  readonly runtime: Pick<Runtime, 'clock' | 'disk'> & { readonly logger: Logger }
  readonly owner: ServerProcess
}

/**
 * Starts the AdminServer and returns a function that stops it. If the port is in use, this function
 * only logs a warning, and the server runs without an AdminServer. ZooKeeper exits in that case,
 * but the conflict is common, because many other programs also use the default port 8080.
 */
export async function serveAdmin(port: AdminPort): Promise<() => Promise<void>> {
  const { server, config, runtime } = port
  const { logger, disk } = runtime
  if (!config.adminEnabled) return () => Promise.resolve()
  const admin = new AdminServer({
    runtime,
    config,
    initialConfiguration: await initialConfiguration(disk, config.file),
    server: () => server.current,
    restore: body => restoreFrom(body, port),
  })
  const { nodeHttp } = await import('@baton/runtime/node')
  const timeouts = { idleTimeoutMs: config.adminIdleTimeoutMs, requestTimeoutMs: 0 }
  const address = { host: config.adminHost, port: config.adminPort }
  try {
    const start = nodeHttp(logger, undefined, timeouts)
    const web = await start(address, (path, asked) => admin.answer(path, asked), METHODS)
    const fields = { address: formatAddress(web.address) }
    logger.info(fields, `the AdminServer serves commands at ${config.adminUrl}`)
    return web.close
  } catch (error) {
    const fields = { address: formatAddress(address), error: (error as Error).message }
    const remedy = 'set admin.serverPort to a free port, or set admin.enableServer=false'
    logger.warn(fields, `the AdminServer cannot listen, so the server runs without it: ${remedy}`)
    return () => Promise.resolve()
  }
}

const METHODS = ['GET', 'HEAD', 'POST']

/**
 * Restores the server's data from an uploaded snapshot. The existing data is replaced only after
 * the whole upload has been received and validated.
 */
async function restoreFrom(
  body: AsyncIterable<Uint8Array>,
  { server, config, runtime: { disk, logger }, owner }: AdminPort,
): Promise<number> {
  const state = await readUploadedSnapshot(body, config, startMemoryBudget()).catch(error => {
    throw new Error(`the upload was not restored: ${messageOf(error)}`, { cause: error })
  })
  for (const problem of state.problems)
    logger.warn({ problem }, 'the restored data may be incomplete')
  const change = (): ReturnType<typeof restore> =>
    restore(disk, state, { config, owner, replaces: true })
  return (await server.replace(change)).zxid
}
