/** Has the controllers move the active role, and waits until they have finished. */
import type { NameserviceStatus } from '@baton/console/status'
import { CONTROLLER_KEYS, HAADMIN_KEYS, zkfcAddress } from '@baton/hadoop'
import { durationText, sleep } from '@baton/runtime'
import { ControlClient } from '@baton/zkfc'
import { CONTROL_LIMITS, isActive, type Tools } from './tools.ts'

const POLL_MS = 500
/** Between a step-down and the next activation, a controller may stay out of the election for 10 s. */
const GAP_MS_MAX = 15_000

export interface Move {
  readonly from: string
  readonly to: string
}

export interface MoveResult {
  /** Why the role was not moved; undefined: `to` is active, and `from` is not. */
  readonly error: string | undefined
  readonly status: NameserviceStatus
}

/** `signal` ends the wait. The controllers continue by themselves. */
export async function moveRole(
  tools: Tools,
  move: Move,
  signal?: AbortSignal,
): Promise<MoveResult> {
  const error = await requestMove(tools, move)
  const status = await untilSettled(tools, signal)
  const isMoved = isActive(status, move.to) && !isActive(status, move.from)
  return { error: isMoved ? undefined : (error ?? 'the controller said that it is done'), status }
}

/** Resolves with the error of the request, if it had one. */
async function requestMove(tools: Tools, { from, to }: Move): Promise<string | undefined> {
  const { io, conf, nameservice, client } = tools
  const control = new ControlClient(client, CONTROL_LIMITS)
  const oldController = zkfcAddress(conf, nameservice, from)
  const announced = await control.announceSwitchover(oldController, true)
  if (announced.kind === 'silent')
    return `the controller of ${from} does not answer: ${announced.why}`
  if (announced.kind !== 'told') {
    const limit = durationText(conf.read(CONTROLLER_KEYS.gracefulFenceTimeoutMs))
    io.stderr(`${from} is fenced if it needs more than ${limit} to step down: ${announced.why}\n`)
  }
  const rpcTimeoutMs = conf.read(HAADMIN_KEYS.newActiveTimeoutMs)
  const newController = zkfcAddress(conf, nameservice, to)
  const answer = await new ControlClient(client, { rpcTimeoutMs }).gracefulFailover(newController)
  if (answer.kind === 'told') return undefined
  // Without an answer the request to cede may still come. The announcement then expires by itself.
  if (answer.kind === 'refused') await control.announceSwitchover(oldController, false)
  return answer.why
}

/** The request times out during a long step-down or activation, while the move goes on. */
async function untilSettled(
  { io, runtime: { clock }, watch }: Tools,
  signal: AbortSignal | undefined,
): Promise<NameserviceStatus> {
  let busyAtMs = clock.now()
  let printed = ''
  for (;;) {
    const status = await watch.look()
    const hasActive = status.nameNodes.some(({ state }) => state === 'active')
    const work = workIn(status)
    if (work !== undefined) busyAtMs = clock.now()
    const isSettled = work === undefined && (hasActive || clock.now() - busyAtMs > GAP_MS_MAX)
    if (isSettled || signal?.aborted) return status
    if (work !== undefined && work !== printed) {
      io.stderr(`Waiting: ${work}. baton status shows the progress\n`)
      printed = work
    }
    await sleep(clock, POLL_MS, signal)
  }
}

/** What a controller is waiting for; undefined: none is. */
function workIn({ nameNodes }: NameserviceStatus): string | undefined {
  for (const { id, controller } of nameNodes) {
    const { transition, fencing } = controller?.report ?? {}
    if (transition) return `${id} is still becoming ${transition.to}`
    if (fencing) return `${fencing.namenodeId} is being fenced`
  }
  return undefined
}
