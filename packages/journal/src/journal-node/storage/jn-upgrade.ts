/**
 * The directories of an upgrade (Java `NNUpgradeUtil`, `Storage.analyzeStorage`, `doRecover`):
 *
 *   doPreUpgrade  current -> previous.tmp; a new current, with hard links to the old segments
 *   doUpgrade     the new VERSION into current; previous.tmp -> previous
 *   doFinalize    previous -> finalized.tmp, which is removed
 *   doRollback    current -> removed.tmp, which is removed; previous -> current
 *
 * A `.tmp` directory at startup means a crash: the step is completed if `current` has a VERSION,
 * and undone otherwise. Epochs promised between doPreUpgrade and doUpgrade must survive. Unlike in
 * Hadoop, the new `current` is therefore complete before it is used (last-promised-epoch is written
 * last and marks this), and neither an undo nor a rollback lowers the promised epoch.
 */
import type { StorageInfo } from '@baton/hadoop'
import { JournalError } from '../../core/journal-node/journal-error.ts'
import {
  COMMITTED_FILE,
  encodeEpoch,
  isJournalName,
  PAXOS_DIRECTORY,
  PREVIOUS_TMP,
  PROMISED_FILE,
  VERSION_FILE,
  WRITER_FILE,
} from './jn-files.ts'
import type { JournalDirectory } from './journal-directory.ts'
import { encodeVersion } from './version-file.ts'

const PREVIOUS = 'previous'
const REMOVED_TMP = 'removed.tmp'
const FINALIZED_TMP = 'finalized.tmp'

/**
 * Says which of the directories that an upgrade uses exist. `current` is true only if that
 * directory has a VERSION file.
 */
interface Siblings {
  readonly current: boolean
  readonly previous: boolean
  readonly previousTmp: boolean
  readonly removedTmp: boolean
  readonly finalizedTmp: boolean
}

export class JournalUpgrade {
  readonly #directory: JournalDirectory

  constructor(directory: JournalDirectory) {
    this.#directory = directory
  }

  /** Completes or undoes an upgrade step that a crash interrupted. Called at startup. */
  async recover(): Promise<void> {
    const found = await this.#siblings()
    this.#checkSiblings(found)
    const { current, finalizedTmp, previousTmp, removedTmp } = found
    if (finalizedTmp) await this.#endUndo()
    if (previousTmp && current) await this.#move(PREVIOUS_TMP, PREVIOUS)
    if (previousTmp && !current) await this.#undo()
    if (removedTmp && current) await this.#remove(REMOVED_TMP)
    if (removedTmp && !current) await this.#move(REMOVED_TMP, 'current')
  }

  async #siblings(): Promise<Siblings> {
    const has = (name: string): Promise<boolean> => this.#directory.exists(this.#path(name))
    return {
      current: await has(`current/${VERSION_FILE}`),
      previous: await has(PREVIOUS),
      previousTmp: await has(PREVIOUS_TMP),
      removedTmp: await has(REMOVED_TMP),
      finalizedTmp: await has(FINALIZED_TMP),
    }
  }

  #checkSiblings(found: Siblings): void {
    const { current, previous, previousTmp, removedTmp, finalizedTmp } = found
    const tmpCount = [previousTmp, removedTmp, finalizedTmp].filter(Boolean).length
    const rules: readonly (readonly [boolean, string])[] = [
      [tmpCount > 1, 'too many temporary directories.'],
      [tmpCount === 0 && previous && !current, 'version file in current directory is missing.'],
      [finalizedTmp && previous, 'previous and finalized.tmp cannot exist together.'],
      [previousTmp && previous, 'previous and previous.tmp cannot exist together.'],
      [
        removedTmp && current === previous,
        'one and only one directory current or previous must be present when removed.tmp exists.',
      ],
    ]
    const broken = rules.find(([isBroken]) => isBroken)
    if (broken !== undefined) throw this.#directory.inconsistent(broken[1])
  }

  async preUpgrade(): Promise<void> {
    const { disk, root, current } = this.#directory
    const found = await this.#siblings()
    // An earlier doPreUpgrade was never followed by doUpgrade. Undo it, because a NameNode that
    // retries the upgrade starts from the beginning.
    if (found.previousTmp && !found.current) await this.#undo()
    else
      this.#checkState(!found.previousTmp, 'Previous.tmp directory must not exist for preupgrade.')
    this.#checkState(!found.previous, 'Previous directory must not exist for preupgrade.')
    this.#checkState(
      !(await this.#directory.isCurrentApart()),
      `An upgrade renames ${current} and links its files, so that directory must be on the file system of ${root}.` +
        ` Stop this JournalNode, and mount or link all of ${root} instead.`,
    )
    await this.#move('current', PREVIOUS_TMP)
    const previous = this.#path(PREVIOUS_TMP)
    await disk.makeDirectory(current)
    await this.#directory.syncNames(root)
    for (const name of await disk.list(previous)) {
      // As in Hadoop, this includes an operator's files, which so outlive the finalization.
      if (!name.startsWith('edits')) continue
      await this.#directory.linkOrCopy(`${previous}/${name}`, this.#directory.path(name))
    }
    await this.#directory.syncNames(current)
    await this.#copyMissing(previous)
    const promised = (await this.#directory.readEpoch(`${previous}/${PROMISED_FILE}`)) ?? 0
    await this.#directory.replace(this.#directory.path(PROMISED_FILE), encodeEpoch(promised))
  }

  async upgrade(info: StorageInfo, wallTimeMs: number): Promise<void> {
    const { previous, previousTmp } = await this.#siblings()
    this.#checkState(!previous, 'previous directory must not exist for upgrade.')
    this.#checkState(previousTmp, 'previous.tmp directory must exist for upgrade.')
    const old = await this.#directory.readVersion(this.#path(PREVIOUS_TMP))
    if (old === undefined)
      throw this.#directory.inconsistent('version file in previous.tmp is missing.')
    const { layoutVersion, cTime } = info
    const version = encodeVersion({ ...old, layoutVersion, cTime }, wallTimeMs)
    await this.#directory.replace(this.#directory.path(VERSION_FILE), version)
    await this.#move(PREVIOUS_TMP, PREVIOUS)
  }

  async finalize(): Promise<void> {
    const { current, previous } = await this.#siblings()
    if (!previous) return
    this.#checkState(current, 'Current directory must exist.')
    await this.#move(PREVIOUS, FINALIZED_TMP)
  }

  /** Removes the directory that `finalize` has renamed. It has a link to every old segment. */
  removeFinalized(signal?: AbortSignal): Promise<void> {
    return this.#directory.removeTree(this.#path(FINALIZED_TMP), signal)
  }

  async rollback(): Promise<void> {
    const { previous, removedTmp } = await this.#siblings()
    if (!previous) return
    this.#checkState(!removedTmp, 'removed.tmp directory must not exist for rollback.')
    await this.#keepPromise(this.#path('current'), this.#path(PREVIOUS))
    await this.#move('current', REMOVED_TMP)
    await this.#move(PREVIOUS, 'current')
    await this.#remove(REMOVED_TMP)
  }

  async canRollBack(
    info: StorageInfo,
    previousInfo: StorageInfo,
    targetLayoutVersion: number,
  ): Promise<boolean> {
    const { root, current } = this.#directory
    const { previous } = await this.#siblings()
    const found = await this.#directory.readVersion(previous ? this.#path(PREVIOUS) : current)
    if (found === undefined) throw new JournalError('io', `${root} has no ${VERSION_FILE}`)
    this.#checkConsistent(found, previous ? previousInfo : info)
    if (!previous) return false
    if (found.layoutVersion === targetLayoutVersion) return true
    const text =
      `Cannot rollback to storage version ${found.layoutVersion} using this version of the` +
      ` NameNode, which uses storage version ${targetLayoutVersion}. Please use the previous` +
      ` version of HDFS to perform the rollback.`
    throw new JournalError('io', text)
  }

  /**
   * Throws if the NameNode's namespace id or cluster id differs from the journal's. An id of 0 or
   * an empty string is accepted, because a NameNode sends that for an id that it does not know yet.
   */
  #checkConsistent(mine: StorageInfo, theirs: StorageInfo): void {
    if (theirs.namespceID !== 0 && theirs.namespceID !== mine.namespceID) {
      throw this.#directory.inconsistent('namespaceID is incompatible with others.')
    }
    if (theirs.clusterID !== '' && theirs.clusterID !== mine.clusterID) {
      throw this.#directory.inconsistent('cluster Id is incompatible with others.')
    }
  }

  /**
   * Undoes `doPreUpgrade`. An epoch that was promised after that call, and any edits that were
   * written after it, are kept.
   */
  async #undo(): Promise<void> {
    const { current } = this.#directory
    if (await this.#directory.exists(this.#directory.path(PROMISED_FILE))) {
      await this.#copyMissing(this.#path(PREVIOUS_TMP))
      await this.#move(PREVIOUS_TMP, FINALIZED_TMP)
      await this.#endUndo()
      return
    }
    await this.#directory.removeTree(current)
    await this.#move(PREVIOUS_TMP, 'current')
  }

  /**
   * The last step of undoing `doPreUpgrade`. The old directory has been renamed to `finalized.tmp`.
   * Copies its VERSION file to `current` if `current` has none, and then removes the old directory.
   * If that has files of the operator, it is kept, because Hadoop's undo does not lose them either.
   */
  async #endUndo(): Promise<void> {
    const directory = this.#directory
    const path = directory.path(VERSION_FILE)
    const oldDirectory = this.#path(FINALIZED_TMP)
    const old = await directory.readSmall(`${oldDirectory}/${VERSION_FILE}`)
    const version = await directory.readSmall(path)
    if (version === undefined) {
      if (old === undefined) throw directory.inconsistent('no directory has a VERSION.')
      await directory.replace(path, old)
    }
    // An interrupted finalization leaves the same directory, but with another VERSION.
    const isUndo = old !== undefined && Buffer.compare(old, version ?? old) === 0
    if (!isUndo || (await directory.names(oldDirectory)).every(isJournalName)) {
      return this.#remove(FINALIZED_TMP)
    }
    const kept = await directory.nextKept()
    directory.logger.warn(
      { kept },
      `an unfinished upgrade is undone. The old ${directory.current} has files that are not a journal's,` +
        ` so it is kept as ${kept}. Delete that directory when you no longer need them`,
    )
    await directory.rename(oldDirectory, kept)
    await directory.syncNames(directory.root)
  }

  /**
   * Copies the promised epoch from the directory `from` to `to`, unless `to` already has a higher
   * one.
   */
  async #keepPromise(from: string, to: string): Promise<void> {
    const promised = (await this.#directory.readEpoch(`${from}/${PROMISED_FILE}`)) ?? 0
    const known = (await this.#directory.readEpoch(`${to}/${PROMISED_FILE}`)) ?? 0
    if (promised <= known) return
    await this.#directory.replace(`${to}/${PROMISED_FILE}`, encodeEpoch(promised))
  }

  /**
   * Copies the files for the writer epoch, the committed txid and the recovery decisions from the
   * directory `from` to `current`, if they are missing there. They can be missing after an upgrade
   * that Hadoop began, because Hadoop copies some of them in a later step or not at all.
   */
  async #copyMissing(from: string): Promise<void> {
    const { disk, current, paxos } = this.#directory
    await this.#copy(from, current, [WRITER_FILE, COMMITTED_FILE])
    if (await this.#directory.exists(paxos)) return
    await disk.makeDirectory(paxos)
    await this.#directory.syncNames(current)
    const decisions = `${from}/${PAXOS_DIRECTORY}`
    await this.#copy(decisions, paxos, await this.#directory.names(decisions))
  }

  async #copy(from: string, to: string, names: readonly string[]): Promise<void> {
    for (const name of names) {
      if (await this.#directory.exists(`${to}/${name}`)) continue
      const bytes = await this.#directory.readSmall(`${from}/${name}`)
      if (bytes !== undefined) await this.#directory.replace(`${to}/${name}`, bytes)
    }
  }

  async #move(from: string, to: string): Promise<void> {
    await this.#directory.rename(this.#path(from), this.#path(to))
    await this.#directory.syncNames(this.#directory.root)
  }

  async #remove(name: string): Promise<void> {
    await this.#directory.removeTree(this.#path(name))
  }

  #path(name: string): string {
    return `${this.#directory.root}/${name}`
  }

  #checkState(condition: boolean, text: string): void {
    if (!condition) throw new JournalError('illegalState', text)
  }
}
