/**
 * A synchronous, deterministic state machine without I/O. `step` takes an input and the monotonic
 * time, updates the state, and returns effects that the driver carries out in order. The result of
 * an effect comes back as another input.
 */
export interface Core<Input, Effect> {
  step(input: Input, now: number): readonly Effect[]
  /** The monotonic time of the core's next deadline, or Infinity if it has none. */
  readonly wakeAt: number
}

/**
 * Collects the effects that a state machine (`Core`) emits while it handles one input. All
 * components of the state machine share one instance.
 */
export class Effects<Effect> {
  #list: Effect[] = []

  /** Starts a new list for `step` to return. `emit` appends to it until the next `begin`. */
  begin(): readonly Effect[] {
    this.#list = []
    return this.#list
  }

  emit(effect: Effect): void {
    this.#list.push(effect)
  }
}
