import { unlessMissing } from '@baton/runtime'
import type { Disk, DiskFile } from '@baton/runtime'
import type { ControllerEvent } from '../events.ts'
import { eventOf, OLDER } from './event-file.ts'

/*
 * The event file piece by piece, for those on other hosts: whoever asks costs the controller one
 * short read, however long the file is. A place in it is named by the file's first event and a byte
 * offset, so that it is still good after the file became the older of the two.
 */
const PAGE_BYTES = 128 * 1024
/** Longer than a line is, but for some with much output. */
const LINE_BYTES = 16 * 1024

/** Without either: the newest page. */
export interface EventsRequest {
  /** `next` of the answer before: what was told since then. */
  readonly after?: string
  /** Wall time: nothing that was told before it. */
  readonly sinceMs?: number
}

export interface EventsPage {
  /** Oldest first. */
  readonly events: readonly ControllerEvent[]
  /** For the request that goes on from here. */
  readonly next: string
  /** More was told already: ask again at once. */
  readonly hasMore: boolean
  /** Events between `after` and the first of these are not kept any more. */
  readonly hasGap: boolean
}

interface Part {
  readonly id: string
  readonly file: DiskFile
  readonly size: number
}

interface Place {
  readonly index: number
  readonly offset: number
}

/** `path`: of the event file. Rejects with `DiskError`. */
export async function readEventPage(
  disk: Pick<Disk, 'open'>,
  path: string,
  request: EventsRequest,
): Promise<EventsPage> {
  const parts = await openParts(disk, path)
  try {
    return await readFrom(parts, request)
  } finally {
    await Promise.all(parts.map(({ file }) => file.close()))
  }
}

async function readFrom(parts: readonly Part[], request: EventsRequest): Promise<EventsPage> {
  const { after = '', sinceMs = -Infinity } = request
  const [id, offset] = after.split(':')
  const known = parts.findIndex(part => part.id === id)
  const hasGap = after !== '' && known < 0
  let place = { index: known, offset: Math.max(0, Number(offset) || 0) }
  if (known < 0) {
    const isNewest = after === '' && request.sinceMs === undefined
    place = isNewest ? await newestPage(parts) : await placeBefore(parts, sinceMs)
  }
  for (;;) {
    const part = parts[place.index]
    if (part === undefined) return { events: [], next: after, hasMore: false, hasGap }
    const bytes = await part.file.read(place.offset, PAGE_BYTES)
    const end = bytes.lastIndexOf(NEWLINE) + 1
    const isLast = place.index === parts.length - 1
    // The rest of an older file is a line that a crash has torn.
    if (end === 0 && !isLast) {
      place = { index: place.index + 1, offset: 0 }
      continue
    }
    const lines = new TextDecoder().decode(bytes.subarray(0, end)).split('\n')
    // Longer than a page is no line of ours.
    const readBytes = end === 0 && bytes.length === PAGE_BYTES ? PAGE_BYTES : end
    const next = place.offset + readBytes
    return {
      events: lines.flatMap(line => eventOf(line) ?? []).filter(({ at }) => at >= sinceMs),
      next: `${part.id}:${next}`,
      hasMore: !isLast || (readBytes > 0 && next < part.size),
      hasGap,
    }
  }
}

const NEWLINE = 10

/** The older file first. */
async function openParts(disk: Pick<Disk, 'open'>, path: string): Promise<readonly Part[]> {
  // In this order: should the file become the older one meanwhile, it is opened twice, not missed.
  const current = await openPart(disk, path)
  const older = await openPart(disk, `${path}${OLDER}`)
  if (older !== undefined && older.id === current?.id) {
    await older.file.close()
    return [current]
  }
  return [older, current].flatMap(part => part ?? [])
}

async function openPart(disk: Pick<Disk, 'open'>, path: string): Promise<Part | undefined> {
  const file = await disk.open(path, 'read').catch(unlessMissing)
  if (file === undefined) return undefined
  const size = await file.size()
  const id = String(timeIn(new TextDecoder().decode(await file.read(0, 64))) ?? 'x')
  return { id, file, size }
}

/** Every line of ours begins with its time. */
function timeIn(line: string): number | undefined {
  const [, digits] = /^\{"at":(\d+)/.exec(line) ?? []
  return digits === undefined ? undefined : Number(digits)
}

async function newestPage(parts: readonly Part[]): Promise<Place> {
  const index = parts.length - 1
  const part = parts[index]
  if (part === undefined) return { index, offset: 0 }
  const found = await lineAfter(part, Math.max(0, part.size - PAGE_BYTES))
  return { index, offset: found?.offset ?? 0 }
}

/** A page at most before the first event that was told since `sinceMs`. */
async function placeBefore(parts: readonly Part[], sinceMs: number): Promise<Place> {
  for (let index = parts.length - 1; index >= 0 && sinceMs > -Infinity; index -= 1) {
    const part = parts[index]
    if (part === undefined) break
    for (let from = part.size - PAGE_BYTES; from > -PAGE_BYTES; from -= PAGE_BYTES) {
      const found = await lineAfter(part, Math.max(0, from))
      if (found !== undefined && found.at < sinceMs) return { index, offset: found.offset }
    }
  }
  return { index: 0, offset: 0 }
}

/** The first whole line from `from` on. */
async function lineAfter(
  { file }: Part,
  from: number,
): Promise<{ readonly offset: number; readonly at: number } | undefined> {
  const bytes = await file.read(from, LINE_BYTES)
  const start = from === 0 ? 0 : bytes.indexOf(NEWLINE) + 1
  const at = timeIn(new TextDecoder().decode(bytes.subarray(start, start + 64)))
  return at === undefined || (from > 0 && start === 0) ? undefined : { offset: from + start, at }
}
