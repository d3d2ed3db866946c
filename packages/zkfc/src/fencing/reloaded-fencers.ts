import { ConfigurationError, promoteKeys } from '@baton/hadoop'
import type { Configuration } from '@baton/hadoop'
import { DiskError, within } from '@baton/runtime'
import type { Cancel, Runtime } from '@baton/runtime'
import { BadFencingConfigurationError, FENCING_METHODS_KEY } from './fence-method.ts'
import { NodeFencer } from './node-fencer.ts'

/*
 * Fencing as the files have it now: they are read anew before each fence, beside the graceful step,
 * and every half minute, so that a mistake shows before it matters. Scripts and ssh keys are read by
 * the methods themselves, each time. A file that is broken, half written or slow to come changes
 * nothing: what was read last remains. All other keys wait for a restart, and that is said.
 */
const INTERVAL_MS = 30_000
/** A local disk answers in a few ms. */
const WAIT_LIMIT_MS = 200

/** What a controller reads at its start alone, as far as it decides anything. */
const READ_AT_START =
  /^(?:ha\.|dfs\.ha\.(?!fencing\.)|baton\.(?:zkfc|events)\.|dfs\.(?:nameservices|nameservice\.id|internal\.nameservices|cluster\.administrators)$|dfs\.namenode\.(?:shared\.edits\.dir|(?:service|lifeline\.)?rpc-|https?-)|hadoop\.security\.|ipc\.client\.connect\.timeout$)/

export interface ReloadedFencersOptions {
  readonly runtime: Runtime
  readonly environment: Readonly<Record<string, string>>
  /** As the controller was started with it. */
  readonly conf: Configuration
  /** Reads the files again; absent: they are not looked at any more. */
  readonly reload: (() => Promise<Configuration>) | undefined
  readonly nameserviceId: string
}

/** Stands in a problem that a restart ends. */
export const AFTER_RESTART = 'used only after a restart of the controller'

export class ReloadedFencers {
  readonly #options: ReloadedFencersOptions
  /** By NameNode id. */
  #fencers: ReadonlyMap<string, NodeFencer> = new Map()
  /** Of the fencers in use. */
  #used: Configuration
  /** As read last, usable or not. */
  #seen: Configuration | undefined
  #stop: Cancel = () => {}
  #running: Promise<void> | undefined
  #broken = ''
  #waiting: readonly string[] = []

  constructor(options: ReloadedFencersOptions) {
    this.#options = options
    this.#used = options.conf
  }

  /** `fencers`: as the start checks have allowed them. */
  start(fencers: ReadonlyMap<string, NodeFencer>): void {
    const { reload, runtime } = this.#options
    this.#fencers = fencers
    if (reload === undefined) return
    this.#stop = runtime.clock.every(INTERVAL_MS, () => void this.#refresh(reload))
  }

  stop(): void {
    this.#stop()
  }

  /** undefined: the NameNode cannot be fenced. */
  get(namenodeId: string): NodeFencer | undefined {
    return this.#fencers.get(namenodeId)
  }

  /** What is in the files, and not in use. */
  get problems(): readonly string[] {
    const keys = this.#waiting
    const shown =
      keys.slice(0, 3).join(', ') + (keys.length > 3 ? ` and ${keys.length - 3} more` : '')
    return [
      ...(this.#broken === '' ? [] : [this.#broken]),
      ...(keys.length === 0 ? [] : [`changed in the files, and ${AFTER_RESTART}: ${shown}`]),
    ]
  }

  /** Resolves once the files were read, or after 200 ms. undefined: nothing is to be waited for. */
  refresh(): Promise<void> | undefined {
    const { reload, runtime } = this.#options
    if (reload === undefined) return undefined
    return within(runtime.clock, WAIT_LIMIT_MS, this.#refresh(reload))
  }

  #refresh(reload: () => Promise<Configuration>): Promise<void> {
    // One at a time: a disk that hangs is not asked again and again.
    this.#running ??= this.#read(reload).finally(() => (this.#running = undefined))
    return this.#running
  }

  async #read(reload: () => Promise<Configuration>): Promise<void> {
    try {
      const conf = await reload()
      // What was judged already is not told again.
      if (this.#seen !== undefined && changedKeys(this.#seen, conf).length === 0) return
      this.#seen = conf
      const changed = changedKeys(this.#used, conf)
      if (changed.length > 0) {
        refuseHalf(this.#used, conf, changed.filter(isOfFencing))
        this.#fencers = this.#fencersOf(conf)
        this.#used = conf
        this.#tellFencing(changed)
      }
      this.#waiting = changedKeys(this.#options.conf, conf).filter(key => READ_AT_START.test(key))
      this.#broken = ''
    } catch (error) {
      const isOfFiles = error instanceof ConfigurationError || error instanceof DiskError
      if (isOfFiles) this.#seen = undefined
      else if (!(error instanceof BadFencingConfigurationError)) throw error
      const text = `the configuration as it is now cannot be used, fencing goes by the one before: ${error.message}`
      if (text !== this.#broken) this.#options.runtime.logger.warn({}, text)
      this.#broken = text
    }
  }

  /** All or none: half of a file that is being written must not take a method away. */
  #fencersOf(conf: Configuration): ReadonlyMap<string, NodeFencer> {
    const { nameserviceId, runtime, environment } = this.#options
    return new Map(
      [...this.#fencers.keys()].map(namenodeId => {
        const own = promoteKeys(conf, nameserviceId, namenodeId)
        const fencer = NodeFencer.create(own, runtime, { environment, namenodeId })
        if (fencer.methodCount > 0) return [namenodeId, fencer]
        throw new BadFencingConfigurationError(`${FENCING_METHODS_KEY} names no method any more`)
      }),
    )
  }

  #tellFencing(changed: readonly string[]): void {
    const keys = changed.filter(isOfFencing)
    if (keys.length === 0) return
    this.#options.runtime.logger.info(
      { keys },
      `changed, and in use from now on: ${keys.join(', ')}`,
    )
  }
}

const isOfFencing = (key: string): boolean => /^(?:dfs\.ha|baton)\.fencing\./.test(key)

/** A file that is replaced may be away for a moment, and with it the keys of ssh, or a time limit. */
function refuseHalf(before: Configuration, after: Configuration, changed: readonly string[]): void {
  const sources = new Set([...after.keys()].map(key => after.sourceOf(key)))
  for (const key of changed) {
    const source = before.sourceOf(key)
    if (after.has(key) || sources.has(source)) continue
    throw new BadFencingConfigurationError(`${key} is gone, and with it all of ${source}`)
  }
}

function changedKeys(before: Configuration, after: Configuration): readonly string[] {
  const keys = new Set([...before.keys(), ...after.keys()])
  return [...keys].filter(key => before.getRaw(key) !== after.getRaw(key)).sort()
}
