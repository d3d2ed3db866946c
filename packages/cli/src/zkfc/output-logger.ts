/**
 * Keeps what scripts print out of a log that a NameNode may serve at `/logs`. No file mode would help,
 * because the NameNode has the controller's account. The events in the state directory keep the output.
 */
import { fstatSync } from 'node:fs'
import type { Configuration } from '@baton/hadoop'
import type { Logger } from '@baton/runtime'
import { eventWithoutOutput, type ControllerEvent } from '@baton/zkfc'

const STDERR = 2

interface Fields {
  readonly event?: ControllerEvent
  /** Replaces a message that has output. If it is empty, the line is left out. */
  readonly withoutOutput?: string
}

/** True for every file, and for a pipe that Hadoop's scripts have passed on. The journal is a socket. */
export function mayLogBeServed(conf: Configuration): boolean {
  const log = fstatSync(STDERR)
  return log.isFile() || (log.isFIFO() && conf.has('hadoop.log.dir'))
}

export function outputLogger(logger: Logger, mayBeServed: boolean): Logger {
  const at =
    (level: 'debug' | 'info' | 'warn' | 'error') =>
    ({ withoutOutput, ...fields }: Fields, message: string): void => {
      if (!mayBeServed) return logger[level](fields, message)
      if (withoutOutput === '') return
      const event = fields.event && { event: eventWithoutOutput(fields.event) }
      logger[level]({ ...fields, ...event }, withoutOutput ?? message)
    }
  return {
    debug: at('debug'),
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
    child: fields => outputLogger(logger.child(fields), mayBeServed),
  }
}
