/** The context of a haadmin invocation, and the steps that several commands share. */
import { commandCompleter, getNameNodeIds, isAutomaticFailoverEnabled } from '@baton/hadoop'
import type { Configuration, HaTarget, RequestSource } from '@baton/hadoop'
import { batonCmdAt, batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import type { Runtime } from '@baton/runtime'
import { END_STATE, type HaCalls, type Transition } from '@baton/zkfc/manual-failover/ha-calls'
import { resolveTarget, targetText } from '@baton/zkfc/manual-failover/ha-target'
import { CommandFailure } from '@baton/runtime/command-errors'
import { ASIDE, type CliIo } from '../shared/io/cli-io.ts'
import { GUARD_TEXT, usageOf } from './haadmin-usage.ts'

export const EXIT_FAILED = 255

/**
 * An error that ends a haadmin command with exit code 255. If no configuration was found, a hint
 * about that is printed after the error message.
 */
export class HaAdminError extends CommandFailure {}

/**
 * An error that ends a haadmin command. Its message is printed unchanged on standard error, so the
 * message must include its own newline.
 */
export class Stop extends Error {
  override readonly name = 'Stop'
  readonly exitCode: number

  constructor(text: string, exitCode = EXIT_FAILED) {
    super(text)
    this.exitCode = exitCode
  }
}

/** The context that each command function receives. */
export interface HaAdminRun {
  readonly io: CliIo
  readonly runtime: Runtime
  readonly conf: Configuration
  readonly calls: HaCalls
  readonly nameserviceId: string | undefined
  readonly command: string
  readonly options: ReadonlySet<string>
  readonly optionCount: number
  readonly args: readonly string[]
  readonly source: RequestSource
  readonly json: boolean
}

/**
 * Returns the NameNode that the command's only argument names. Throws `Stop`, which ends the
 * command with an error message, unless there is exactly one argument.
 */
export function onlyTarget(run: HaAdminRun): HaTarget {
  const [id] = run.args
  if (id !== undefined && run.args.length === 1) {
    return resolveTarget(run.conf, run.nameserviceId, id)
  }
  throw new Stop(`${run.command.slice(1)}: incorrect number of arguments\n${usageOf(run.command)}`)
}

/**
 * Refuses a manual state transition if automatic failover is enabled and --forcemanual is not
 * given. It then throws `Stop`, which ends the command with the same message as in Hadoop.
 */
export async function requireManual(run: HaAdminRun, target: HaTarget): Promise<void> {
  if (!isAutomaticFailoverEnabled(run.conf, target.nameserviceId)) return
  const text = await targetText(target, run.runtime.network, false)
  if (run.source !== 'userForced') {
    throw new Stop(
      `Automatic failover is enabled for ${text}${GUARD_TEXT}${suggestFailover(run, target)}`,
    )
  }
  run.io.stderr(
    'WARN: Proceeding with manual HA state management even though\n' +
      `automatic failover is enabled for ${text}\n`,
    ASIDE,
  )
}

/**
 * Returns a hint that suggests `baton switchover` after a `-transitionToActive` was refused.
 * Returns '' if the hint does not apply. The NameNode to activate is taken from the command's
 * arguments. `target` may be a different NameNode, so only its nameservice is used.
 */
function suggestFailover(
  { conf, command, args, nameserviceId }: HaAdminRun,
  target: HaTarget,
): string {
  const [to = ''] = args
  const ids = getNameNodeIds(conf, target.nameserviceId)
  if (command !== '-transitionToActive' || ids.length < 2 || !ids.includes(to)) return ''
  const switchover =
    nameserviceId === undefined
      ? batonCmdOnOne('switchover', to)
      : batonCmdAt(nameserviceId, 'switchover', to)
  const complete = commandCompleter(conf, target.nameserviceId)
  return complete(`To fail over, run: ${switchover}\n`)
}

/**
 * Asks a NameNode to change its HA state, then queries the state. The command succeeds only if the
 * NameNode reports the new state.
 */
export async function transition(run: HaAdminRun, kind: Transition): Promise<void> {
  const target = onlyTarget(run)
  await requireManual(run, target)
  await run.calls.transition(target, kind, run.source)
  await confirmState(run, target, END_STATE[kind])
}

export async function confirmState(
  run: HaAdminRun,
  target: HaTarget,
  expected: string,
): Promise<void> {
  const { state } = await run.calls.getStatus(target)
  if (state === expected) return
  const text = await targetText(target, run.runtime.network)
  throw new HaAdminError(
    `Operation failed: ${text} accepted the change and then said that it is ${state}, ` +
      `expected ${expected}. Something else is changing its state;`,
    'check its log',
  )
}
