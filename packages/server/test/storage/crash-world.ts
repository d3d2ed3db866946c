/**
 * Kills the process or cuts the power after each disk operation of the code under test, and once
 * more during the recovery that follows.
 */
import { silentLogger } from '@baton/runtime'
import { Simulation } from '@baton/simulation'
import type { SimHost } from '@baton/simulation'
import type { PersistenceRuntime } from '../../src/storage/files/storage-options.ts'
import { MemoryDisk } from './memory-disk.ts'

export interface CrashCase {
  /** The files that exist at the start of the test, by path. */
  readonly files: ReadonlyMap<string, Buffer>
  /**
   * The code under test. It is run repeatedly, and each run crashes at a later disk operation.
   * Operations are counted from its call of `begin`.
   */
  readonly act: (runtime: PersistenceRuntime, begin: () => void) => Promise<void>
  /**
   * Recovers the files after the crash, as a starting server does. In some runs, the recovery
   * crashes too.
   */
  readonly recover: (runtime: PersistenceRuntime) => Promise<void>
  /** Opens the files, and throws if their state is not allowed. */
  readonly check: (runtime: PersistenceRuntime, finished: boolean) => Promise<void>
  /** Inspects the files after the crash, before any recovery. */
  readonly onLeft?: (disk: MemoryDisk) => Promise<void>
}

export interface CrashRules {
  readonly how: 'the process is killed' | 'the power goes'
  readonly seedsPerStep: number
  /** If true, the txn logs are on a separate simulated disk, below /log. */
  readonly twoDisks?: boolean
}

/**
 * Runs a test case repeatedly, with a crash at a later disk operation each time, until a run
 * completes without a crash. Returns the number of operations that were interrupted.
 */
export async function crashEverywhere(crashCase: CrashCase, rules: CrashRules): Promise<number> {
  for (let step = 1; ; step++) {
    let interrupted = false
    for (let seed = 1; seed <= rules.seedsPerStep; seed++) {
      const run = new Run(crashCase, rules, step, seed)
      interrupted = await run.run()
    }
    if (!interrupted) return step - 1
  }
}

const LOG_MOUNT = '/log'
const RECOVERY_STEPS_MAX = 30

class Run {
  readonly #crashCase: CrashCase
  readonly #rules: CrashRules
  readonly #step: number
  readonly #seed: number
  readonly #sim: Simulation
  readonly #host: SimHost

  constructor(crashCase: CrashCase, rules: CrashRules, step: number, seed: number) {
    this.#crashCase = crashCase
    this.#rules = rules
    this.#step = step
    this.#seed = seed
    this.#sim = new Simulation({ seed: step * 1000 + seed })
    this.#host = this.#sim.host('server')
    const logs = rules.twoDisks === true ? this.#sim.sharedDisk('log') : undefined
    if (logs !== undefined) this.#host.mount(LOG_MOUNT, logs)
    for (const [path, bytes] of crashCase.files) {
      if (logs !== undefined && path.startsWith(LOG_MOUNT)) {
        logs.put(path.slice(LOG_MOUNT.length), bytes)
      } else {
        this.#host.disk.put(path, bytes)
      }
    }
  }

  async run(): Promise<boolean> {
    const { act, recover, check, onLeft } = this.#crashCase
    const finished = await this.#life(act, this.#step)
    await onLeft?.(this.#left())
    const recoverySteps = 1 + this.#sim.random.int(RECOVERY_STEPS_MAX)
    await this.#life((runtime, begin) => {
      begin()
      return recover(runtime)
    }, recoverySteps)
    const fine = await this.#life(runtime => check(runtime, finished), undefined)
    if (!fine) throw new Error(`step ${this.#step}, seed ${this.#seed}: it did not come to an end`)
    return !finished
  }

  /** Resolves to true if `main` finished before the disk operation number `crashAt`. */
  async #life(
    main: (runtime: PersistenceRuntime, begin: () => void) => Promise<void>,
    crashAt: number | undefined,
  ): Promise<boolean> {
    const host = this.#host
    let [finished, begun, operations] = [false, false, 0]
    let failure: unknown
    const life = host.spawn('store', runtime =>
      main({ ...runtime, logger: silentLogger }, () => (begun = true)).then(
        () => void (finished = true),
        (error: unknown) => void (failure = error),
      ),
    )
    const count = (): undefined => {
      if (!begun || ++operations !== crashAt) return
      this.#sim.schedule(this.#sim.now, () => {
        if (this.#rules.how === 'the power goes') host.crash()
        else life.kill()
      })
    }
    for (const { disk } of host.mounts) disk.onOperation = count
    await this.#sim.runFor(1000)
    for (const { disk } of host.mounts) disk.onOperation = undefined
    host.restart()
    if (failure === undefined) return finished
    throw new Error(`step ${this.#step}, seed ${this.#seed}: ${String(failure)}`, {
      cause: failure,
    })
  }

  #left(): MemoryDisk {
    const left = new MemoryDisk()
    for (const { at, disk } of this.#host.mounts) {
      for (const path of disk.paths()) {
        left.files.set(at === '/' ? path : at + path, Buffer.from(disk.peek(path) ?? []))
      }
    }
    return left
  }
}
