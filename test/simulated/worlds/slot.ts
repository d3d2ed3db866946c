/** A supervised service that is restarted whenever it exits, as under systemd. */
export class Slot {
  #options
  process
  /** Overrides the restart delay, for the next exit only. */
  restartAfterMs
  /** If this is false, the service is not restarted. */
  supervised = true
  startCount = 0

  constructor(options) {
    this.#options = options
  }

  get host() {
    return this.#options.host
  }

  start() {
    const { host, name, main, onStart, onExit } = this.#options
    if (this.process !== undefined || !host.up) return
    const started = host.spawn(name, main)
    this.process = started
    this.startCount += 1
    onStart?.(started)
    started.onExit(exited => {
      this.process = undefined
      onExit?.(started, exited)
      this.#restart()
    })
  }

  #restart() {
    const { host, restartMs } = this.#options
    const delayMs = this.restartAfterMs ?? restartMs()
    this.restartAfterMs = undefined
    if (!this.supervised) return
    host.sim.schedule(host.sim.now + delayMs, () => this.start())
  }
}
