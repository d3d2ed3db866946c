/** Tracks the journals of a JournalNode by directory, and opens each one on first use. */
import { INVALID_TXID } from '@baton/hadoop'
import { DiskError } from '@baton/runtime'
import type { Runtime } from '@baton/runtime'
import type { JournalNodeConfig } from './journal-config.ts'
import { JournalDriver } from './journal-driver.ts'
import type { OpenedJournal } from './journal-driver.ts'
import { JournalError } from '../core/journal-node/journal-error.ts'
import { JournalMetrics } from './journal-metrics.ts'
import { Journal } from '../core/journal-node/journal.ts'
import { JournaledEditsCache } from '../core/journal-node/journaled-edits-cache.ts'
import { DiskWatch } from './storage/disk-watch.ts'
import { parseEditsName } from './storage/jn-files.ts'
import { JNStorage, type JNStorageOptions } from './storage/jn-storage.ts'
import { JournalDirectory } from './storage/journal-directory.ts'

export interface JournalsOptions extends Pick<
  JNStorageOptions,
  'fetch' | 'lockText' | 'growthBytes'
> {
  readonly runtime: Pick<Runtime, 'clock' | 'disk' | 'logger'>
  readonly config: Pick<JournalNodeConfig, 'editsDirectories' | 'whyNotCreated' | 'cacheBytesMax'>
}

/**
 * The maximum number of unformatted journals that may be open. A request with an unknown journal id
 * opens such a journal, so without a limit wrong ids could fill the memory and the metrics.
 */
const BLANK_MAX = 100
/** The maximum length of a file name. */
const NAME_BYTES_MAX = 255

export class Journals {
  readonly #options: JournalsOptions
  /**
   * `#journals` holds the journals that are open or are being opened, and `#opened` only those that
   * are open. Both maps are keyed by the journal's directory.
   */
  readonly #journals = new Map<string, Promise<JournalDriver>>()
  readonly #opened = new Map<string, JournalDriver>()
  readonly #unopened = new Map<string, string>()
  /** The watches of the journals in `#journals`, with the ids of the journals. */
  readonly #watches = new Map<DiskWatch, string>()
  readonly #stored: { readonly id: string; readonly directory: JournalDirectory }[] = []

  constructor(options: JournalsOptions) {
    this.#options = options
  }

  /**
   * The open journals by id. Journals in different directories can have the same id. In that case
   * the map holds a formatted one, if there is one.
   */
  get opened(): ReadonlyMap<string, JournalDriver> {
    const found = new Map<string, JournalDriver>()
    for (const journal of this.#opened.values()) {
      const { id, state } = journal
      const isKnown = found.get(id)?.state.info !== undefined
      if (state.info !== undefined || !isKnown) found.set(id, journal)
    }
    return found
  }

  /** The journals whose opening failed at the last attempt or hangs, by id, with the reason. */
  get unopened(): ReadonlyMap<string, string> {
    const found = new Map(this.#unopened)
    for (const [{ hang }, id] of this.#watches) {
      if (hang !== undefined && !this.opened.has(id)) found.set(id, `its disk hangs: ${hang}`)
    }
    return found
  }

  /**
   * The ids of the formatted journals that were found on disk at startup, whether or not they have
   * been opened since. They include an operator's copies, so none may be opened for being here.
   */
  get storedIds(): readonly string[] {
    return this.#stored.map(({ id }) => id)
  }

  /**
   * True if a directory of `storedIds` that nothing has named may be a journal in use. It changes no
   * file. Once a journal is named, only other namespaces of its cluster count, and so no copy does.
   */
  async mayHaveUnnamedJournal(): Promise<boolean> {
    const isAnyNamed = this.#opened.size + this.#unopened.size > 0
    for (const { directory } of this.#stored) {
      if (this.#opened.has(directory.root)) continue
      if (isAnyNamed && !(await this.#isFederated(directory))) continue
      const names = await this.#ifReadable(directory.names(directory.current))
      if (names?.findLast(name => parseEditsName(name)?.kind === 'inProgress')) return true
    }
    return false
  }

  async #isFederated(directory: JournalDirectory): Promise<boolean> {
    const found = await this.#ifReadable(directory.readVersion(directory.current))
    const sameCluster = [...this.#opened.values()]
      .flatMap(({ state }) => state.info ?? [])
      .filter(({ clusterID }) => clusterID === found?.clusterID)
    return sameCluster.length > 0 && sameCluster.every(one => one.namespceID !== found?.namespceID)
  }

  /** Creates the edits directory. Rejects with a `DiskError` if that fails. */
  async start(): Promise<void> {
    const { runtime, config } = this.#options
    await runtime.disk.makeDirectory(config.editsDirectories.common)
    await this.#findStored()
  }

  async stop(): Promise<void> {
    await Promise.allSettled(this.#journals.values())
    for (const journal of this.#opened.values()) await journal.close()
    for (const watch of this.#watches.keys()) watch.stop()
  }

  async #findStored(): Promise<void> {
    const { disk, logger } = this.#options.runtime
    const { common, own } = this.#options.config.editsDirectories
    for (const parent of new Set([common, ...own.values()])) {
      const names = (await this.#ifReadable(disk.list(parent))) ?? []
      for (const id of names.filter(isJournalId)) {
        const directory = new JournalDirectory(disk, logger, `${parent}/${id}`)
        if (await this.#ifReadable(directory.hasVersion())) this.#stored.push({ id, directory })
      }
    }
  }

  /** Skips what belongs to others, such as `lost+found`. A journal reports its errors when opened. */
  async #ifReadable<T>(reading: Promise<T>): Promise<T | undefined> {
    try {
      return await reading
    } catch (error) {
      if (!(error instanceof DiskError || error instanceof JournalError)) throw error
      this.#options.runtime.logger.debug({ error: error.message }, 'skipped an unreadable path')
      return undefined
    }
  }

  /** Returns a journal that is already open, without touching the disk. */
  known(id: string, nameServiceId: string | undefined): JournalDriver | undefined {
    const { common, own } = this.#options.config.editsDirectories
    if (nameServiceId !== undefined) return this.#openedIn(own.get(nameServiceId) ?? common, id)
    for (const parent of [...own.values(), common]) {
      const journal = this.#openedIn(parent, id)
      if (journal?.state.info !== undefined) return journal
    }
    return undefined
  }

  /**
   * Returns the open journal with this `id` in the directory `parent`. The id has not been
   * validated yet and may contain a slash, so `parent/id` could be the path of a different journal.
   * The id of the journal that is found is therefore compared too.
   */
  #openedIn(parent: string, id: string): JournalDriver | undefined {
    const journal = this.#opened.get(`${parent}/${id}`)
    return journal?.id === id ? journal : undefined
  }

  /**
   * Returns the journal with this id, and opens it if needed. Rejects with a `JournalError`.
   * Journals are tracked by directory, because the same id may be unformatted for one nameservice
   * and formatted for another. If `isRollback` is true, the journal is opened to roll back an
   * upgrade, which works even if its current VERSION file is unreadable.
   */
  async journal(
    id: string,
    nameServiceId: string | undefined,
    isRollback = false,
  ): Promise<JournalDriver> {
    if (!isJournalId(id)) throw new JournalError('illegalArgument', `bad journal id: ${id}`)
    const opened = this.known(id, nameServiceId)
    if (opened !== undefined) return opened
    const { common, own } = this.#options.config.editsDirectories
    const isNamed = nameServiceId !== undefined
    const parent = isNamed
      ? (own.get(nameServiceId) ?? common)
      : await this.#findParentDirectory(id)
    const directory = `${parent}/${id}`
    const known = this.#journals.get(directory)
    if (known !== undefined) return known
    const opening = this.#open(id, parent, this.#blankCount >= BLANK_MAX, isRollback)
    this.#journals.set(directory, opening)
    opening.catch(() => this.#journals.delete(directory))
    return opening
  }

  /** The number of unformatted journals, including those that are still being opened. */
  get #blankCount(): number {
    const all = [...this.#opened.values()]
    return this.#journals.size - all.filter(({ state }) => state.info !== undefined).length
  }

  /** Finds a journal's parent directory for requests that give no nameservice. */
  async #findParentDirectory(id: string): Promise<string> {
    const { common, own } = this.#options.config.editsDirectories
    const { disk } = this.#options.runtime
    for (const parent of own.values()) {
      const directory = `${parent}/${id}`
      if (this.#opened.has(directory) || (await disk.stat(directory)) !== undefined) return parent
    }
    return common
  }

  /**
   * Opens a journal. `isFull` means that the limit of unformatted journals is reached, so the
   * journal is opened only if its directory already exists.
   */
  async #open(
    id: string,
    parent: string,
    isFull: boolean,
    isRollback: boolean,
  ): Promise<JournalDriver> {
    const { runtime, config } = this.#options
    const { clock, disk } = runtime
    const directory = `${parent}/${id}`
    if (isFull && (await disk.stat(directory)) === undefined) {
      const text = `This JournalNode was asked for ${BLANK_MAX} journals that are not formatted`
      const advice = 'restart it before using another new journal id'
      throw new JournalError('io', `${text}: ${advice} ; journal id: ${id}`)
    }
    // Create the edits directory if it belongs to a single nameservice. The directory that all
    // other nameservices share was already created at startup.
    if (parent !== config.editsDirectories.common) await disk.makeDirectory(parent)
    const { cacheBytesMax } = config
    const logger = runtime.logger.child({ journal: id })
    const diskWatch = new DiskWatch({ clock, disk, logger })
    this.#watches.set(diskWatch, id)
    const isChosen = [...config.editsDirectories.own.values()].includes(parent)
    const whyNotCreated = isChosen ? undefined : config.whyNotCreated
    const given = { directory, logger, disk: diskWatch.disk, whyNotCreated }
    const read = await this.#read(id, { ...given, isRollback }).catch((error: Error) => {
      diskWatch.stop()
      this.#watches.delete(diskWatch)
      if (this.#unopened.size < BLANK_MAX) this.#unopened.set(id, error.message)
      throw error
    })
    this.#unopened.delete(id)
    const driver = new JournalDriver(read, {
      open: () => this.#read(id, given),
      diskWatch,
      clock,
      logger,
      metrics: new JournalMetrics(clock),
      cache: cacheBytesMax === 0 ? undefined : new JournaledEditsCache(cacheBytesMax),
    })
    this.#opened.set(directory, driver)
    return driver
  }

  async #read(
    id: string,
    given: Pick<JNStorageOptions, 'directory' | 'logger' | 'disk' | 'isRollback' | 'whyNotCreated'>,
  ): Promise<OpenedJournal> {
    const { directory, logger } = given
    const { runtime, ...options } = this.#options
    const storage = await JNStorage.open({
      ...options,
      ...runtime,
      ...given,
      unwatchedDisk: runtime.disk,
    })
    try {
      const stored = await storage.load()
      const { promisedEpoch, writerEpoch, committedTxid } = stored
      const fields = {
        directory,
        isFormatted: stored.info !== undefined,
        promisedEpoch,
        writerEpoch,
        committedTxid: committedTxid === INVALID_TXID ? undefined : committedTxid,
        lastTxid: stored.segments.at(-1)?.lastTxid,
      }
      logger.info(fields, 'opened a journal')
      return { storage, core: new Journal(id, directory, stored) }
    } catch (error) {
      await storage.close()
      throw error
    }
  }
}

/**
 * Returns true if `id` is a valid journal id. It must follow Hadoop's rule for ids, and must also
 * be safe to use in file names and metrics.
 */
function isJournalId(id: string): boolean {
  return (
    /^[^/.\x00-\x1f\x7f][^/\x00-\x1f\x7f]*$/.test(id) && Buffer.byteLength(id) <= NAME_BYTES_MAX
  )
}
