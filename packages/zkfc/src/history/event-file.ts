import { batonCmd, inBackticks } from '@baton/hadoop/cluster-commands'
import { messageOf, withFile } from '@baton/runtime'
import type { DiskFile, Runtime } from '@baton/runtime'
import { decodeJson } from '../storage/stored-json.ts'
import type { ControllerEvent, EventListener } from '../core/events.ts'
import { upgradeEvent } from '../reports/older-formats.ts'

/*
 * Appends the controller's events to a file next to its state file, one JSON line each, so that the
 * cause of a failover survives `kill -9` and a restart. At `BYTES_MAX` the file is rotated, and one
 * older file is kept.
 *
 * The listener only queues a line. One batch is written at a time, and after a disk error the lines
 * wait in memory for the next event. The file is never synced, because that would delay other users
 * of the disk. A power loss may therefore drop the last lines or tear one, which readers skip.
 */
const BYTES_MAX = 8 * 1024 * 1024
const QUEUE_LENGTH_MAX = 1000
export const NEWLINE = 10

/** The suffix of the rotated file. */
export const OLDER = '.old'
export const ENDING = '.events'

export class EventFile {
  /** Register this listener with the controller. It queues each event to be written to the file. */
  readonly listener: EventListener = event => this.#take(event)
  readonly #runtime: Pick<Runtime, 'disk' | 'logger'>
  readonly path: string
  #queue: string[] = []
  #last: ControllerEvent | undefined
  #droppedCount = 0
  /** The number of events dropped since the controller started. */
  droppedTotal = 0
  #isWriting = false
  #hasFailed = false
  /** True if the last line may be incomplete, after an earlier crash or a failed write. */
  #mayBeTorn = true

  /** `name` is the path of the state file, without its extension. */
  constructor(runtime: Pick<Runtime, 'disk' | 'logger'>, name: string) {
    this.#runtime = runtime
    this.path = `${name}${ENDING}`
  }

  #take(event: ControllerEvent): void {
    // The text of a thread dump is not stored, because it is long and is already in the log.
    const kept = event.kind === 'threadDump' ? { ...event, text: '' } : event
    this.#queue.push(formatEventLine(kept))
    this.#last = kept
    const excess = Math.max(0, this.#queue.length - QUEUE_LENGTH_MAX)
    this.#queue.splice(0, excess)
    this.#droppedCount += excess
    this.droppedTotal += excess
    if (!this.#isWriting) void this.#writeAll()
  }

  async #writeAll(): Promise<void> {
    const { logger } = this.#runtime
    this.#isWriting = true
    let lines: string[] = []
    try {
      while (this.#queue.length > 0) {
        lines = this.#queue
        this.#queue = []
        const droppedCount = this.#droppedCount
        await this.#write(this.#droppedLine() + lines.join(''))
        // Subtract only the dropped events that this write reported, because more may have been
        // dropped while it was running.
        this.#droppedCount -= droppedCount
        if (this.#hasFailed) logger.info({ path: this.path }, `${this.path} is written again`)
        this.#hasFailed = false
      }
    } catch (error) {
      this.#queue = [...lines, ...this.#queue]
      this.#failed(error)
    } finally {
      this.#isWriting = false
    }
  }

  async #write(text: string): Promise<void> {
    const { disk } = this.#runtime
    const bytes = new TextEncoder().encode(text)
    const size = (await disk.stat(this.path))?.size ?? 0
    if (size > 0 && size + bytes.length > BYTES_MAX) {
      await disk.rename(this.path, `${this.path}${OLDER}`)
    }
    await withFile(disk, this.path, 'write', async file => {
      if (this.#mayBeTorn) await endLastLine(file)
      this.#mayBeTorn = true
      await file.append(bytes)
      this.#mayBeTorn = false
    })
  }

  #droppedLine(): string {
    if (this.#droppedCount === 0 || this.#last === undefined) return ''
    const { at, nameserviceId, namenodeId } = this.#last
    const count = this.#droppedCount
    return formatEventLine({ at, nameserviceId, namenodeId, kind: 'eventsDropped', count })
  }

  /**
   * Logs a failure to write the event file. Only the first of several failures in a row is logged,
   * because the disk may be nearly full and the log would fill it.
   */
  #failed(error: unknown): void {
    if (this.#hasFailed) return
    this.#hasFailed = true
    const reason = messageOf(error)
    this.#runtime.logger.warn(
      { path: this.path },
      `events cannot be written to ${this.path} (${reason}): the last ${QUEUE_LENGTH_MAX} are ` +
        `kept in memory and retried. Failover still works, but ${inBackticks(batonCmd('explain'))} may miss events`,
    )
  }
}

function formatEventLine(event: ControllerEvent): string {
  return `${JSON.stringify(event)}\n`
}

async function endLastLine(file: DiskFile): Promise<void> {
  const size = await file.size()
  if (size === 0) return
  const [last] = await file.read(size - 1, 1)
  if (last !== NEWLINE) await file.append(Uint8Array.of(NEWLINE))
}

/** Parses one line. Returns undefined if it is torn or is not an event. */
export function parseEventLine(line: string): ControllerEvent | undefined {
  const parsed = decodeJson<ControllerEvent>(line)
  const isEvent = typeof parsed?.at === 'number' && typeof parsed.kind === 'string'
  return isEvent ? upgradeEvent(parsed as ControllerEvent) : undefined
}
