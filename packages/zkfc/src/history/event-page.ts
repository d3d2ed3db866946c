import { unlessMissing } from '@baton/runtime'
import type { Disk, DiskFile } from '@baton/runtime'
import type { ControllerEvent } from '../core/events.ts'
import { NEWLINE, OLDER, parseEventLine } from './event-file.ts'

/*
 * Reads the event file in pages for remote clients, so that each request needs only one short read,
 * even if the file is long. A client's position in the file is a byte offset plus the time of the
 * file's first event. That time identifies the file, so the position stays valid when the file is
 * renamed by a rotation.
 */
const PAGE_BYTES = 128 * 1024
/**
 * How many bytes are read to find one line of the event file. Only the few events that contain a
 * lot of command output are longer than this.
 */
const LINE_BYTES = 16 * 1024

/** A request without a field returns the newest page. */
export interface EventsRequest {
  /**
   * The field `next` of the previous page. If set, the events that follow that page are returned.
   */
  readonly after?: string
  /** Skips the events before this wall-clock time. */
  readonly sinceMs?: number
}

export interface EventsPage {
  /** Oldest first. */
  readonly events: readonly ControllerEvent[]
  /** The value of `after` for the next request. */
  readonly next: string
  /** True if more events follow this page, so that the client can request the next page at once. */
  readonly hasMore: boolean
  /**
   * True if some events between the requested position and this page were deleted when the event
   * file was rotated.
   */
  readonly hasGap: boolean
}

interface EventFile {
  readonly id: string
  readonly file: DiskFile
  readonly size: number
}

interface Cursor {
  readonly index: number
  readonly offset: number
}

/** Reads one page from the event file at `path`. Rejects with `DiskError`. */
export async function readEventPage(
  disk: Pick<Disk, 'open'>,
  path: string,
  request: EventsRequest,
): Promise<EventsPage> {
  const files = await openFiles(disk, path)
  try {
    return await readFrom(files, request)
  } finally {
    await Promise.all(files.map(({ file }) => file.close()))
  }
}

async function readFrom(files: readonly EventFile[], request: EventsRequest): Promise<EventsPage> {
  const { after = '', sinceMs = -Infinity } = request
  const [id, offset] = after.split(':')
  const known = files.findIndex(opened => opened.id === id)
  const hasGap = after !== '' && known < 0
  let cursor = { index: known, offset: Math.max(0, Number(offset) || 0) }
  if (known < 0) {
    const isNewest = after === '' && request.sinceMs === undefined
    cursor = isNewest ? await newestPage(files) : await cursorBefore(files, sinceMs)
  }
  for (;;) {
    const opened = files[cursor.index]
    if (opened === undefined) return { events: [], next: after, hasMore: false, hasGap }
    const bytes = await opened.file.read(cursor.offset, PAGE_BYTES)
    const end = bytes.lastIndexOf(NEWLINE) + 1
    const isLast = cursor.index === files.length - 1
    // An incomplete line at the end of the rotated file was torn by a crash. Go on to the next
    // file.
    if (end === 0 && !isLast) {
      cursor = { index: cursor.index + 1, offset: 0 }
      continue
    }
    const lines = new TextDecoder().decode(bytes.subarray(0, end)).split('\n')
    // A line that is longer than a page cannot be an event, so it is skipped.
    const readBytes = end === 0 && bytes.length === PAGE_BYTES ? PAGE_BYTES : end
    const next = cursor.offset + readBytes
    return {
      events: lines.flatMap(line => parseEventLine(line) ?? []).filter(({ at }) => at >= sinceMs),
      next: `${opened.id}:${next}`,
      hasMore: !isLast || (readBytes > 0 && next < opened.size),
      hasGap,
    }
  }
}

/** Opens the rotated file and the current file, and returns them in that order. */
async function openFiles(disk: Pick<Disk, 'open'>, path: string): Promise<readonly EventFile[]> {
  // Open the current file before the rotated one. If a rotation happens between the two calls, the
  // same file is opened twice, which is detected below. In the other order, a file would be missed.
  const current = await openFile(disk, path)
  const older = await openFile(disk, `${path}${OLDER}`)
  if (older !== undefined && older.id === current?.id) {
    await older.file.close()
    return [current]
  }
  return [older, current].flatMap(opened => opened ?? [])
}

async function openFile(disk: Pick<Disk, 'open'>, path: string): Promise<EventFile | undefined> {
  const file = await disk.open(path, 'read').catch(unlessMissing)
  if (file === undefined) return undefined
  const size = await file.size()
  const id = String(timeIn(new TextDecoder().decode(await file.read(0, 64))) ?? 'x')
  return { id, file, size }
}

function timeIn(line: string): number | undefined {
  const [, digits] = /^\{"at":(\d+)/.exec(line) ?? []
  return digits === undefined ? undefined : Number(digits)
}

async function newestPage(files: readonly EventFile[]): Promise<Cursor> {
  const index = files.length - 1
  const opened = files[index]
  if (opened === undefined) return { index, offset: 0 }
  const found = await lineAfter(opened, Math.max(0, opened.size - PAGE_BYTES))
  return { index, offset: found?.offset ?? 0 }
}

/**
 * Finds where to start reading the event file for the events from the time `sinceMs` onward. The
 * position may be up to one page before the first such event.
 */
async function cursorBefore(files: readonly EventFile[], sinceMs: number): Promise<Cursor> {
  for (let index = files.length - 1; index >= 0 && sinceMs > -Infinity; index -= 1) {
    const opened = files[index]
    if (opened === undefined) break
    for (let from = opened.size - PAGE_BYTES; from > -PAGE_BYTES; from -= PAGE_BYTES) {
      const found = await lineAfter(opened, Math.max(0, from))
      if (found !== undefined && found.at < sinceMs) return { index, offset: found.offset }
    }
  }
  return { index: 0, offset: 0 }
}

/** Finds the first complete line after the offset `from`. */
async function lineAfter(
  { file }: EventFile,
  from: number,
): Promise<{ readonly offset: number; readonly at: number } | undefined> {
  const bytes = await file.read(from, LINE_BYTES)
  const start = from === 0 ? 0 : bytes.indexOf(NEWLINE) + 1
  const at = timeIn(new TextDecoder().decode(bytes.subarray(start, start + 64)))
  return at === undefined || (from > 0 && start === 0) ? undefined : { offset: from + start, at }
}
