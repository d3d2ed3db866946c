import type { ControllerEvent } from '../core/events.ts'
import { updateView } from './controller-view.ts'
import type { ControllerView } from './controller-view.ts'
import { roleChanges } from './role-changes.ts'
import type { NameNodeIds, RoleChange } from './role-changes.ts'

const EVENTS_MAX = 500

/** Follows the events of one running controller, and recognizes each completed activation. */
export class ControllerStory {
  readonly #nodes: NameNodeIds
  #events: ControllerEvent[] = []
  #view: ControllerView | undefined

  constructor(nodes: NameNodeIds) {
    this.#nodes = nodes
  }

  /** The controller's current state, or undefined before its first event. */
  get view(): ControllerView | undefined {
    return this.#view
  }

  /** Applies an event. Returns the change of the active NameNode that it completes, if any. */
  take(event: ControllerEvent): RoleChange | undefined {
    this.#view = updateView(this.#view, event, this.#nodes)
    this.#events.push(event)
    if (this.#events.length > EVENTS_MAX) this.#events.shift()
    if (event.kind !== 'failoverEnded' || !event.ok) return undefined
    const change = roleChanges(this.#events, this.#nodes).at(-1)
    // Drop all events except the last one. That event says which NameNode is active, which is all
    // that is needed to describe the next failover.
    this.#events = this.#events.slice(-1)
    return change
  }
}
