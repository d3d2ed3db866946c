/** `baton pause`, `baton resume` and `baton retry`, which send requests to the controllers. */
import { adviceOnRights } from '@baton/diagnosis/status'
import { commandCompleter, isDenial, requireOffered } from '@baton/hadoop'
import { batonCmd, batonCmdOnOne, inBackticks } from '@baton/hadoop/cluster-commands'
import { every, minuteText, poll, type Address } from '@baton/runtime'
import {
  causeOfPause,
  describeEffectOfPause,
  describeEndOfPause,
  fitPauseReason,
  PAUSE_MS_MAX,
  type ControlClient,
  type ControllerReport,
  type Pause,
} from '@baton/zkfc'
import { SERVICE_FAILED } from '@baton/zkfc/manual-failover/ha-calls'
import { UsageError } from '@baton/runtime/command-errors'
import { printWarnings, type CliIo } from '../shared/io/cli-io.ts'
import type { Handler, Invocation } from '../shared/command-line/invocation.ts'
import { loadNearest } from '../shared/cluster/load-nearest.ts'
import { skipRouters } from '../shared/cluster/routers.ts'
import { parseDuration, parseUpcomingTime } from '../shared/command-line/moments.ts'
import { repeatArguments } from '../shared/cluster/repeat-command.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import { linesText, printJson } from '../shared/io/print.ts'
import { queryStatusOnce } from '../shared/cluster/query-once.ts'
import { renderJudgement } from '../shared/reports/render-status.ts'
import { detectPage, plain } from '../shared/io/text-page.ts'
import { Controllers, type Answered, type Controller } from './controllers.ts'

const DEFAULT_FOR = '1h'

type Act = 'pause' | 'resume' | 'retry'

interface Options {
  readonly ns?: string
  readonly json?: true
  readonly force?: true
  readonly reason?: string
  readonly for?: string
  readonly until?: string
}

interface Asked extends Options {
  readonly namenodeId: string | undefined
  /** The wall-clock time at which the pause ends. Only `baton pause` uses this field. */
  readonly untilMs: number
}

export const runPause: Handler<Options> = invocation => carryOut('pause', invocation)
export const runResume: Handler<Options> = invocation => carryOut('resume', invocation)
export const runRetry: Handler<Options> = invocation => carryOut('retry', invocation)

async function carryOut(
  act: Act,
  { io, runtime, args: [namenodeId], options, ...generic }: Invocation<Options>,
): Promise<number> {
  const untilMs = act === 'pause' ? computePauseEnd(options, runtime.clock.wallTime()) : 0
  if (act === 'pause' && (options.reason ?? '').trim() === '') {
    const remedy = 'give a reason, so that others know why it is paused: --reason "new disks"'
    throw new UsageError(remedy).advising(remedy)
  }
  const conf = await skipRouters(io, await loadNearest(io, generic), { ns: options.ns })
  requireOffered(conf, ['rpc'])
  const controllers = await Controllers.find(io, conf, options.ns)
  try {
    const ids = controllers.all.map(one => one.namenodeId)
    if (namenodeId !== undefined && !ids.includes(namenodeId)) {
      throw new UsageError(`unknown NameNode ${namenodeId}; the NameNodes are ${ids.join(', ')}`)
    }
    const code = await ACTS[act](io, controllers, { ...options, namenodeId, untilMs })
    if (controllers.isDenied) {
      const { caller, nameservice } = controllers
      const command = batonCmdOnOne(act, repeatArguments(namenodeId, options))
      const advice = adviceOnRights(conf, caller, command)
      io.stderr(`${caller.name} was denied; ${commandCompleter(conf, nameservice)(advice)}\n`)
    }
    return code
  } finally {
    controllers.close()
  }
}

/** Computes the end of the pause from `--for` or `--until`. Throws `UsageError`. */
function computePauseEnd({ for: length, until }: Options, nowMs: number): number {
  if (length !== undefined && until !== undefined) {
    throw new UsageError('give either --for or --until, not both')
  }
  const forMs = parseDuration(length ?? DEFAULT_FOR)
  const untilMs = until === undefined ? forMs && nowMs + forMs : parseUpcomingTime(until, nowMs)
  if (untilMs === undefined) {
    throw new UsageError(
      until === undefined
        ? `--for is "${length}": expected 90m, 2h or 3d`
        : `--until is "${until}": expected 14:30 or "2026-12-21 14:30", in UTC`,
    )
  }
  if (untilMs <= nowMs) throw new UsageError('the end of the pause is in the past')
  if (untilMs > nowMs + PAUSE_MS_MAX) throw new UsageError('a pause can last 7 days at most')
  return untilMs
}

const askStatus = (control: ControlClient, address: Address): Promise<Answered['answer']> =>
  control.getControllerStatus(address)

function reportOf({ answer }: Answered): ControllerReport | undefined {
  return answer.kind === 'answered' ? answer.value : undefined
}

type CarryOut = (io: CliIo, controllers: Controllers, given: Asked) => Promise<number>
const ACTS: Readonly<Record<Act, CarryOut>> = { pause, resume, retry }

async function pause(io: CliIo, controllers: Controllers, given: Asked): Promise<number> {
  const { untilMs } = given
  const { reason, warnings } = fitPauseReason(given.reason ?? '')
  printWarnings(io, warnings)
  const scope = pauseScope(given)
  const answered = await controllers.ask((control, address) =>
    control.pause(address, { reason, untilMs, ...scope }),
  )
  const whom = given.namenodeId ?? controllers.nameservice
  const knows = answered.some(({ answer }) => answer.kind === 'answered')
  const head = knows
    ? `${whom} is paused until ${minuteText(untilMs)} UTC: ${reason}`
    : `${whom} is NOT paused: no controller accepted the request`
  const foot = knows
    ? [
        `${describeEffectOfPause(given.namenodeId)}. ${inBackticks(batonCmdOnOne('resume'))} ends the pause`,
        ...(isNoneActive(answered) ? [NONE_ACTIVE] : []),
      ].map(commandCompleter(controllers.conf, controllers.nameservice))
    : []
  return show(io, given, { head, answered, foot, describeProblem: whyNotPaused })
}

const NONE_ACTIVE =
  'BUT NO NAMENODE IS ACTIVE NOW. A failover that has begun continues, unless it needs fencing. ' +
  `Check ${inBackticks(batonCmd('status'))}. If nothing changes, run ${inBackticks(batonCmdOnOne('resume'))}`

/** Returns true only if every controller has answered that its NameNode is not active. */
function isNoneActive(answered: readonly Answered[]): boolean {
  return answered.every(one => (reportOf(one)?.nameNode.reported ?? 'active') !== 'active')
}

async function resume(io: CliIo, controllers: Controllers, given: Asked): Promise<number> {
  const before = await controllers.ask(askStatus)
  const ending = before.flatMap(one => reportOf(one)?.pauses ?? []).filter(isEndedBy(given))
  const ofFutureBlocks = ending.find(one => one.hasFutureBlocks)
  const guard = ofFutureBlocks ?? ending.find(one => causeOfPause(one) === 'safeMode')
  if (guard !== undefined && !given.force) return refuseToResume(io, given, guard, before)
  const answered = await controllers.ask(async (control, address) => {
    // A controller that has not reported its pauses may know one that protects safe mode.
    const earlier = before.find(one => one.address === address)?.answer
    if (earlier?.kind === 'silent' && !given.force) return earlier
    return control.resume(address, {
      ...pauseScope(given),
      ...(given.force && { givesUpEdits: true }),
    })
  })
  const left = answered.flatMap(one => reportOf(one)?.pauses ?? [])
  const whom = given.namenodeId ?? controllers.nameservice
  const losses = listLosses(before)
  const [loss] = losses
  const isGivenUp =
    given.force === true &&
    answered.some(one => reportOf(one) && losses.some(lost => lost.namenodeId === one.namenodeId))
  const head = !answered.some(({ answer }) => answer.kind === 'answered')
    ? `no controller of ${controllers.nameservice} accepted the request`
    : ending.length > 0
      ? `${whom} is not paused any more: failovers are possible again`
      : isGivenUp
        ? `${controllers.nameservice} no longer waits for its missing edits`
        : `${whom} was not paused${given.namenodeId === undefined ? '' : ' individually'}: nothing has changed`
  const others = new Set(left.map(({ namenodeId }) => namenodeId ?? 'the whole nameservice'))
  const outlook = isGivenUp ? GIVEN_UP : given.force ? NOT_GIVEN_UP : STILL_WAITING
  const foot = [
    ...(others.size === 0 ? [] : [`Still paused: ${[...others].join(', ')}`]),
    ...(ofFutureBlocks ? [PAUSED_AGAIN] : []),
    ...(loss ? [loss.reason, outlook] : []),
  ]
  if (loss === undefined || ending.length > 0) {
    const code = show(io, given, { head, answered, foot, describeProblem: whyNotResumed })
    return loss && !isGivenUp ? EXIT.problem : code
  }
  const describeProblem = (): string => (isGivenUp ? ONE_IS_ENOUGH : 'It continues as before')
  show(io, given, { head, answered, foot, describeProblem })
  return isGivenUp ? EXIT.ok : EXIT.problem
}

interface Loss {
  readonly namenodeId: string
  readonly reason: string
}

/** A controller reports missing edits until its next try, even if another NameNode is active by now. */
function listLosses(answered: readonly Answered[]): readonly Loss[] {
  const losses = answered.flatMap(one => {
    const failure = reportOf(one)?.failure
    if (failure?.kind !== 'missingEdits') return []
    return { namenodeId: one.namenodeId, reason: failure.reason }
  })
  const isActive = (one: Answered): boolean => reportOf(one)?.nameNode.reported === 'active'
  return losses.length > 0 && answered.some(isActive) ? [] : losses
}

const GIVEN_UP = 'These edits are given up, and a NameNode now becomes active without them'
const ONE_IS_ENOUGH = 'One controller is enough to give the edits up'
const NOT_GIVEN_UP =
  'These edits are NOT given up, because no controller that waits for them has confirmed the request'
const STILL_WAITING =
  'No NameNode becomes active until these edits return. To give them up for good, repeat this command with --force'
const PAUSED_AGAIN =
  'If the active NameNode still protects newer blocks in a minute, the controllers pause failovers again'

function refuseToResume(
  io: CliIo,
  { json }: Asked,
  pause: Pause,
  asked: readonly Answered[],
): number {
  const lines = [
    `${pause.namenodeId} stays paused, because ${pause.reason}`,
    `The pause ${describeEndOfPause(pause)}. ${inBackticks(batonCmd('status'))} names the next step`,
    'To end the pause anyway, and risk deleted blocks, repeat this command with --force',
  ]
  const why = lines.join('. ')
  const controllers = asked.map(({ namenodeId }) => ({ namenodeId, isTold: false, why }))
  if (json) printJson(io, { isComplete: false, controllers })
  else io.stdout(linesText(lines.map(plain)))
  return EXIT.problem
}

function isEndedBy({ namenodeId }: Asked): (pause: Pause) => boolean {
  return pause => namenodeId === undefined || pause.namenodeId === namenodeId
}

function pauseScope({ namenodeId }: Asked): { readonly namenodeId?: string } {
  return namenodeId === undefined ? {} : { namenodeId }
}

interface Shown {
  readonly head: string
  readonly answered: readonly Answered[]
  readonly foot: readonly string[]
  /**
   * Returns the text that tells the operator what follows from the fact that one controller did not
   * accept the request.
   */
  readonly describeProblem: (answered: Answered) => string
}

function show(
  io: CliIo,
  { json }: Asked,
  { head, answered, foot, describeProblem }: Shown,
): number {
  const isComplete = answered.every(({ answer }) => answer.kind === 'answered')
  if (json) {
    const controllers = answered.map(({ namenodeId, answer }) =>
      answer.kind === 'answered'
        ? { namenodeId, isTold: true, report: answer.value }
        : { namenodeId, isTold: false, why: answer.why },
    )
    printJson(io, { isComplete, controllers })
  } else {
    const lines = answered.map(one => {
      const { namenodeId, answer } = one
      if (answer.kind !== 'answered')
        return `  ${namenodeId}: NOT CONFIRMED, ${answer.why}. ${describeProblem(one)}`
      const problems = answer.value.problems.map(text => `; ${text}`).join('')
      return `  ${namenodeId}: confirmed${problems}`
    })
    io.stdout(linesText([head, ...lines, ...foot].map(plain)))
  }
  return isComplete ? EXIT.ok : EXIT.problem
}

function isRefused(answer: Answered['answer']): boolean {
  return answer.kind === 'refused' || (answer.kind === 'silent' && isDenial(answer.error))
}

function whyNotPaused({ answer }: Answered): string {
  if (answer.kind === 'foreign') {
    return 'It does not support pauses and may cause a failover: stop it until the pause is over'
  }
  if (isRefused(answer)) return 'It continues as before'
  return 'It will read the pause from the coordination service as soon as it can reach that service'
}

function whyNotResumed({ answer }: Answered): string {
  if (answer.kind === 'foreign') return 'It does not support pauses'
  if (isRefused(answer)) return 'Its pauses are unchanged'
  return 'It will read the end of the pause from the coordination service. If it cannot, it stays paused until the original end time'
}

const POLL_INTERVAL_MS = 500
const FOLLOW_MS = 30_000

/**
 * Runs `baton retry`: asks the controllers to repeat a failed failover now, waits up to 30 s for
 * the results, and prints them.
 */
async function retry(io: CliIo, controllers: Controllers, given: Asked): Promise<number> {
  const { clock } = await io.runtime()
  const chosen = controllers.all.filter(
    ({ namenodeId }) => given.namenodeId === undefined || given.namenodeId === namenodeId,
  )
  const before = await controllers.ask(askStatus, chosen)
  const answered = await controllers.ask(async (control, address) => {
    // A lost host would use up the time limit a second time.
    const earlier = before.find(one => one.address === address)?.answer
    return earlier?.kind === 'silent' ? earlier : control.retry(address)
  }, chosen)
  // Collect the controllers whose retry of the failover this command must wait for. A controller is
  // retrying if it accepted the request, or if it refused the request because a retry was already
  // running.
  const begun = answered.flatMap(one => {
    const earlier = before.find(({ namenodeId }) => namenodeId === one.namenodeId)
    if (one.answer.kind === 'answered') return one
    return earlier !== undefined && isTrying(earlier) ? earlier : []
  })
  const found = await poll<readonly Answered[]>(() => controllers.ask(askStatus, begun), {
    ...every(clock, POLL_INTERVAL_MS),
    first: begun,
    limitMs: FOLLOW_MS,
    isDone: all => !all.some(isInProgress(begun)),
  })
  const complete = commandCompleter(controllers.conf, controllers.nameservice)
  const outcomes = answered.map(one => {
    const isIt = ({ namenodeId }: Controller): boolean => namenodeId === one.namenodeId
    const outcome = describeOutcome(found.find(isIt) ?? one, before.find(isIt)?.answer)
    return { ...outcome, text: complete(outcome.text), hasBegun: begun.some(isIt) }
  })
  if (given.json) printJson(io, { controllers: outcomes })
  else
    for (const { namenodeId, text } of outcomes) io.stdout(`${plain(`${namenodeId}: ${text}`)}\n`)
  const isActive = outcomes.some(one => one.isActive)
  const isOk = before.every(needsNoRetry) || isActive
  if (!isActive && !isOk && !given.json && !controllers.isDenied) {
    const statuses = await queryStatusOnce(io, controllers.conf, controllers.nameservice)
    const lines = statuses.flatMap(status => ['', ...renderJudgement(status, detectPage(io))])
    io.stdout(linesText(lines))
  }
  return isOk && !answered.some(isDenied) ? EXIT.ok : EXIT.problem
}

/**
 * Returns true if the controller refused the request. A ServiceFailedException does not count,
 * because it only means that the controller has nothing to retry.
 */
function isDenied({ answer }: Answered): boolean {
  return answer.kind === 'refused' && answer.error.className !== SERVICE_FAILED
}

/** Returns true if the controller is retrying a failed failover right now. */
function isTrying(one: Answered): boolean {
  const report = reportOf(one)
  return Boolean(report?.failure) && report?.retryAtMs === null
}

/** Returns true if the NameNode is healthy, has a role and is not paused, so no retry is needed. */
function needsNoRetry(one: Answered): boolean {
  const report = reportOf(one)
  return hasRole(one) && report?.health.state === 'healthy' && report.pauses.length === 0
}

/**
 * Returns true if the controller reports the role active or standby. A controller with one of these
 * roles is not waiting to retry a failed failover.
 */
function hasRole(one: Answered): boolean {
  const role = reportOf(one)?.role
  return role === 'active' || role === 'standby'
}

function isInProgress(begun: readonly Answered[]): (now: Answered) => boolean {
  return now => {
    const first = begun.find(one => one.namenodeId === now.namenodeId)
    const [report, earlier] = [reportOf(now), first && reportOf(first)]
    if (report === undefined || earlier === undefined) return false
    return !hasRole(now) && report.lastFailover?.atMs === earlier.lastFailover?.atMs
  }
}

/**
 * Describes the result of `baton retry` for one controller. `before` is the status that the
 * controller reported before the request. If the controller did not accept the request, that status
 * supplies an additional explanation.
 */
function describeOutcome(
  { namenodeId, answer }: Answered,
  before: Answered['answer'] | undefined,
): {
  readonly namenodeId: string
  readonly isActive: boolean
  readonly text: string
} {
  if (answer.kind !== 'answered') {
    const why = before?.kind === 'answered' ? before.value.why.reason : ''
    // Do not print the reason twice: while automatic failover is paused, the controller's refusal
    // already gives that reason.
    const pauses = before?.kind === 'answered' ? before.value.pauses : []
    const isPaused = pauses.some(pause => (pause.namenodeId ?? namenodeId) === namenodeId)
    const isIdle = answer.kind === 'refused' && answer.error.className === SERVICE_FAILED
    if (why === '' || (isIdle && isPaused)) {
      return { namenodeId, isActive: false, text: answer.why }
    }
    const what = isIdle ? 'there is no failed failover to repeat' : answer.why
    return { namenodeId, isActive: false, text: `${what}: ${why}` }
  }
  const { role, why } = answer.value
  return { namenodeId, isActive: role === 'active', text: why.reason }
}
