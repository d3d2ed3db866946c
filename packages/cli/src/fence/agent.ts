/** `baton fence agent` and `baton fence agent-status`. */
import { cmd, INT32_MS_MAX, NetworkError, type Network } from '@baton/runtime'
import { readAgent, type Agent } from '@baton/zkfc/node/fence-agent/agent-file'
import { runAgent, type AgentResult } from '@baton/zkfc/node/fence-agent/agent-process'
import { findTarget, type AgentTarget } from '@baton/zkfc/node/fence-agent/agent-target'
import { CommandFailure, InputError } from '@baton/runtime/command-errors'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import type { Invocation } from '../shared/command-line/invocation.ts'

interface Options {
  readonly file: string
  /** In seconds, for all runs of the agent together. */
  readonly timeout: number
}

const MISSING_PROGRAM = 127
/** Allows for one lost SYN. A host without power uses up this time, so it must stay short. */
const CONNECT_TIMEOUT_MS = 1500

export async function switchOff({ io, runtime, options }: Invocation<Options>): Promise<number> {
  if (io.env['BATON_FENCING_REHEARSAL']) {
    throw new InputError(
      `this command cuts the power, so it is no check. Use ${cmd`baton fence agent-status`}`,
    )
  }
  const target = findTarget(io.env)
  const { host, names } = target
  const agent = await readAgent(options.file, names)
  const limits = { env: io.env, deadline: deadlineOf(options) }
  // Baton's controller reads this line, and waits that long even if the lease has fenced.
  io.stdout(`BATON_FENCING_LIMIT_SECONDS=${options.timeout}\n`)
  io.stdout(`switching ${host} off with ${agent.program}\n`)
  const off = await runAgent(withPowerTimeout(agent, options), 'off', limits)
  if (off.exitCode !== 0) throw failure(agent, `could not switch ${host} off`, off, options)
  const [status, wasOpen] = await Promise.all([
    runAgent(agent, 'status', limits),
    accepts(runtime.network, target),
  ])
  if (status.power !== 'off')
    throw failure(agent, `does not confirm that ${host} is off`, status, options)
  // An agent also succeeds for a machine that was off already, such as one that has been replaced.
  if (wasOpen && (await accepts(runtime.network, target))) throw otherMachine(agent, host, options)
  io.stdout(`${agent.program} confirms that the power of ${host} is off\n`)
  return EXIT.ok
}

export async function showStatus({
  io,
  runtime,
  args: [named],
  options,
}: Invocation<Options>): Promise<number> {
  const target = named === undefined ? findTarget(io.env) : { host: named, port: 0, names: [named] }
  const { file } = options
  const agent = await readAgent(file, target.names)
  const status = await runAgent(agent, 'status', { env: io.env, deadline: deadlineOf(options) })
  // Without a misspelled key such as `systems_uri`, the agent may act on another machine.
  const ignored = /Ignoring (?:unknown )?option '([^']*)/.exec(status.output)?.[1]
  if (ignored !== undefined) {
    throw new CommandFailure(
      `${agent.program} ignores "${ignored}" in ${file}: compare that line with its man page`,
    )
  }
  if (status.power === undefined)
    throw failure(agent, `cannot read the power of ${target.host}`, status, options)
  const said = `${agent.program} reports that the power of ${target.host} is ${status.power}`
  if (status.power === 'off' && (await accepts(runtime.network, target))) {
    throw otherMachine(agent, target.host, options)
  }
  // An account that may read the power is not always allowed to switch it.
  if (io.env['BATON_FENCING_REHEARSAL']) io.stdout('BATON_FENCING_PROOF=partly\n')
  io.stdout(
    `${said}${agent.isExposed ? `; all users can read the password: ${cmd`chmod 600 ${file}`}` : ''}\n`,
  )
  return EXIT.ok
}

/** An agent gives up after its own `power_timeout`, usually 20 s. The file's value takes precedence. */
function withPowerTimeout(agent: Agent, { timeout }: Options): Agent {
  if (agent.parameters.some(line => /^power[_-]timeout=/.test(line))) return agent
  return { ...agent, parameters: [...agent.parameters, `power_timeout=${timeout}`] }
}

function otherMachine({ program }: Agent, host: string, { file }: Options): CommandFailure {
  return new CommandFailure(
    `${program} reports that the power of ${host} is off, but its NameNode accepts connections. Does ${file} name another machine?`,
  )
}

function deadlineOf({ timeout }: Options): AbortSignal {
  return AbortSignal.timeout(Math.min(timeout * 1000, INT32_MS_MAX))
}

/** The message is one line, because a controller reports only the last line of a command. */
function failure(
  { program }: Agent,
  what: string,
  { exitCode, output }: AgentResult,
  { file, timeout }: Options,
): CommandFailure {
  if (exitCode === MISSING_PROGRAM) {
    return new CommandFailure(
      `${program} was not found: install the package fence-agents, or correct ${file}`,
    )
  }
  const how =
    exitCode === undefined ? `no result within ${timeout} s (--timeout)` : `exit code ${exitCode}`
  const lines = output
    .split('\n')
    .filter(line => line.trim() !== '' && !line.includes("'-h' for usage"))
  const said = lines.length === 0 ? '' : `. It said: ${lines.slice(-3).join(' | ')}`
  return new CommandFailure(`${program} ${what}: ${how}. Check the device and ${file}${said}`)
}

async function accepts(network: Network, { host, ip = host, port }: AgentTarget): Promise<boolean> {
  if (port === 0) return false
  try {
    const link = await network.connect({ host: ip, port }, { timeoutMs: CONNECT_TIMEOUT_MS })
    link.destroy()
    return true
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error
    return error.code === 'ECONNRESET' // the peer accepted and then reset the connection
  }
}
