/** The state report that a daemon logs on SIGQUIT (`kill -3`), where a JVM prints a thread dump. */
import { messageOf } from '@baton/runtime'
import { createLogger } from '@baton/runtime/node'
import type { CliIo } from './cli-io.ts'

/** Returns the fields that describe a daemon's current state. They must contain no secret. */
export type DescribeState = () => object

/**
 * Logs a state report on every SIGQUIT from now on. Returns a function that the daemon calls once
 * it can describe its own state; until then the report covers only the process.
 */
export async function logStateOnQuit(
  io: Pick<CliIo, 'onQuit'>,
  component: string,
): Promise<(describe: DescribeState) => void> {
  // The report has its own logger because it must appear whatever the configured log level is.
  const logger = await createLogger({ level: 'info', fields: { component } })
  let describe: DescribeState = () => ({ phase: 'starting' })
  io.onQuit(summary => {
    const message = `state report (SIGQUIT): ${summary}`
    try {
      logger.info({ state: describe() }, message)
    } catch (error) {
      // A request for a report must never end the daemon.
      logger.warn({ error: messageOf(error) }, message)
    }
  })
  return given => void (describe = given)
}
