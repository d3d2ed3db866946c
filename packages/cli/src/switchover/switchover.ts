/** `baton switchover`: a planned failover, which is checked beforehand and verified afterwards. */
import { setTimeout as sleep } from 'node:timers/promises'
import { lastActivationMs, type StatusJson } from '@baton/diagnosis/status'
import { getNameNodeIds, isAutomaticFailoverEnabled } from '@baton/hadoop'
import { batonCmd, batonCmdAt, batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { durationText, minuteText } from '@baton/runtime'
import { warnOfLongReason, describeFencing, roleChanges } from '@baton/zkfc'
import {
  isLagRefused,
  isSerious,
  preflight,
  type CatchUpPlan,
  type Preflight,
} from '@baton/diagnosis/switchover'
import {
  busyOutageText,
  estimateBusyOutage,
  expectedOutage,
  outageText,
  type BusyOutage,
  type ExpectedOutage,
} from '@baton/diagnosis/expected-outage'
import { listCauses } from '@baton/diagnosis/findings'
import { UsageError } from '@baton/runtime/command-errors'
import { INTERRUPTS, unlessInterrupted } from '../shared/io/cli-io.ts'
import { repeatArguments } from '../shared/cluster/repeat-command.ts'
import type { Invocation } from '../shared/command-line/invocation.ts'
import { parseUpcomingTime } from '../shared/command-line/moments.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'
import { linesText, printJson } from '../shared/io/print.ts'
import { render, renderJudgement } from '../shared/reports/render-status.ts'
import { detectPage } from '../shared/io/text-page.ts'
import {
  runPreflight,
  type Overrides,
  type PreflightResult,
} from '../shared/switchover/run-preflight.ts'
import { renderPreflight } from '../shared/switchover/render-preflight.ts'
import { moveRole } from '../shared/switchover/move-role.ts'
import { fetchAllEvents, isActive, withTools, type Tools } from '../shared/switchover/tools.ts'
import { printWarnings } from '../shared/io/cli-io.ts'
import { CatchUp, describeWait, type WaitResult } from './catch-up.ts'
import { observeOldNameNode, type StepDownSigns } from './old-name-node.ts'

interface Options extends Overrides {
  readonly ns?: string
  readonly to?: string
  readonly reason?: string
  readonly dryRun?: true
  readonly catchUp?: boolean
  readonly at?: string
  readonly json?: true
  readonly verbose?: true
}

export async function runSwitchover({
  io,
  runtime,
  args: [named],
  options: flags,
  ...generic
}: Invocation<Options>): Promise<number> {
  if (named !== undefined && flags.to !== undefined && named !== flags.to) {
    throw new UsageError(`name one NameNode, not both ${named} and --to ${flags.to}`)
  }
  const options = named === undefined ? flags : { ...flags, to: named }
  const atMs = parseStartTime(options, runtime.clock.wallTime())
  printWarnings(io, warnOfLongReason(options.reason))
  const command = batonCmdOnOne('switchover', repeatArguments(named, flags))
  return withTools(io, generic, { ...options, command }, tools => {
    const ids = getNameNodeIds(tools.conf, tools.nameservice)
    if (options.to !== undefined && !ids.includes(options.to)) {
      throw new UsageError(`unknown NameNode ${options.to}; the NameNodes are ${ids.join(', ')}`)
    }
    return new Switchover(tools, options).run(atMs)
  })
}

/** Parses `--at`. Returns undefined for an immediate switchover. Throws `UsageError`. */
function parseStartTime({ at, dryRun }: Options, nowMs: number): number | undefined {
  if (at === undefined) return undefined
  if (dryRun)
    throw new UsageError('--dry-run checks the current state, so it cannot be combined with --at')
  const found = parseUpcomingTime(at, nowMs)
  if (found === undefined) {
    throw new UsageError(`--at is "${at}": expected 03:00 or "2026-12-21 03:00", in UTC`)
  }
  if (found > nowMs) return found
  throw new UsageError(`--at is "${at}": that time is in the past (times are in UTC)`)
}

interface SwitchoverPlan extends Preflight {
  readonly expected: ExpectedOutage | undefined
  readonly activationMs: number | undefined
  readonly busyOutage: BusyOutage | undefined
  /** The wait for the target. A dry run has no result. */
  readonly catchUp: (CatchUpPlan & Partial<WaitResult>) | undefined
}

/** The result of a switchover. */
interface Outcome extends StepDownSigns {
  readonly isDone: boolean
  readonly error?: string
  /** How long no NameNode was active. */
  readonly withoutActiveMs?: number
  /** The method that fenced the old active NameNode, if it did not step down. */
  readonly fencedBy?: string
  /** Names every method that has acted. */
  readonly fencing?: string | undefined
  readonly status: StatusJson
}

class Switchover {
  readonly #tools: Tools
  readonly #options: Options

  constructor(tools: Tools, options: Options) {
    this.#tools = tools
    this.#options = options
  }

  async run(atMs: number | undefined): Promise<number> {
    const { io, conf, nameservice, runtime } = this.#tools
    const { to } = this.#options
    if (!isAutomaticFailoverEnabled(conf, nameservice)) return this.#explainNoControllers()
    if (atMs !== undefined) {
      const { plan } = await this.#check(to)
      const text = 'obstacle' in plan ? [plan.obstacle] : this.#render(plan)
      const wait = durationText(Math.max(0, atMs - runtime.clock.wallTime()))
      const last = `This is the state now. The switchover begins at ${minuteText(atMs)} UTC, in ${wait}, after another check. Ctrl-C cancels it`
      io.stderr(linesText([...text, last]))
      if (!(await unlessInterrupted(io, over => this.#waitUntil(atMs, over)))) return this.#cancel()
    }
    const { json, allowFencing, catchUp = io.columns() !== undefined && !json } = this.#options
    return catchUp && !allowFencing ? this.#catchUpAndMove() : this.#move(await this.#check(to))
  }

  #check(to: string | undefined, more: Overrides = {}): Promise<PreflightResult> {
    return runPreflight(this.#tools, to, { ...this.#options, ...more })
  }

  #cancel(): number {
    this.#tools.io.stderr('Cancelled: nothing was changed\n')
    return EXIT.interrupted
  }

  /** Checks first, so that nobody waits for a refusal. The target stays the same from then on. */
  async #catchUpAndMove(): Promise<number> {
    const first = await this.#check(this.#options.to, { allowLag: true })
    if ('obstacle' in first.plan || !first.plan.isReady) return this.#move(first)
    const { from, to } = first.plan
    const catchUp = new CatchUp(this.#tools, first.plan)
    const isNeeded = isLagRefused(to)
    const wait = await catchUp.prepare(first.status, this.#options.catchUp ?? isNeeded)
    if (wait === undefined) return this.#move(isNeeded ? await this.#check(to.id) : first)
    if (this.#options.dryRun) return this.#move(first, wait.plan)
    const result = await unlessInterrupted(this.#tools.io, signal => catchUp.wait(wait, signal))
    if (result === undefined) return this.#cancel()
    const second = await this.#check(to.id)
    if ('from' in second.plan && second.plan.from.id !== from.id) {
      const obstacle = `the role is NOT moved again: ${second.plan.from.id} has become active during the wait`
      return this.#move({ ...second, plan: { obstacle } })
    }
    return this.#move(second, { ...wait.plan, ...result })
  }

  /**
   * Handles a switchover in a cluster without automatic failover, which has no controllers. It
   * explains this to the user, and suggests `haadmin -failover` if that command would work.
   */
  async #explainNoControllers(): Promise<number> {
    const { io, nameservice, watch } = this.#tools
    const status = await watch.poll()
    const plan = preflight(status, this.#options.to, [])
    io.stderr(
      `${nameservice} has no failover controllers (dfs.ha.automatic-failover.enabled is not true)\n`,
    )
    const isReady =
      'to' in plan &&
      status.verdict.outcome === 'ready' &&
      !plan.to.safeModeRisk &&
      (this.#options.allowDifferences || !plan.to.differences?.some(isSerious))
    const remedy = isReady
      ? this.#tools.completeCommands(
          `To fail over manually, run: ${batonCmdAt(nameservice, 'haadmin', `-failover ${plan.from.id} ${plan.to.id}`)}`,
        )
      : listCauses(status.findings)[0]?.remedy
    io.stderr(isReady ? `${remedy}\n` : linesText(render([status], detectPage(io))), { remedy })
    return EXIT.problem
  }

  /**
   * Waits until the wall-clock time `atMs`. It sleeps in short steps and reads the clock after
   * each, because the host may be suspended or its clock adjusted in the meantime.
   */
  async #waitUntil(atMs: number, signal: AbortSignal): Promise<true> {
    for (;;) {
      const leftMs = atMs - this.#tools.runtime.clock.wallTime()
      if (leftMs <= 0) return true
      await sleep(Math.min(leftMs, WAIT_STEP_MS), undefined, { signal })
    }
  }

  async #move(
    { status, plan: found, events }: PreflightResult,
    catchUp?: SwitchoverPlan['catchUp'],
  ): Promise<number> {
    const { io, conf, nameservice } = this.#tools
    const { to, json, dryRun } = this.#options
    if (to !== undefined && isActive(status, to)) {
      if (json) printJson(io, { nameservice, isDone: true, active: to })
      else io.stdout(`${to} is active already: there is nothing to do\n`)
      return EXIT.ok
    }
    if ('obstacle' in found) {
      const lines = [found.obstacle, '', ...renderJudgement(status, detectPage(io))]
      io.stderr(linesText(lines), { remedy: listCauses(status.findings)[0]?.remedy })
      return EXIT.problem
    }
    const nodes = { [nameservice]: getNameNodeIds(conf, nameservice) }
    const activationMs = lastActivationMs(status.nameNodes.map(one => one.controller?.report))
    const target = dryRun && catchUp ? { ...found.to, behindTxns: catchUp.leftTxns } : found.to
    const plan = {
      ...found,
      activationMs,
      catchUp,
      expected: expectedOutage(events, nodes, nameservice),
      busyOutage: estimateBusyOutage(status.nameNodes, target),
    }
    if (!json) this.#show(plan)
    if (dryRun || !plan.isReady) {
      if (json) printJson(io, toJson(nameservice, plan))
      return plan.isReady ? EXIT.ok : EXIT.problem
    }
    const outcome = await this.#act(plan)
    if (outcome === undefined) return EXIT.interrupted
    const isFenced = outcome.fencedBy !== undefined || outcome.signOfFencing !== undefined
    // The JSON has the silence in `status`.
    const fields = { ...outcome, silence: undefined }
    if (json) printJson(io, { ...toJson(nameservice, plan), ...fields, isFenced })
    else io.stdout(this.#formatOutcome(plan, outcome))
    return outcome.isDone && !isFenced ? EXIT.ok : EXIT.problem
  }

  #render(plan: Preflight): readonly string[] {
    const { io, nameservice } = this.#tools
    const page = detectPage(io)
    const isBrief = page.columns !== undefined && !this.#options.verbose
    return renderPreflight(nameservice, plan, page, isBrief)
  }

  #show(plan: SwitchoverPlan): void {
    const { io } = this.#tools
    const { from, isReady, expected, activationMs, busyOutage, catchUp } = plan
    const outage = busyOutage ? busyOutageText(busyOutage) : outageText(expected, activationMs)
    const wait = this.#options.dryRun && catchUp ? `, after a wait of ${describeWait(catchUp)}` : ''
    const last = isReady
      ? `expected: ${outage}${wait}`
      : `the role is NOT moved: ${from.id} stays active`
    const lines = [...this.#render(plan), last]
    io.stdout(linesText(lines))
  }

  /** Performs the switchover. Returns undefined if it was interrupted. */
  async #act({ from, to, needsFencing, endsPause }: SwitchoverPlan): Promise<Outcome | undefined> {
    const { io, runtime, conf, nameservice, client, watch } = this.#tools
    const startedAtMs = await watch.queriesOf(from.id).askStartTime()
    const old = { id: from.id, startedAtMs, needsFencing }
    const interrupt = new AbortController()
    const cancel = io.onSignal(INTERRUPTS, () => {
      interrupt.abort()
      client.close()
    })
    const startedAt = runtime.clock.wallTime()
    const move = { from: from.id, to: to.id, needsFencing, endsPause }
    const { error, status } = await moveRole(this.#tools, move, interrupt.signal)
    cancel()
    if (interrupt.signal.aborted) {
      const remedy = this.#tools.completeCommands(`See ${batonCmd('status')}`)
      io.stderr(`Interrupted: the controller of ${to.id} continues by itself. ${remedy}\n`, {
        remedy,
      })
      return undefined
    }
    const observe = (): Promise<StepDownSigns> => observeOldNameNode(watch, old, { error, status })
    if (error !== undefined) return { isDone: false, error, status, ...(await observe()) }
    const nodes = { [nameservice]: getNameNodeIds(conf, nameservice) }
    // Find this switchover in the controllers' event history, to report its outage and any fencing.
    // Use the newest change of the active NameNode if it has our target and happened after we
    // started. The time comparison has a tolerance, because the clocks of the hosts differ.
    const change = roleChanges(await fetchAllEvents(this.#tools), nodes).findLast(
      ({ nameserviceId }) => nameserviceId === nameservice,
    )
    const isOurChange = change?.to === to.id && change.at > startedAt - CLOCKS_MS
    const withoutActiveMs = isOurChange ? change.withoutActive?.durationMs : undefined
    const fencedBy = isOurChange ? change.fencedBy : undefined
    return {
      isDone: true,
      status,
      ...(withoutActiveMs === undefined ? {} : { withoutActiveMs }),
      ...(fencedBy === undefined
        ? await observe()
        : { fencedBy, fencing: change && describeFencing(change) }),
    }
  }

  #formatOutcome({ from, to }: SwitchoverPlan, outcome: Outcome): string {
    const { isDone, error, withoutActiveMs, status } = outcome
    if (!isDone) {
      return linesText([
        `the switchover failed: ${this.#tools.completeCommands(error ?? '')}`,
        '',
        'This is the state now:',
        ...render([status], detectPage(this.#tools.io)),
        ...describeFate(from.id, outcome),
      ])
    }
    const old = status.nameNodes.find(({ id }) => id === from.id)?.state ?? 'not answering'
    const sentences = [`${to.id} is active, ${from.id} is ${old}`]
    if (withoutActiveMs !== undefined)
      sentences.push(`No NameNode was active for ${durationText(withoutActiveMs)}`)
    return linesText([sentences.join('. '), ...describeFate(from.id, outcome)])
  }
}

/** Returns the last line, if the old active NameNode has not simply stepped down. */
function describeFate(id: string, { fencing, signOfFencing, silence }: Outcome): readonly string[] {
  const advice = `Start ${id} again if it has exited`
  if (fencing !== undefined) return [`${id} did not step down. ${fencing}. ${advice}`]
  if (silence !== undefined)
    return [`It is unknown whether ${id} was fenced, because ${silence}. ${advice}`]
  if (signOfFencing === undefined) return []
  return [
    `${id} may have been fenced: ${signOfFencing}. Its log and those of the controllers say more. ${advice}`,
  ]
}

const WAIT_STEP_MS = 10_000
const CLOCKS_MS = 60_000

function toJson(nameservice: string, plan: SwitchoverPlan): object {
  const { from, to, checks, findings, isReady, expected } = plan
  return {
    nameservice,
    from: from.id,
    to: to.id,
    isReady,
    checks: checks.map(({ name, value, isOk }) => ({ name, value, isOk })),
    findings,
    expectedOutage: expected ?? null,
    lastActivationMs: plan.activationMs ?? null,
    busyOutage: plan.busyOutage ?? null,
    catchUp: plan.catchUp ?? null,
  }
}
