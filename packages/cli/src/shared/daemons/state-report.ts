/**
 * Makes a daemon log a report of its state when it receives SIGQUIT (`kill -3`). The report takes
 * the place of the thread dump that a JVM prints on that signal.
 */
import { messageOf } from '@baton/runtime'
import { createLogger } from '@baton/runtime/node'
import type { CliIo } from '../io/cli-io.ts'

/** Returns the fields that describe a daemon's current state. They must contain no secret. */
export type DescribeState = () => object

/**
 * Logs a state report on every SIGQUIT from now on. At first the report covers only the process.
 * Once the daemon has started, it passes its `DescribeState` callback to the returned function, and
 * reports then include the daemon's state.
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
      // If building the state report fails, log the error and continue. SIGQUIT must never end the
      // daemon.
      logger.warn({ error: messageOf(error) }, message)
    }
  })
  return given => void (describe = given)
}
