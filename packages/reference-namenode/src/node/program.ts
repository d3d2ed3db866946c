/**
 * Runs the reference NameNode as a process, for `baton reference-namenode`. The exit code is 0 after
 * SIGTERM, SIGINT or a successful format. It is 1 if the NameNode aborts, cannot start or refuses to
 * format.
 */
import { userInfo } from 'node:os'
import { Configuration, ConfigurationError, onlyNameServiceId, requireOffered } from '@baton/hadoop'
import { QuorumError } from '@baton/journal'
import { NetworkError, DiskError } from '@baton/runtime'
import { createLogger, createNodeRuntime, nodeHttp } from '@baton/runtime/node'
import { DamagedEditsError } from '../core/edit-log-op.ts'
import { ReferenceNameNode, type ReferenceNameNodeOptions } from '../reference-namenode.ts'
import { listenFailure, requireAddress } from './start-failure.ts'

interface MainOptions {
  readonly conf: string
  readonly id: string
  readonly ns?: string
  readonly safemode?: boolean
  readonly format?: boolean
  readonly force?: boolean
}

async function nameNodeOptions(options: MainOptions): Promise<ReferenceNameNodeOptions> {
  const logger = await createLogger()
  const runtime = createNodeRuntime({ logger })
  const conf = await Configuration.load({
    directory: options.conf,
    disk: runtime.disk,
    env: process.env,
    warn: text => logger.warn({}, text),
  })
  requireOffered(conf, ['standIn', 'rpcServer'])
  return {
    runtime,
    conf,
    nameserviceId: options.ns ?? onlyNameServiceId(conf),
    namenodeId: options.id,
    superuser: process.env['HADOOP_USER_NAME'] ?? userInfo().username,
    safeMode: options.safemode ?? false,
    startHttp: nodeHttp(logger),
  }
}

async function start(options: MainOptions): Promise<ReferenceNameNode> {
  const started = await nameNodeOptions(options)
  const { conf } = started
  requireAddress(conf, started, options.conf)
  try {
    return await ReferenceNameNode.start(started)
  } catch (error) {
    const cause = listenFailure(conf, started, error)
    throw cause === undefined ? error : new ConfigurationError([cause])
  }
}

async function format(options: MainOptions): Promise<number> {
  const made = await ReferenceNameNode.format(
    await nameNodeOptions(options),
    options.force ?? false,
  )
  if (made) return 0
  const text = 'nothing was formatted, because a JournalNode already has data for this journal'
  process.stderr.write(`${text}; use --format --force to delete all of its edits\n`)
  return 1
}

const EXPECTED_ERRORS = [
  ConfigurationError,
  NetworkError,
  DiskError,
  QuorumError,
  DamagedEditsError,
]

/** Runs the NameNode until it aborts or receives a signal, and returns the exit code. */
export async function runReferenceNameNode(options: MainOptions): Promise<number> {
  const { id } = options
  let node: ReferenceNameNode
  try {
    if (options.format) return await format(options)
    node = await start(options)
  } catch (error) {
    if (!EXPECTED_ERRORS.some(kind => error instanceof kind)) throw error
    const what = options.format ? 'cannot format' : 'cannot start'
    process.stderr.write(`NameNode ${id} ${what}: ${(error as Error).message}\n`)
    return 1
  }
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => void node.stop())
  const { exitCode, reason } = await node.whenEnded
  if (exitCode !== 0) process.stderr.write(`NameNode ${id} is exiting: ${reason}\n`)
  return exitCode
}
