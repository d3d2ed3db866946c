import { automaticFailoverKey, ConfigurationError, promoteKeys } from '@baton/hadoop'
import type { Configuration } from '@baton/hadoop'
import { DiskError, everyOnBeat, within } from '@baton/runtime'
import type { Cancel, Runtime } from '@baton/runtime'
import type { ControllerProblem } from '../reports/report.ts'
import { BadFencingConfigurationError, FENCING_METHODS_KEY } from './fence-method.ts'
import { NodeFencer } from './node-fencer.ts'

/*
 * Keeps the fencers in step with the configuration files. The files are read again before each
 * fence, in parallel with the request to step down. They are also checked every 5 s, so that
 * `baton status` follows a change at once, and reports a mistake before it matters. The methods
 * read their scripts and ssh keys on each use.
 *
 * If a file is invalid, half written or slow to read, the previous fencers stay in use. Changes to
 * keys other than those for fencing need a restart, and are reported as a problem.
 */
const INTERVAL_MS = 5_000
/**
 * How long fencing waits for the configuration files to be read again. A healthy local disk needs
 * only a few ms.
 */
const WAIT_LIMIT_MS = 200

/** Matches the keys that affect the controller but are read only at startup. */
const READ_AT_START =
  /^(?:ha\.|dfs\.ha\.(?!fencing\.|tail-edits\.)|baton\.(?:zkfc|events)\.|dfs\.(?:nameservices|nameservice\.id|internal\.nameservices|cluster\.administrators)$|dfs\.namenode\.(?:shared\.edits\.dir|(?:service|lifeline\.)?rpc-|https?-)|hadoop\.security\.|ipc\.client\.connect\.timeout$)/

/** Unless `isForced`, it may skip files that look unchanged, as they can for a minute on NFS. */
export type Reload = (isForced?: boolean) => Promise<Configuration>

export interface ReloadedFencersOptions {
  readonly runtime: Runtime
  readonly environment: Readonly<Record<string, string>>
  /** The configuration at startup. */
  readonly conf: Configuration
  /** Reads the configuration files again. If undefined, they are never reloaded. */
  readonly reload: Reload | undefined
  readonly nameserviceId: string
  /** Is called when changed fencing keys have come into use. */
  readonly onChanged?: () => void
}

export class ReloadedFencers {
  readonly #options: ReloadedFencersOptions
  /** The fencers in use, by NameNode id. */
  #fencers: ReadonlyMap<string, NodeFencer> = new Map()
  /** The configuration from which the current fencers were created. */
  #used: Configuration
  /** The configuration that was read last, even if it was invalid. */
  #seen: Configuration | undefined
  #stop: Cancel = () => {}
  #running: Promise<void> | undefined
  #broken = ''
  #waiting: readonly string[] = []

  constructor(options: ReloadedFencersOptions) {
    this.#options = options
    this.#used = options.conf
  }

  /** Starts reloading the configuration. `fencers` are the fencers that were created at startup. */
  start(fencers: ReadonlyMap<string, NodeFencer>): void {
    const { reload, runtime } = this.#options
    this.#fencers = fencers
    if (reload === undefined) return
    this.#stop = everyOnBeat(runtime.clock, INTERVAL_MS, () => void this.#refresh(reload))
  }

  stop(): void {
    this.#stop()
  }

  /** Returns the fencer for a NameNode, or undefined if no fencing is configured for it. */
  get(namenodeId: string): NodeFencer | undefined {
    return this.#fencers.get(namenodeId)
  }

  /** One message for each change in the configuration files that has not taken effect. */
  get problems(): readonly ControllerProblem[] {
    const keys = this.#waiting
    const shown =
      keys.slice(0, 3).join(', ') + (keys.length > 3 ? ` and ${keys.length - 3} more` : '')
    const text = `these keys have changed in the configuration, but are used only after a restart of the controller: ${shown}`
    return [
      ...(this.#broken === '' ? [] : [{ kind: 'other', text: this.#broken } as const]),
      ...(keys.length === 0 ? [] : [{ kind: 'needsRestart', text } as const]),
    ]
  }

  /**
   * Reads the configuration files again. Resolves when they are read, or after 200 ms at the
   * latest. Returns undefined if reloading is turned off.
   */
  refresh(): Promise<void> | undefined {
    const { reload, runtime } = this.#options
    if (reload === undefined) return undefined
    const read = this.#refresh(() => reload(true))
    return within(runtime.clock, WAIT_LIMIT_MS, read)
  }

  #refresh(reload: () => Promise<Configuration>): Promise<void> {
    // Only one read runs at a time, so that reads do not pile up on a hung disk.
    this.#running ??= this.#read(reload).finally(() => (this.#running = undefined))
    return this.#running
  }

  async #read(reload: () => Promise<Configuration>): Promise<void> {
    try {
      const conf = await reload()
      // Skip unchanged files, so that the same problem is not logged again.
      const seen = this.#seen
      this.#seen = conf
      if (conf === seen || (seen !== undefined && changedKeys(seen, conf).length === 0)) return
      const changed = changedKeys(this.#used, conf)
      if (changed.length > 0) {
        const keys = changed.filter(isFencingKey)
        refuseMissingFile(this.#used, conf, keys)
        this.#fencers = this.#createFencers(conf)
        this.#used = conf
        const text = `these changed fencing keys are now in use: ${keys.join(', ')}`
        if (keys.length > 0) {
          this.#options.runtime.logger.info({ keys }, text)
          this.#options.onChanged?.()
        }
      }
      this.#waiting = changedKeys(this.#options.conf, conf).filter(key => READ_AT_START.test(key))
      this.#broken = ''
    } catch (error) {
      const isFileError = error instanceof ConfigurationError || error instanceof DiskError
      if (isFileError) this.#seen = undefined
      else if (!(error instanceof BadFencingConfigurationError)) throw error
      const text = `the current configuration files are invalid, so fencing keeps its previous settings: ${error.message}`
      if (text !== this.#broken) this.#options.runtime.logger.warn({}, text)
      this.#broken = text
    }
  }

  /**
   * Creates the fencers for all NameNodes, and throws if any of them is invalid. The old fencers
   * then stay in use, so a half-written configuration file cannot remove a fencing method.
   */
  #createFencers(conf: Configuration): ReadonlyMap<string, NodeFencer> {
    const { nameserviceId, runtime, environment } = this.#options
    // This controller still fails over if the files no longer say so, and scripts fence only then.
    const automatic = conf.with([[automaticFailoverKey(conf, nameserviceId), 'true']])
    return new Map(
      [...this.#fencers.keys()].map(namenodeId => {
        const own = promoteKeys(automatic, nameserviceId, namenodeId)
        const fencer = NodeFencer.create(own, runtime, { environment, namenodeId })
        if (fencer.methodCount > 0) return [namenodeId, fencer]
        throw new BadFencingConfigurationError(`${FENCING_METHODS_KEY} names no method any more`)
      }),
    )
  }
}

const isFencingKey = (key: string): boolean => /^(?:dfs\.ha|baton)\.fencing\./.test(key)

/**
 * Throws if a fencing key is missing because the whole file that set it is missing. A file that is
 * being replaced may be absent for a moment. The previous configuration then stays in use, so that
 * settings such as the ssh keys do not fall back to their defaults.
 */
function refuseMissingFile(
  before: Configuration,
  after: Configuration,
  changed: readonly string[],
): void {
  const sources = new Set([...after.keys()].map(key => after.sourceOf(key)))
  for (const key of changed) {
    const source = before.sourceOf(key)
    if (after.has(key) || sources.has(source)) continue
    throw new BadFencingConfigurationError(
      `${key} is missing, together with all other keys of ${source}`,
    )
  }
}

function changedKeys(before: Configuration, after: Configuration): readonly string[] {
  const keys = new Set([...before.keys(), ...after.keys()])
  return [...keys].filter(key => before.getRaw(key) !== after.getRaw(key)).sort()
}
