import { durationText } from '@baton/runtime'
import { HANG_PROOFS } from '../core/events.ts'
import type { ControllerEvent } from '../core/events.ts'
import { LEASE_METHOD } from '../core/fencing/method-names.ts'

export const ACTION_KINDS = ['freeze', 'continue', 'kill', 'leaseTakeover', 'attach'] as const

/** Something that a controller did to a NameNode, and that Hadoop's controller never does. */
export interface AutomaticAction {
  readonly kind: (typeof ACTION_KINDS)[number]
  readonly atMs: number
  /** The NameNode that was frozen, continued, killed, fenced by its lease, or attached to. */
  readonly namenodeId: string
  /** A sentence in lower case that says which controller did what, and why. */
  readonly text: string
  /** After a kill, the time at which the NameNode answered its controller again, if it has. */
  readonly restartedAtMs?: number
}

const LEASE_ACTIONS = { frozen: 'freeze', thawed: 'continue', ended: 'kill' } as const
const VERBS = { freeze: 'froze', continue: 'continued', kill: 'killed' } as const

/** Returns the action that an event reports, if any. */
export function actionIn(event: ControllerEvent): AutomaticAction | undefined {
  const { at: atMs, namenodeId } = event
  const own = (kind: keyof typeof VERBS, why: string | undefined): AutomaticAction => {
    const text = `the controller of ${namenodeId} ${VERBS[kind]} its NameNode: ${why}`
    return { kind, atMs, namenodeId, text }
  }
  if (event.kind === 'leaseChanged' && event.what !== 'kept' && event.what !== 'problem') {
    return own(LEASE_ACTIONS[event.what], event.cause)
  }
  if (event.kind === 'silenceJudged' && event.isEnded) {
    const proof = HANG_PROOFS[event.verdict as keyof typeof HANG_PROOFS]
    return own('kill', `it had hung for ${durationText(event.silentMs)}, because ${proof}`)
  }
  if (event.kind === 'decision' && event.isAttach === true) {
    const text = `the controller of ${namenodeId} ${event.text}`
    return { kind: 'attach', atMs, namenodeId, text }
  }
  if (event.kind !== 'fencingAttempt' || event.attempt.method !== LEASE_METHOD) return undefined
  const old = event.target.namenodeId
  // An older event without `failedMethods` does not say how the methods have ended.
  const verb = event.failedMethods === undefined ? 'ran too' : 'succeeded'
  const results = (event.otherMethods ?? []).map(
    name => `; ${name} ${event.failedMethods?.includes(name) ? 'ran without success' : verb}`,
  )
  const text = `the controller of ${namenodeId} fenced ${old} by the lease: ${event.attempt.cause}${results.join('')}`
  return event.attempt.ok ? { kind: 'leaseTakeover', atMs, namenodeId: old, text } : undefined
}

/** Brings the actions in one nameservice, the oldest first, up to date with its next event. */
export function updateActions(actions: AutomaticAction[], event: ControllerEvent): void {
  const action = actionIn(event)
  if (action !== undefined) return void actions.push(action)
  const isRefused = event.kind === 'decision' && event.isKillRefused === true
  const isBack = event.kind === 'healthChanged' && ['healthy', 'unhealthy'].includes(event.to)
  if (!isRefused && !isBack) return
  const at = actions.findLastIndex(
    one => one.kind === 'kill' && one.namenodeId === event.namenodeId,
  )
  const kill = actions[at]
  if (kill === undefined || kill.restartedAtMs !== undefined) return
  if (isRefused) actions.splice(at, 1)
  else actions[at] = { ...kill, restartedAtMs: event.at }
}

/** Lists the actions in the events of one nameservice, the oldest first. */
export function listActions(events: readonly ControllerEvent[]): readonly AutomaticAction[] {
  const others: AutomaticAction[] = []
  // `updateActions` searches its list for a NameNode's last kill, so the kills are kept apart.
  const kills = new Map<string, AutomaticAction[]>()
  for (const event of events) {
    const action = actionIn(event)
    if (action?.kind === 'kill' && !kills.has(event.namenodeId)) kills.set(event.namenodeId, [])
    if (action !== undefined && action.kind !== 'kill') others.push(action)
    else updateActions(kills.get(event.namenodeId) ?? [], event)
  }
  return [...others, ...[...kills.values()].flat()].sort((a, b) => a.atMs - b.atMs)
}
