import type { ExecResult } from '@baton/runtime'
import { flag, ms, row } from '@baton/runtime/settings'
import {
  atLine,
  BadFencingConfigurationError,
  boundedOutput,
  FENCING_METHODS_KEY,
  lineLogger,
  logFields,
  readFencing,
  verdictOn,
} from './fence-method.ts'
import { REHEARSAL_LIMIT_MS, untried } from '../core/fencing/fence-results.ts'
import type { FenceMethod, FencingRuntime, MethodSetup } from './fence-method.ts'
import type {
  FenceRequest,
  FenceRole,
  FenceTarget,
  MethodVerdict,
  RehearsalVerdict,
} from '../core/fencing/fence-results.ts'
import {
  addressVariables,
  REHEARSAL_VARIABLE,
  shellEnvironment,
  withheldVariables,
} from './shell-environment.ts'
import type { EnvironmentSources } from './shell-environment.ts'
import { fencesNothing } from '../core/fencing/method-names.ts'
import type { ScriptRemark } from '../core/fencing/script-text.ts'
import {
  declaredMsIn,
  examineCommand,
  readDeclaredMs,
  type ScriptQuery,
} from './script-examiner.ts'
import { idleProgram } from './idle-command.ts'
import { shownCommand, splitShellArgument } from './shell-argument.ts'
import { parseChecks, readChecks, SHELL_CHECKS } from './shell-checks.ts'

/*
 * The `shell(COMMAND)` method succeeds if `bash -e -c COMMAND` exits with 0 within the time limit.
 * Hadoop's ShellCommandFencer is the same, but has no time limit. The exit code is trusted without
 * further checks. A timeout, a signal or a missing program counts as a failure.
 */

export const SHELL_KEYS = {
  timeoutMs: row('baton.fencing.shell.timeout.ms', ms(1), 300_000, {
    reason:
      'How long a `shell` method may take. Unset, it gets 30 s once the lease has fenced. Hadoop has no limit',
  }),
  warnAfterMs: row('baton.fencing.shell.warn-after.ms', ms(1), 30_000, {
    reason: 'When the log warns that a `shell` method still delays the failover',
  }),
  passesSecrets: row('baton.fencing.shell.pass-secrets', flag, false, {
    reason: "Passes secret keys in the script's environment, as Hadoop does",
  }),
  checks: SHELL_CHECKS,
}

const AFTER_LEASE_MS = 30_000
/** A script gets this much more than it declares, so that it can give up by itself and say why. */
const DECLARED_MARGIN_MS = 5000

const ABBREVIATED_LENGTH = 20
const LAST_LINE_LENGTH_MAX = 300

/** Matches the shipped `always-fail.sh` in any directory. */
const NEVER_FENCES = /(?<![\w.-])always-fail\.sh(?![\w.-])/

export class ShellCommandFencer implements FenceMethod {
  readonly text: string
  readonly javaText: string
  readonly leasePolicy: FenceMethod['leasePolicy']
  readonly timeoutMs: number
  readonly limitAfterLeaseMs: number
  readonly #commands: readonly [string] | readonly [string, string]
  readonly #setup: MethodSetup
  readonly #runtime: FencingRuntime
  readonly #sources: EnvironmentSources
  readonly #path: string | undefined
  readonly #isTimeoutSet: boolean
  readonly #warnAfterMs: number

  constructor(setup: MethodSetup) {
    const { line, conf, runtime, surroundings } = setup
    const { argument = '' } = line
    if (argument.trim() === '') {
      const text =
        "No argument passed to 'shell' fencing method. Write the command between the parentheses: " +
        'shell(/path/to/fence.sh)'
      throw new BadFencingConfigurationError(atLine(line, text))
    }
    const { commands, warning } = splitShellArgument(argument)
    if (warning !== undefined) {
      const fields = { key: FENCING_METHODS_KEY, line: line.number }
      runtime.logger.warn(fields, atLine(line, warning))
    }
    const neverFences = commands.some(command => NEVER_FENCES.test(command))
    const program = idleProgram(argument) ?? shownCommand(argument)
    // `baton status` knows only the method's name, which must therefore not hide this script.
    const shown = neverFences && !NEVER_FENCES.test(program) ? `${program}/always-fail.sh` : program
    this.text = `shell(${shown})`
    this.javaText = `${line.className}(${shown})`
    this.leasePolicy = neverFences ? 'requiresOperator' : 'runsToItsEnd'
    this.#commands = commands
    this.#setup = setup
    this.#runtime = runtime
    this.#sources = {
      inherited: surroundings.environment,
      conf,
      passSecrets: readFencing(SHELL_KEYS.passesSecrets, conf),
    }
    this.#path = surroundings.isEnvironmentGuessed ? undefined : surroundings.environment?.['PATH']
    this.timeoutMs = readFencing(SHELL_KEYS.timeoutMs, conf)
    this.#isTimeoutSet = Boolean(conf.getTrimmed(SHELL_KEYS.timeoutMs.key))
    this.limitAfterLeaseMs = this.#isTimeoutSet ? this.timeoutMs : AFTER_LEASE_MS
    this.#warnAfterMs = readFencing(SHELL_KEYS.warnAfterMs, conf)
  }

  appliesTo(): boolean {
    return true
  }

  async tryFence({ target, role, signal, onLimit }: FenceRequest): Promise<MethodVerdict> {
    const command = this.#commandFor(role)
    const bothNames = role === 'zkfc' && this.#commands.length === 2
    const { exec, clock, logger } = this.#runtime
    const fields = logFields([target])
    const shown = shownCommand(command)
    const short = abbreviate(shown)
    logger.info(fields, `Launched fencing command '${shown}'`)
    const cancelWarning = clock.after(this.#warnAfterMs, () => {
      const seconds = Math.round(this.#warnAfterMs / 1000)
      const limit = Math.round(this.timeoutMs / 1000)
      const text = `${short}: still running after ${seconds} s; it is killed after ${limit} s at the latest`
      logger.warn(fields, text)
    })
    const variables = addressVariables(target, role, bothNames)
    const log = lineLogger(logger, fields, short)
    let longestMs = 0
    const declare = (declaredMs: number | undefined): void => {
      if (declaredMs === undefined || this.#isTimeoutSet) return
      longestMs = Math.max(longestMs, declaredMs)
      onLimit?.(longestMs + DECLARED_MARGIN_MS)
    }
    try {
      const running = exec.run(['bash', '-e', '-c', command], {
        timeoutMs: this.timeoutMs,
        env: shellEnvironment(this.#sources, variables),
        signal,
        onLine: (line, stream) => {
          log(line, stream)
          declare(declaredMsIn(line))
        },
      })
      // The file is read only now, because the failover waits for the start of the command.
      if (onLimit !== undefined && !fencesNothing(this.text)) {
        void readDeclaredMs(this.#scriptQuery(signal)).then(declare)
      }
      const result = await running
      const { exitCode, timedOut } = result
      const ok = exitCode === 0 && !timedOut && !signal.aborted
      return verdictOn(result, { ok, cause: this.#describeExit(result, signal) })
    } finally {
      cancelWarning()
    }
  }

  variables(target: FenceTarget): Record<string, string> {
    return addressVariables(target, 'zkfc', this.#commands.length === 2)
  }

  /** Examines the script, and runs the operator's check if there is one. It never runs the method itself. */
  async rehearse(
    target: FenceTarget,
    signal: AbortSignal,
    onOutput?: (output: string) => void,
  ): Promise<RehearsalVerdict> {
    const query = { ...this.#scriptQuery(signal), withheld: withheldVariables(this.#sources) }
    const { remark, cannotStart, declaredMs } = await examineCommand(query)
    const limitMs = Math.min(declaredMs ?? this.limitAfterLeaseMs, this.timeoutMs)
    if (remark !== undefined && cannotStart)
      return { outcome: 'failed', text: remark.text, limitMs }
    const checked = await this.#findAndRunCheck(target, signal, onOutput)
    return { ...withRemark(checked, remark), limitMs }
  }

  async #findAndRunCheck(
    target: FenceTarget,
    signal: AbortSignal,
    onOutput?: (output: string) => void,
  ): Promise<RehearsalVerdict> {
    const { conf, line, lines, surroundings } = this.#setup
    const read = await readChecks(conf, this.#runtime.exec, signal)
    // The controller may be able to read a file that the user of a command cannot.
    if (!read.ok && surroundings.isEnvironmentGuessed) return untried(read.reason)
    const check = read.ok
      ? parseChecks(read.value, lines).find(({ method }) => method === line.text)?.command
      : read
    if (!check?.ok) return withoutCheck(check?.reason)
    return this.#runCheck(check.value, target, signal, onOutput)
  }

  #scriptQuery(signal: AbortSignal): ScriptQuery {
    return { exec: this.#runtime.exec, signal, command: this.#commandFor('zkfc'), path: this.#path }
  }

  async #runCheck(
    check: string,
    target: FenceTarget,
    signal: AbortSignal,
    onOutput?: (output: string) => void,
  ): Promise<RehearsalVerdict> {
    const { exec } = this.#runtime
    const name = `the check '${shownCommand(check)}'`
    const variables = this.variables(target)
    let isPartial = false
    const result = await exec.run(['bash', '-e', '-c', check], {
      timeoutMs: REHEARSAL_LIMIT_MS,
      env: shellEnvironment(this.#sources, { ...variables, [REHEARSAL_VARIABLE]: 'true' }),
      signal,
      // The result has only the beginning of a long output.
      onLine: line => {
        isPartial ||= PARTIAL_PROOF.test(line)
      },
    })
    const output = boundedOutput(result.stdout.replace(PARTIAL_PROOF, ''), result.stderr)
    onOutput?.(output)
    if (result.timedOut || signal.aborted) {
      const limit = `${REHEARSAL_LIMIT_MS / 1000} s`
      return { outcome: 'failed', text: `${name} did not finish within ${limit}` }
    }
    const lastLine = (output.split('\n').at(-1) ?? '').slice(0, LAST_LINE_LENGTH_MAX)
    if (result.exitCode === 0) {
      const outcome = isPartial ? 'partly' : 'proven'
      return { outcome, text: `${name} has passed`, ...(lastLine && { textWithOutput: lastLine }) }
    }
    const why = `${name} failed: ${this.#describeExit(result, signal)}`
    return {
      outcome: 'failed',
      text: why,
      ...(lastLine && { textWithOutput: `${lastLine} (${why})` }),
    }
  }

  /** With two commands, the first is for the new active NameNode and the second for the old one. */
  #commandFor(role: FenceRole): string {
    const [first, second] = this.#commands
    return role === 'becomingActive' ? first : (second ?? first)
  }

  #describeExit({ exitCode, timedOut, whyNotStarted }: ExecResult, signal: AbortSignal): string {
    if (whyNotStarted) return `the command could not be started: ${whyNotStarted}`
    if (timedOut) {
      return `killed after ${this.timeoutMs} ms (${SHELL_KEYS.timeoutMs.key}): it is unknown whether the NameNode was fenced`
    }
    if (signal.aborted) return 'the command was canceled'
    if (exitCode === 0) return 'the command ended with exit code 0'
    if (exitCode === 127) return 'exit code 127: bash, or a program it calls, was not found'
    if (exitCode === 126) return 'exit code 126: the program may not be executed'
    // A shell reports a signal as 128 plus its number, but a command can exit with such a code too.
    const number = exitCode - 128
    const hint = number > 0 && number <= SIGNAL_MAX ? `, which usually means signal ${number}` : ''
    return `the command ended with exit code ${exitCode}${hint}`
  }
}

/** The highest signal number of Linux. */
const SIGNAL_MAX = 64

/** A check prints this line if its success does not show that the method would work. */
const PARTIAL_PROOF = /^BATON_FENCING_PROOF=partly$\r?\n?/m

function withoutCheck(refusal: string | undefined): RehearsalVerdict {
  const why = refusal ?? "no line repeats this method exactly, followed by '=> CHECK'"
  return { ...untried(`in ${SHELL_CHECKS.key}, ${why}`), ...(refusal && { isCheckRefused: true }) }
}

/** Combines the result of the check with what the script's file shows. */
function withRemark(checked: RehearsalVerdict, remark: ScriptRemark | undefined): RehearsalVerdict {
  if (remark === undefined) return checked
  const { outcome: checkOutcome, text, textWithOutput } = checked
  const texts = {
    text: `${text}; ${remark.text}`,
    ...(textWithOutput && { textWithOutput: `${textWithOutput}; ${remark.text}` }),
  }
  if (remark.kind === 'unknown' || checkOutcome === 'failed') return { ...checked, ...texts }
  if (remark.kind === 'broken') return { outcome: 'failed', text: remark.text, checkOutcome }
  return { ...checked, ...texts, outcome: 'partly', flaw: remark.text, checkOutcome }
}

/** Shortens a command to 20 characters for the prefix of its output lines, as Hadoop does. */
export function abbreviate(command: string): string {
  if (command.length <= ABBREVIATED_LENGTH) return command
  const keep = ABBREVIATED_LENGTH - 3
  const head = Math.floor(keep / 2)
  return `${command.slice(0, head)}...${command.slice(-(keep - head))}`
}
