/**
 * `baton server --ensemble`: runs a whole ensemble on this machine, for development. Each server is
 * a real process with its own files. A server that exits is not restarted, so that users can kill
 * one and watch how the ensemble reacts.
 */
import { cmd, DiskError, formatAddress } from '@baton/runtime'
import { ConfigError } from '@baton/server'
import { until } from '@baton/runtime/node/until'
import { OwnProcesses, type OwnProcess, type ProcessEnd } from '@baton/runtime/node/own-processes'
import {
  prepareEnsemble,
  describeLogLine,
  serverMode,
  type LocalServer,
} from '@baton/demo/ensemble'
import { CommandFailure, InputError } from '@baton/runtime/command-errors'
import { INTERRUPTS, type CliIo } from '../../shared/io/cli-io.ts'
import { EXIT } from '../../shared/command-line/exit-codes.ts'
import type { EnsembleArguments } from '../server-arguments.ts'
import { findListenProblem } from '../../shared/daemons/try-addresses.ts'

const SERVE_WITHIN_MS = 60_000
const LOCK_FILE = 'baton-ensemble.lock'

/**
 * Runs `baton server --ensemble`, which starts all servers of a local test ensemble. The command
 * ends when a stop signal arrives or when all servers have exited. Resolves with the exit code.
 */
export async function runEnsemble(io: CliIo, given: EnsembleArguments): Promise<number> {
  const runtime = await io.runtime()
  try {
    await runtime.disk.makeDirectory(given.directory)
    const lock = await runtime.disk.lock(`${given.directory}/${LOCK_FILE}`)
    try {
      const members = await prepareEnsemble(runtime.disk, given)
      for (const { config } of members) {
        // Check that the ports are free before starting the servers. Otherwise another process that
        // listens on one of the ports could be mistaken for a server that has started.
        const why = await findListenProblem(config, runtime, io)
        if (why === undefined) continue
        io.stderr(`The ensemble could not start: ${why}\n`)
        return EXIT.problem
      }
      return await serve(io, given, members)
    } finally {
      await lock.release()
    }
  } catch (error) {
    const text = failureText(given, error)
    if (text === undefined) throw error
    io.stderr(`${text}\n`)
    return EXIT.usage
  }
}

/**
 * Returns the message to print for an error in the ensemble's files or directory. Returns undefined
 * for any other error, which indicates a bug.
 */
function failureText({ directory }: EnsembleArguments, error: unknown): string | undefined {
  if (error instanceof InputError || error instanceof ConfigError) return error.message
  if (!(error instanceof DiskError)) return undefined
  const cause = error.code === 'ELOCKED' ? 'another baton server --ensemble uses it' : error.message
  return `--dir ${directory} cannot be used: ${cause}`
}

async function serve(
  io: CliIo,
  given: EnsembleArguments,
  members: readonly LocalServer[],
): Promise<number> {
  const runtime = await io.runtime()
  const stopping = new AbortController()
  const processes = new OwnProcesses(io.env)
  const cancelSignals = io.onSignal(INTERRUPTS, () => {
    // The first stop signal starts an orderly shutdown. If a second stop signal arrives during that
    // shutdown, kill the servers at once.
    if (stopping.signal.aborted) processes.signal('SIGKILL')
    stopping.abort()
  })
  const lastResort = (): void => processes.signal('SIGKILL')
  process.once('exit', lastResort)
  const report = (event: string, fields: object, text: string): void => {
    io.stdout(given.json ? `${JSON.stringify({ event, ...fields })}\n` : `${text}\n`)
  }
  let isServing = false
  let isInterrupted = false
  let failed: number | undefined
  const start = ({ id, file }: LocalServer): OwnProcess => {
    const options = ['--log-level', given.level, '--until-stdin-ends']
    const own = processes.start([...io.program, 'server', ...options, file], line => {
      io.stderr(`[${id}] ${given.json ? line : describeLogLine(line)}\n`)
    })
    void own.whenEnded.then(end => {
      failed ??= id
      if (!isServing || stopping.signal.aborted) return
      report('ended', { id, ...end }, `server ${id} ${endText(end, processes.count, file)}`)
    })
    return own
  }
  try {
    const started = members.map(member => ({ member, own: start(member) }))
    const servers: Server[] = []
    for (const { member, own } of started) {
      const { id, directory } = member
      const serves = (): Promise<string | undefined> => {
        if (failed === undefined) return serverMode(runtime, member.clientAddress)
        throw new CommandFailure(`server ${failed} could not start: see its log lines above.`)
      }
      const mode = await until(`server ${id} serves`, serves, stopping.signal, SERVE_WITHIN_MS)
      const clientAddress = formatAddress(member.clientAddress)
      servers.push({ id, mode, clientAddress, pid: own.pid ?? -1, directory })
    }
    isServing = true
    const connectString = servers.map(({ clientAddress }) => clientAddress).join(',')
    report('serving', { connectString, servers }, servingText(connectString, servers))
    const isAborted = new Promise(resolve => stopping.signal.addEventListener('abort', resolve))
    await Promise.race([isAborted, processes.whenEnded()])
  } catch (error) {
    if (error instanceof CommandFailure) io.stderr(`${error.message}\n`)
    else if (!stopping.signal.aborted) throw error
  } finally {
    isInterrupted = stopping.signal.aborted
    stopping.abort()
    await processes.stop()
    process.off('exit', lastResort)
    cancelSignals()
  }
  if (!isInterrupted) return EXIT.problem
  report('stopped', {}, 'All servers that this command started have stopped. Their data is kept.')
  return EXIT.ok
}

interface Server {
  readonly id: number
  readonly mode: string
  readonly clientAddress: string
  readonly pid: number
  readonly directory: string
}

function servingText(connectString: string, servers: readonly Server[]): string {
  const leader = servers.find(({ mode }) => mode === 'leader') ?? servers[0]
  return [
    `The ensemble serves clients on ${connectString}`,
    ...servers.map(
      ({ id, mode, clientAddress, pid, directory }) =>
        `  server ${id}  ${clientAddress}  ${mode.padEnd(8)}  pid ${pid}  ${directory}`,
    ),
    'Try:',
    `  ${cmd`baton zkcli -server ${connectString} create /greeting hello`}`,
    `  ${cmd`baton ensemble --server ${connectString}`}`,
    `  ${cmd`kill -9 ${leader?.pid}   # the ${leader?.mode}: the others continue`}`,
    `  ${cmd`baton server ${leader?.directory}/zoo.cfg   # starts it again`}`,
    'Ctrl-C stops all servers that were started here. The next start with this directory uses their data.',
  ].join('\n')
}

function endText({ exitCode, signal }: ProcessEnd, others: number, file: string): string {
  const how = signal === undefined ? `exited with code ${exitCode}` : `was killed by ${signal}`
  const rest = others === 1 ? '1 other is still running' : `${others} others are still running`
  return `${how}; ${rest}. Start it again: ${cmd`baton server ${file}`}`
}
