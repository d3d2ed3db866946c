import type { Pause } from '../pause-requests.ts'

/** The state of a controller as far as the rules of the survey need it. Its report has this shape. */
export interface Standing {
  readonly role: string
  readonly health: { readonly state: string }
  readonly session: { readonly state: string }
  readonly pauses: readonly Pause[]
  readonly silence?: object | null
  readonly transition?: object | null
  /** The NameNodes that the controller knows. */
  readonly places?: readonly { readonly namenodeId: string }[]
  readonly isStopping?: boolean
}

/** True if the controller holds the active role, and no fault, pause or stop is in progress. */
export function isUndisturbed(standing: Standing): boolean {
  const { role, health, pauses, silence, transition, isStopping } = standing
  const isCalm = health.state === 'healthy' && !silence && !transition && !isStopping
  return role === 'active' && isCalm && pauses.length === 0
}
