/**
 * Describes the errors of other packages that users must expect, such as a missing file or a wrong
 * key. This file imports most packages, so it is loaded only after a command has failed.
 */
import { ZooKeeperError } from '@baton/client'
import { ConfigurationError, GssError } from '@baton/hadoop'
import { DiskError, NetworkError } from '@baton/runtime'
import { ConfigError, PersistenceError } from '@baton/server'
import { GIVE_CONF, missingConfigurationHint } from './shared/cluster/load-configuration.ts'
import { EXIT } from './shared/command-line/exit-codes.ts'
import type { Context, FailedCommand } from './shared/command-line/baton-command.ts'
import type { Failure } from './shared/command-line/json-failure.ts'

const FAILURES = [PersistenceError, DiskError, NetworkError, ZooKeeperError]

/** Throws the error again if it is not expected. */
export async function describeExpectedError(
  error: Error,
  { name, usageExitCode }: FailedCommand,
  { io, generic }: Pick<Context, 'io' | 'generic'>,
): Promise<Failure> {
  if (error instanceof ConfigurationError || error instanceof GssError) {
    const hint = await missingConfigurationHint(io, generic)
    const text = `${error.message}\n${hint}`
    const remedy = hint === '' ? error.remedy : GIVE_CONF
    return { code: 'input', message: text, remedy, text, exitCode: usageExitCode }
  }
  const isWrongZooCfg = error instanceof ConfigError
  if (!isWrongZooCfg && !FAILURES.some(kind => error instanceof kind)) throw error
  const ofDisk = error instanceof DiskError ? error.code : ''
  const remedy = ofDisk === 'EACCES' ? 'Run this as the user of the server' : undefined
  const message = remedy === undefined ? error.message : `${error.message}. ${remedy}`
  const text = `${name}: ${message}\n`
  if (isWrongZooCfg)
    return { code: 'input', message, remedy: error.remedy, text, exitCode: usageExitCode }
  const code = ['ENOENT', 'ENOTDIR', 'EISDIR', 'EACCES'].includes(ofDisk) ? 'input' : 'failed'
  return { code, message, remedy, text, exitCode: EXIT.problem }
}
