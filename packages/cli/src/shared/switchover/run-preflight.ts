import { completeFields, QUEUE_PROOF_MS } from '@baton/hadoop'
import { sleep } from '@baton/runtime'
import type { NameNodeStatus, StatusJson } from '@baton/diagnosis/status'
import type { ControllerEvent } from '@baton/zkfc'
import {
  isHeldUpByStall,
  listNeeded,
  preflight,
  refused,
  withBusyChecks,
  withComparison,
  withStepDownCheck,
  withUncheckedRight,
  type NoSwitchover,
  type Preflight,
} from '@baton/diagnosis/switchover'
import { LogQuoter } from '@baton/host/logs/log-quoter'
import { completeAdvice } from '@baton/diagnosis/status'
import { fetchAllEvents, isActive, probeAccess, type Tools } from './tools.ts'
import { ASIDE } from '../io/cli-io.ts'

/**
 * The maximum number of times that the checks before a switchover (a planned failover) are run.
 * Failed checks are repeated because the cause may be temporary: a busy host may answer late, or a
 * daemon may be restarting.
 */
const ATTEMPTS_MAX = 3
const PAUSE_MS = 1_000

export interface PreflightResult {
  readonly status: StatusJson
  readonly plan: Preflight | NoSwitchover
  readonly events: readonly ControllerEvent[]
}

export interface Overrides {
  /** The switchover may end the protection of safe mode. */
  readonly force?: true
  /** The target may lack a protection or DataNodes of the active NameNode. */
  readonly allowDifferences?: true
  /** The active NameNode may be fenced if it cannot step down. */
  readonly allowFencing?: true
  /** The target may lack any number of edits, because it gets the time to load them. */
  readonly allowLag?: true
}

/** Runs the checks that must pass before a switchover (a planned failover). */
export async function runPreflight(
  tools: Tools,
  to: string | undefined,
  overrides: Overrides = {},
): Promise<PreflightResult> {
  // The proof takes seconds, so it is sought only if nothing else stands in the way.
  const result = await checkRepeatedly(tools, to, { ...overrides, isQueueEmpty: true })
  const { plan } = result
  if (overrides.force || 'obstacle' in plan || !plan.isReady) return result
  if (plan.to.safeModeRisk?.kind !== 'unprovenQueue') return result
  tools.io.stderr(
    `${plan.from.id} is in safe mode, so the checks wait up to ${QUEUE_PROOF_MS / 1000} s for ${plan.to.id} to update its metrics\n`,
  )
  const isQueueEmpty = await tools.watch.queriesOf(plan.to.id).proveQueueEmpty(QUEUE_PROOF_MS)
  return checkRepeatedly(tools, plan.to.id, { ...overrides, isQueueEmpty })
}

/** If a check fails, all checks are repeated, for at most three attempts in total. */
async function checkRepeatedly(
  tools: Tools,
  to: string | undefined,
  overrides: Overrides & { readonly isQueueEmpty: boolean },
): Promise<PreflightResult> {
  let answeredIds: readonly string[] | undefined
  for (let attempt = 1; ; attempt++) {
    const [status, events] = await Promise.all([
      tools.watch.poll({ isPatient: true, mayDump: false }),
      fetchAllEvents(tools),
    ])
    const pauses = status.nameNodes.flatMap(({ controller }) => controller?.report?.pauses ?? [])
    const first = preflight(status, to, pauses, overrides)
    const isSaving =
      'obstacle' in first ? undefined : await tools.watch.queriesOf(first.from.id).askIsSaving()
    const stepDown = { isSaving, allowsFencing: overrides.allowFencing === true }
    const found =
      'obstacle' in first
        ? first
        : withBusyChecks(
            withStepDownCheck(withComparison(first, overrides.allowDifferences === true), stepDown),
            answeredIds ?? [],
          )
    const refusal = 'obstacle' in found ? undefined : await probeAccess(tools, found.to.id)
    const plan = 'obstacle' in found ? found : withRightCheck(tools, found, refusal)
    const isReady = 'isReady' in plan && plan.isReady
    // Do not repeat the checks if waiting cannot help: automatic failover is paused, the user is
    // denied access, or the target is already active.
    const isDenied = refusal !== undefined || status.nameNodes.some(node => node.isDenied)
    const isFinal = pauses.length > 0 || isDenied || (to !== undefined && isActive(status, to))
    if (isReady || isFinal || attempt === ATTEMPTS_MAX) {
      tools.watch.stopSampling()
      return withLogs(tools, {
        status: withOwnAdvice(tools, status),
        plan: withCompleteCommands(tools, plan),
        events,
      })
    }
    const needed = 'obstacle' in plan ? [] : listNeeded(plan)
    const busy = needed.filter(node => node.isBusy && !isHeldUpByStall(node))
    if (busy.length > 0 && !isSaving) answeredIds ??= await awaitAnswers(tools, busy)
    await sleep(tools.runtime.clock, PAUSE_MS)
  }
}

/** A caller who may not even ask the NameNodes has to repeat this command, and not the status. */
function withOwnAdvice(tools: Tools, status: StatusJson): StatusJson {
  const remedy = tools.completeCommands(tools.adviceOnDenial)
  const findings = status.findings.map(one =>
    one.rule === 'not-let-in' && status.denied ? { ...one, remedy } : one,
  )
  return { ...status, findings }
}

function withRightCheck(tools: Tools, plan: Preflight, refusal: string | undefined): Preflight {
  if (refusal !== undefined) return refused(plan, refusal, tools.adviceOnDenial)
  const isHadoops = plan.to.controller?.software.implementation === 'java'
  return isHadoops && !tools.caller.isNameNode ? withUncheckedRight(plan) : plan
}

/** Quotes the logs for the findings that a refusal shows. */
async function withLogs(
  { io, conf, watch }: Tools,
  result: PreflightResult,
): Promise<PreflightResult> {
  const { status, plan } = result
  if ('isReady' in plan && plan.isReady) return result
  const shown = 'obstacle' in plan ? status : plan
  const findings = await new LogQuoter(io, conf).quote(watch, shown.findings)
  return 'obstacle' in plan
    ? { ...result, status: { ...status, findings } }
    : { ...result, plan: { ...plan, findings } }
}

function withCompleteCommands(
  { conf, completeCommands }: Tools,
  plan: Preflight | NoSwitchover,
): Preflight | NoSwitchover {
  if ('obstacle' in plan) return plan
  return {
    ...plan,
    checks: plan.checks.map(one => completeFields(completeCommands, one, ['value'])),
    findings: plan.findings.map(one => completeAdvice(conf, one)),
  }
}

/** Waits for busy NameNodes, and returns the ids of those that have answered. */
async function awaitAnswers(
  { io, watch }: Tools,
  busy: readonly NameNodeStatus[],
): Promise<readonly string[]> {
  const asked = busy.map(async ({ id }) => {
    io.stderr(`Waiting: ${id} is busy\n`, ASIDE)
    return (await watch.queriesOf(id).awaitAnswer()) ? [id] : []
  })
  return (await Promise.all(asked)).flat()
}
