/* Runs a JNStorage on a simulated disk, so that tests can crash and reopen it. */
import type { Runtime } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import type { SimDisk, SimHost, SimProcess } from '@baton/simulation'
import type {
  StorageOperation,
  StorageOutcome,
  StoredJournal,
} from '../src/core/journal-node/inputs-and-effects.ts'
import type { SegmentFetch } from '../src/edit-log/http-get.ts'
import { JNStorage } from '../src/journal-node/storage/jn-storage.ts'

export const DIRECTORY = '/data/j'
export const CURRENT = `${DIRECTORY}/current`
export const INFO = { layoutVersion: -67, namespceID: 819564946, clusterID: 'c1', cTime: 5 }

export interface Opened {
  readonly storage: JNStorage
  readonly stored: StoredJournal
}

export class StorageWorld {
  readonly sim: Simulation
  readonly host: SimHost
  /** The content that `fetchSegment` downloads, by URL. */
  readonly remote = new Map<string, Uint8Array>()
  /** The size of the steps in which segment files grow, or undefined for the production default. */
  growthBytes: number | undefined
  #process: SimProcess | undefined

  constructor(seed: number | string = 1) {
    this.sim = new Simulation({ seed, failOnCrash: false })
    this.host = this.sim.host('jn')
    this.host.disk.put('/data/.keep', new Uint8Array())
  }

  get disk(): SimDisk {
    return this.host.disk
  }

  /** Runs `body` in a new process. Returns undefined if the process dies first. */
  async run<T>(body: (runtime: Runtime) => Promise<T>): Promise<T | undefined> {
    const outcome: { value?: T; error?: unknown; isOver: boolean } = { isOver: false }
    const started = this.host.spawn('journalnode', async runtime => {
      try {
        outcome.value = await body(runtime)
      } catch (error) {
        outcome.error = error
      }
      outcome.isOver = true
    })
    this.#process = started
    await this.sim.runUntil(() => outcome.isOver || !started.alive)
    if (outcome.error !== undefined) throw outcome.error
    return outcome.value
  }

  /**
   * Opens and loads the storage in a new simulated process. That process keeps running until `open`
   * is called again.
   */
  async open(): Promise<Opened> {
    this.#process?.exit()
    const opened = await this.run(async runtime => {
      const storage = await JNStorage.open(this.options(runtime))
      return { storage, stored: await storage.load() }
    })
    if (opened === undefined) throw new Error('the process ended')
    return opened
  }

  options({ disk, clock, logger }: Runtime): Parameters<typeof JNStorage.open>[0] {
    const fetch: SegmentFetch = async (url, _limits, onBytes) => {
      const bytes = this.remote.get(url)
      if (bytes === undefined) throw new Error(`${url} is not there`)
      for (let at = 0; at < bytes.length; at += 1000) await onBytes(bytes.slice(at, at + 1000))
    }
    const growth = this.growthBytes === undefined ? {} : { growthBytes: this.growthBytes }
    return { disk, clock, logger, directory: DIRECTORY, lockText: '7@jn', fetch, ...growth }
  }

  /** Runs the operations in order and returns the last outcome. */
  async perform(storage: JNStorage, ...operations: StorageOperation[]): Promise<StorageOutcome> {
    let last: StorageOutcome = { kind: 'done' }
    for (const operation of operations) {
      const outcome = await this.until(() => storage.perform(operation))
      if (outcome === undefined) throw new Error(`the process ended within ${operation.kind}`)
      last = outcome
    }
    return last
  }

  /** Advances the time until the work is done. Returns undefined if the process dies first. */
  async until<T>(work: () => Promise<T>): Promise<T | undefined> {
    const result: { value?: T; error?: unknown; isOver: boolean } = { isOver: false }
    const settle = (part: { value?: T; error?: unknown }): void => {
      Object.assign(result, part, { isOver: true })
    }
    work().then(
      value => settle({ value }),
      (error: unknown) => settle({ error }),
    )
    await this.sim.runUntil(() => result.isOver || this.#process?.alive !== true)
    if (result.error !== undefined) throw result.error
    return result.value
  }

  /** Simulates kill -9, which loses no written data. */
  kill(): void {
    this.#process?.kill()
  }

  /** Simulates a power loss and a reboot, which may lose unsynced data. */
  crash(): void {
    this.host.crash()
    this.host.restart()
  }
}
