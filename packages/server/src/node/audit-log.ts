/** Sends the audit log to the server's own log or to a separate file. */
import { messageOf, type Logger } from '@baton/runtime'
import { LogFile } from '@baton/runtime/node'
import type { ServerConfig } from '../config/config.ts'
import type { ProcessFacts } from '../metrics/process-facts.ts'
import { Auditor, type AuditLog } from '../core/requests/audit.ts'

/**
 * The most audit output that is buffered while the disk is full. Further lines are dropped, so that
 * the server keeps running.
 */
const BACKLOG_BYTES_MAX = 16 * 1024 * 1024

/** Opens the audit log, or returns undefined if it is off. Throws if the file cannot be written. */
export function openAuditLog(
  { auditEnabled, auditLogFile }: Pick<ServerConfig, 'auditEnabled' | 'auditLogFile'>,
  logger: Logger,
  facts: ProcessFacts,
): Auditor | undefined {
  if (!auditEnabled) return undefined
  const user = new Map(facts.environment()).get('user.name')
  return new Auditor(auditLogFile === '' ? into(logger) : intoFile(auditLogFile), String(user))
}

function into(logger: Logger): AuditLog {
  return (line, result) => logger[result === 'failure' ? 'error' : 'info']({ log: 'audit' }, line)
}

/** Writes lines in the format of ZooKeeper's logback.xml: `%d{ISO8601} %p %c{2}: %m%n`. */
function intoFile(path: string): AuditLog {
  const file = openFile(path)
  return (line, result) => {
    const level = result === 'failure' ? 'ERROR' : 'INFO'
    file.write(`${localTime(new Date())} ${level} audit.Slf4jAuditLogger: ${line}\n`)
  }
}

function openFile(path: string): LogFile {
  try {
    return new LogFile(path, BACKLOG_BYTES_MAX)
  } catch (error) {
    const text = `baton.server.auditLogFile=${path} cannot be written: ${messageOf(error)}`
    throw new Error(text, { cause: error })
  }
}

const MINUTE_MS = 60_000

/** Formats a date in local time, for example `2026-12-22 05:13:57,123`. */
function localTime(date: Date): string {
  const local = new Date(date.getTime() - date.getTimezoneOffset() * MINUTE_MS)
  return local.toISOString().slice(0, -1).replace('T', ' ').replace('.', ',')
}
