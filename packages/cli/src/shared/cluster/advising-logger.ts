import { commandCompleter, type Configuration } from '@baton/hadoop'
import type { Logger } from '@baton/runtime'

/**
 * Returns a logger that completes the commands in a daemon's messages. `nameserviceOf` gets the
 * fields of a child logger, and says which nameservice its messages are about.
 */
export function advisingLogger(
  logger: Logger,
  conf: Configuration,
  nameserviceOf: (fields: { readonly journal?: string }) => string | undefined,
  inherited: object = {},
): Logger {
  const complete = commandCompleter(conf.forOtherShells(), nameserviceOf(inherited))
  return {
    debug: (fields, message) => logger.debug(fields, message),
    info: (fields, message) => logger.info(fields, complete(message)),
    warn: (fields, message) => logger.warn(fields, complete(message)),
    error: (fields, message) => logger.error(fields, complete(message)),
    child: fields =>
      advisingLogger(logger.child(fields), conf, nameserviceOf, { ...inherited, ...fields }),
  }
}
