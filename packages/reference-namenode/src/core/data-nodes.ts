/**
 * Records the heartbeats of DataNodes. The reference NameNode stores no blocks, so heartbeats
 * matter only for its startup safe mode and its JMX beans. A DataNode is never declared dead.
 */
export class DataNodes {
  readonly #minCount: number
  readonly #heardAtMs = new Map<string, number>()

  /** `minCount` is the value of `dfs.namenode.safemode.min.datanodes`. */
  constructor(minCount: number) {
    this.#minCount = minCount
  }

  onHeartbeat(name: string, now: number): void {
    if (this.#heardAtMs.has(name) || this.liveCount < COUNT_MAX) this.#heardAtMs.set(name, now)
  }

  get liveCount(): number {
    return this.#heardAtMs.size
  }

  /** Hadoop's message for startup safe mode, or undefined once enough DataNodes have registered. */
  get startupSafeModeTip(): string | undefined {
    const missingCount = this.#minCount - this.liveCount
    if (missingCount <= 0) return undefined
    return (
      `The number of live datanodes ${this.liveCount} needs an additional ${missingCount} live` +
      ` datanodes to reach the minimum number ${this.#minCount}.`
    )
  }

  /** Returns the value of the JMX attribute `LiveNodes`. `lastContact` is in seconds. */
  listLive(now: number): string {
    const entries = [...this.#heardAtMs].map(([name, atMs]) => {
      return [name, { lastContact: Math.floor((now - atMs) / 1000) }]
    })
    return JSON.stringify(Object.fromEntries(entries))
  }
}

const COUNT_MAX = 100
