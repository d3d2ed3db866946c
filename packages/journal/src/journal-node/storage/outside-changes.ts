/**
 * Finds and verifies the segment files that other programs have deleted, added or replaced. It only
 * reads, and runs beside the operations of the writer.
 */
import { inSlices, withFile } from '@baton/runtime'
import type { Admit, Clock, Disk, DiskFile } from '@baton/runtime'
import type { Segment } from '../../core/journal-node/inputs-and-effects.ts'
import { findSegment, indexFrom } from '../../core/journal-node/segment-list.ts'
import { scanFile } from '../../edit-log/segment-scanner.ts'
import { parseEditsName, VERSION_FILE } from './jn-files.ts'
import type { JournalDirectory } from './journal-directory.ts'
import { nameOf } from './segment-files.ts'
import type { FinalizedFile, SegmentFile, SegmentFiles } from './segment-files.ts'

export type UnknownFile = SegmentFile & { readonly name: string }

interface Differences {
  /** The finalized segments whose files are gone. */
  readonly deleted: readonly Segment[]
  readonly unknown: readonly UnknownFile[]
}

interface Parts {
  readonly directory: JournalDirectory
  readonly segments: SegmentFiles
  readonly clock: Clock
  readonly asReader: Admit
}

export class OutsideChanges {
  readonly #parts: Parts

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /** Lists the directory, and compares it with `segments`, which must not change meanwhile. */
  async compare(segments: readonly Segment[]): Promise<Differences> {
    const { directory, clock, asReader } = this.#parts
    const names = await asReader(() => directory.names(directory.current))
    // Without VERSION, an upgrade or a format is replacing the directory.
    if (!names.includes(VERSION_FILE)) return { deleted: [], unknown: [] }
    const isThere = new Uint8Array(segments.length)
    const unknown: UnknownFile[] = []
    await inSlices(clock, names, name => {
      const file = parseEditsName(name)
      if (file?.kind !== 'finalized' && file?.kind !== 'inProgress') return
      const at = indexFrom(segments, file.firstTxid)
      if (isFileOf(segments[at], file)) isThere[at] = 1
      else unknown.push({ ...file, name })
    })
    const deleted = segments.filter(({ isInProgress }, at) => isThere[at] === 0 && !isInProgress)
    return { deleted, unknown }
  }

  forget(deleted: readonly Segment[]): void {
    this.#parts.segments.dropDeleted(new Set(deleted.map(({ firstTxid }) => firstTxid)))
  }

  stat(name: string): ReturnType<Disk['stat']> {
    const { directory, asReader } = this.#parts
    return asReader(() => directory.disk.stat(directory.path(name)))
  }

  /** Returns a finalized segment if another program has changed its file, once for each change. */
  async findReplaced(firstTxid: number): Promise<FinalizedFile | undefined> {
    const { segments } = this.#parts
    const file = findSegment(segments.known, firstTxid)
    if (file?.kind !== 'finalized') return undefined
    const changedMs = (await this.stat(nameOf(file)))?.changedMs
    return changedMs !== undefined && segments.noteChange(file, changedMs) ? file : undefined
  }

  /** Returns what is wrong with the content of a file. A good file is made durable. */
  verify(file: FinalizedFile, signal: AbortSignal): Promise<string | undefined> {
    const { directory, asReader } = this.#parts
    return withFile(directory.unwatchedDisk, directory.path(nameOf(file)), 'read', async opened => {
      const read: DiskFile['read'] = async (at, length) =>
        signal.aborted ? new Uint8Array(0) : asReader(() => opened.read(at, length))
      const { lastTxid, why = 'ends' } = await scanFile({ read }, file.firstTxid, file.lastTxid)
      if (lastTxid < file.lastTxid) return `can be read up to txid ${lastTxid} only, then it ${why}`
      await asReader(() => opened.sync())
      return undefined
    })
  }
}

export function isFileOf(segment: Segment | undefined, file: SegmentFile): boolean {
  if (segment?.firstTxid !== file.firstTxid) return false
  if (file.kind === 'inProgress') return segment.isInProgress
  return !segment.isInProgress && segment.lastTxid === file.lastTxid
}
