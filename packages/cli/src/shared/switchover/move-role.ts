/** Asks the controllers for a failover, and waits until they have finished. */
import type { StatusJson } from '@baton/diagnosis/status'
import { CONTROLLER_KEYS, HAADMIN_KEYS, isDenial, zkfcAddress } from '@baton/hadoop'
import { batonCmd } from '@baton/hadoop/cluster-commands'
import { durationText, sleep } from '@baton/runtime'
import { ControlClient } from '@baton/zkfc'
import { CONTROL_LIMITS, isActive, type Tools } from './tools.ts'
import { ASIDE } from '../io/cli-io.ts'

const POLL_MS = 500
/**
 * How long `baton switchover` keeps waiting while no NameNode is active and no controller reports a
 * running transition or fencing. After giving up the active role, a controller may stay out of the
 * election for 10 s, so this limit must be longer than that.
 */
const GAP_MS_MAX = 15_000

export interface Move {
  readonly from: string
  readonly to: string
  /** True if the controllers should fence `from` soon, instead of waiting for it to step down. */
  readonly needsFencing?: true | undefined
  /** True if the pause of `from` has to be ended first. */
  readonly endsPause?: true | undefined
}

export interface MoveResult {
  /**
   * The reason why the failover failed. Undefined if it succeeded, which means that the target
   * NameNode is now active and the old one is not.
   */
  readonly error: string | undefined
  readonly status: StatusJson
}

/**
 * Asks the controllers for a failover and waits until it has finished. If `signal` aborts, this
 * function stops waiting, but the controllers continue the failover.
 */
export async function moveRole(
  tools: Tools,
  move: Move,
  signal?: AbortSignal,
): Promise<MoveResult> {
  const error = await requestMove(tools, move)
  const status = await untilSettled(tools, signal)
  // A busy NameNode may still be in its transition, which only Baton's controller would report.
  const target = status.nameNodes.find(({ id }) => id === move.to)
  const isInDoubt = error !== undefined && target?.isBusy && !target.controller?.report
  const isMoved = isActive(status, move.to) && !isActive(status, move.from) && !isInDoubt
  return {
    error: isMoved
      ? undefined
      : (error ??
        'the controller reported success, but the NameNodes are not in the expected states'),
    status,
  }
}

/**
 * Requests a planned failover from NameNode `from` to NameNode `to`. It first tells the controller
 * of `from` that the failover is planned, so that its NameNode gets more time to become standby. It
 * then asks the controller of `to` for a graceful failover. Resolves with an error message, or with
 * undefined on success.
 */
async function requestMove(
  tools: Tools,
  { from, to, needsFencing, endsPause }: Move,
): Promise<string | undefined> {
  const { io, conf, nameservice, client } = tools
  const control = new ControlClient(client, CONTROL_LIMITS)
  const oldController = zkfcAddress(conf, nameservice, from)
  const newController = zkfcAddress(conf, nameservice, to)
  // A controller that misses this request refuses the failover, and gives the pause as its reason.
  if (endsPause)
    await Promise.all(
      [oldController, newController].map(at => control.resume(at, { namenodeId: from })),
    )
  const announced = await control.announceSwitchover(oldController, !needsFencing)
  if (announced.kind === 'silent')
    return `the controller of ${from} does not answer: ${announced.why}`
  if (announced.kind !== 'answered' && !needsFencing) {
    const limit = durationText(conf.read(CONTROLLER_KEYS.gracefulFenceTimeoutMs))
    io.stderr(
      `The switchover could not be announced to the controller of ${from} (${announced.why}), ` +
        `so ${from} will be fenced if it needs more than ${limit} to step down\n`,
    )
  }
  const rpcTimeoutMs = conf.read(HAADMIN_KEYS.newActiveTimeoutMs)
  const answer = await new ControlClient(client, { rpcTimeoutMs }).gracefulFailover(newController)
  if (answer.kind === 'answered') return undefined
  // The old active NameNode's controller was told above to expect a planned failover. Cancel that
  // notice only if the new controller has clearly refused. If the request only timed out, the
  // failover may still start, so leave the notice in place until it expires.
  if (answer.kind === 'refused') await control.announceSwitchover(oldController, false)
  return isDenial(answer.error) ? `${answer.why}; ${tools.adviceOnDenial}` : answer.why
}

/**
 * Waits until no controller is running a transition or fencing, and returns the status. This is
 * needed because the failover request can time out while a slow transition continues.
 */
async function untilSettled(
  { io, runtime: { clock }, watch, completeCommands }: Tools,
  signal: AbortSignal | undefined,
): Promise<StatusJson> {
  let busyAtMs = clock.now()
  let printed = ''
  for (;;) {
    const status = await watch.poll()
    const hasActive = status.nameNodes.some(({ state }) => state === 'active')
    const work = workIn(status)
    if (work !== undefined) busyAtMs = clock.now()
    const isSettled = work === undefined && (hasActive || clock.now() - busyAtMs > GAP_MS_MAX)
    if (isSettled || signal?.aborted) return status
    if (work !== undefined && work !== printed) {
      io.stderr(
        completeCommands(`Waiting: ${work}. ${batonCmd('status')} shows the progress\n`),
        ASIDE,
      )
      printed = work
    }
    await sleep(clock, POLL_MS, signal)
  }
}

/**
 * Describes the transition or fencing that is in progress, or returns undefined if there is none.
 */
function workIn({ nameNodes }: StatusJson): string | undefined {
  for (const { id, controller } of nameNodes) {
    const { transition, fencing } = controller?.report ?? {}
    if (transition) return `${id} is still becoming ${transition.to}`
    if (fencing) return `${fencing.namenodeId} is being fenced`
  }
  return undefined
}
