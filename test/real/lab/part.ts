import type { Child, ChildOptions, Teardown } from '../../support/child.ts'

/** A daemon of the cluster. It knows whether its process was ended on purpose. */
export class Part {
  readonly name: string
  readonly host: number
  /** The ends that nobody asked for, with wall-clock times. */
  readonly endings: { readonly at: number; readonly exitCode: number }[] = []
  child: Child | undefined
  readonly #teardown: Teardown
  readonly #options: () => Omit<ChildOptions, 'name'>
  #holdCount = 0
  #wasEndedOnPurpose = false

  constructor(
    teardown: Teardown,
    name: string,
    host: number,
    options: () => Omit<ChildOptions, 'name'>,
  ) {
    this.name = name
    this.host = host
    this.#teardown = teardown
    this.#options = options
  }

  /** The process, if it runs. */
  get running(): Child | undefined {
    return this.child?.exitCode === undefined ? this.child : undefined
  }

  get isHeldDown(): boolean {
    return this.#holdCount > 0
  }

  /** Starts the process, unless it runs or is held down. `args` follow its usual command. */
  start(args: readonly string[] = []): void {
    if (this.running !== undefined || this.isHeldDown) return
    this.#wasEndedOnPurpose = false
    const { command, ...options } = this.#options()
    this.child = this.#teardown.start({
      name: this.name,
      command: [...command, ...args],
      ...options,
    })
    void this.child.exited.then(exitCode => {
      if (!this.#wasEndedOnPurpose) this.endings.push({ at: Date.now(), exitCode })
    })
  }

  /** Does what systemd would. If nn1, nn2 or nn3 ends unasked, it waits for the operator. */
  supervise(): void {
    if (this.#wasEndedOnPurpose || !/^nn\d/.test(this.name)) this.start()
  }

  /** Ends the process, and keeps it from starting until the returned function is called. */
  holdDown(signal: NodeJS.Signals): () => void {
    this.#holdCount += 1
    this.#wasEndedOnPurpose = true
    this.running?.signal(signal)
    return () => void (this.#holdCount -= 1)
  }
}
