/*
 * Reads the event files of this host. The files are read in blocks, so that the text of a large
 * file is never in memory beside its events.
 */
import { unlessMissing, withFile } from '@baton/runtime'
import type { Disk, DiskFile } from '@baton/runtime'
import type { ControllerEvent } from '../core/events.ts'
import { mergeEvents } from '../reports/merge-events.ts'
import { ENDING, OLDER, parseEventLine } from './event-file.ts'

const BLOCK_BYTES = 64 * 1024

/**
 * Matches every event except those that can pile up while nothing happens in the election. If one
 * of those ends the role of an active NameNode, its controller records other events right beside it.
 */
const ELECTION_EVENT =
  /"kind":(?!"(?:healthChanged|healthConnectionEnded|fencingRehearsed|requestRefused|threadDump)"|"decision".*"stall":)/

/** The end of one event file. */
export interface EventFileEnd {
  /** The events in the order of the file. */
  readonly events: readonly ControllerEvent[]
  /** True if the events reach back to the start of the file. */
  readonly isWhole: boolean
}

/**
 * Reads the events of all controllers that keep their state in `directory`, the oldest first. A
 * missing directory has no events. Torn and duplicate lines are skipped.
 */
export async function readEventFiles(
  disk: Pick<Disk, 'list' | 'open'>,
  directory: string,
): Promise<readonly ControllerEvent[]> {
  const lists = await readEach(disk, directory, async file => {
    const blocks: (readonly ControllerEvent[])[] = []
    for await (const text of readBlocks(file, 0)) blocks.push(parseBlock(text))
    return blocks
  })
  return mergeEvents(lists.flat())
}

/**
 * Reads the events that show the roles from the last `bytesMax` bytes of each event file in
 * `directory`. Of a long stretch in which nothing happens in the election, only the beginning and
 * the end are parsed.
 */
export function readRoleEvents(
  disk: Pick<Disk, 'list' | 'open'>,
  directory: string,
  bytesMax: number,
): Promise<readonly EventFileEnd[]> {
  return readEach(disk, directory, async file => {
    const start = Math.max(0, (await file.size()) - bytesMax)
    const blocks: (readonly ControllerEvent[])[] = []
    let isInStretch = false
    // The last block of a file may be tiny, so the two last blocks of a stretch are held back.
    let held: readonly string[] = []
    for await (const text of readBlocks(file, start)) {
      const isQuiet = !ELECTION_EVENT.test(text)
      if (isQuiet && isInStretch) held = [...held.slice(-1), text]
      else {
        blocks.push([...held, text].flatMap(parseBlock))
        held = []
      }
      isInStretch = isQuiet
    }
    return { events: [...blocks, ...held.map(parseBlock)].flat(), isWhole: start === 0 }
  })
}

async function readEach<T>(
  disk: Pick<Disk, 'list' | 'open'>,
  directory: string,
  read: (file: DiskFile) => Promise<T>,
): Promise<readonly T[]> {
  const names = (await disk.list(directory).catch(unlessMissing)) ?? []
  const found = names.filter(name => name.endsWith(ENDING) || name.endsWith(ENDING + OLDER))
  return Promise.all(found.map(name => withFile(disk, `${directory}/${name}`, 'read', read)))
}

/** Yields the text from the offset `start` on, in blocks that end with the end of a line. */
async function* readBlocks(file: DiskFile, start: number): AsyncGenerator<string> {
  const size = await file.size()
  const buffer = new Uint8Array(BLOCK_BYTES)
  const decoder = new TextDecoder()
  let unfinished = ''
  for (let at = start; at < size; at += BLOCK_BYTES) {
    const text = decoder.decode(await file.read(at, BLOCK_BYTES, buffer), { stream: true })
    const end = text.lastIndexOf('\n') + 1
    if (end > 0) yield unfinished + text.slice(0, end)
    unfinished = end > 0 ? text.slice(end) : unfinished + text
  }
  if (unfinished !== '') yield unfinished
}

/** The rest of a line that begins before the block is skipped like a torn line. */
function parseBlock(text: string): readonly ControllerEvent[] {
  return text
    .split('\n')
    .map(line => (line === '' ? undefined : parseEventLine(line)))
    .filter(event => event !== undefined)
}
