/**
 * Reports the errors of other packages that users must expect, such as a missing file or a wrong
 * key. This file imports most packages, so it is loaded only after a command has failed.
 */
import { ZooKeeperError } from '@baton/client'
import { ConfigurationError, GssError } from '@baton/hadoop'
import { DiskError, NetworkError } from '@baton/runtime'
import { ConfigError, PersistenceError } from '@baton/server'
import { missingConfigurationHint } from '../cluster/load-configuration.ts'
import type { CliIo } from '../io/cli-io.ts'
import { ArgumentError } from '../zookeeper/errors.ts'
import { NoServerError } from '../zookeeper/session.ts'
import { EXIT } from './exit-codes.ts'
import type { GenericOptions } from './generic-options.ts'

interface FailedCommand {
  readonly io: CliIo
  readonly generic: GenericOptions
  /** The command's name, such as `baton txnlog show`. */
  readonly name: string
  readonly usageExitCode: number
}

const FAILURES = [
  PersistenceError,
  DiskError,
  NetworkError,
  ZooKeeperError,
  NoServerError,
  ArgumentError,
]

/** Prints the error and returns the exit code. Throws the error again if it is not expected. */
export async function reportExpectedError(error: Error, failed: FailedCommand): Promise<number> {
  const { io, generic, name, usageExitCode } = failed
  if (error instanceof ConfigurationError || error instanceof GssError) {
    io.stderr(`${error.message}\n${await missingConfigurationHint(io, generic)}`)
    return usageExitCode
  }
  const isWrongZooCfg = error instanceof ConfigError
  if (!isWrongZooCfg && !FAILURES.some(kind => error instanceof kind)) throw error
  const isForbidden = error instanceof DiskError && error.code === 'EACCES'
  const hint = isForbidden ? '. Run this as the user of the server' : ''
  io.stderr(`${name}: ${error.message}${hint}\n`)
  return isWrongZooCfg ? usageExitCode : EXIT.problem
}
