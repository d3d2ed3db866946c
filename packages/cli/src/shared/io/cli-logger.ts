import type { Logger } from '@baton/runtime'

/** Creates a logger that writes plain lines such as `WARN: text` to standard error. */
export function cliLogger(stderr: (text: string) => void): Logger {
  const line = (level: string) => (_: object, message: string) => stderr(`${level}: ${message}\n`)
  const logger: Logger = {
    debug() {},
    info: line('INFO'),
    warn: line('WARN'),
    error: line('ERROR'),
    child: () => logger,
  }
  return logger
}
