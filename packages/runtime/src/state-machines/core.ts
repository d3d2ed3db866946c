/**
 * A synchronous, deterministic state machine that does no I/O itself. `step` takes an input and the
 * monotonic time, updates the state, and returns effects. An effect describes an action such as
 * sending a message or writing a file. The calling code (the driver) carries out the effects in
 * order, and passes their results back to `step` as new inputs.
 */
export interface Core<Input, Effect> {
  step(input: Input, now: number): readonly Effect[]
  /**
   * The monotonic time at which the state machine next needs a timer input, or Infinity if it is
   * not waiting for any deadline.
   */
  readonly wakeAt: number
}

/**
 * Collects the effects (requests for I/O) that a state machine produces while it handles one input.
 * All components of the state machine share one instance of this class.
 */
export class Effects<Effect> {
  #list: Effect[] = []

  /**
   * Starts a new, empty list of effects and returns it. Until the next call of `begin`, `emit`
   * appends to that same list. The state machine's `step` method returns the list to its caller.
   */
  begin(): readonly Effect[] {
    this.#list = []
    return this.#list
  }

  emit(effect: Effect): void {
    this.#list.push(effect)
  }
}
