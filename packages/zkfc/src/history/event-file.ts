import { messageOf, unlessMissing, withFile } from '@baton/runtime'
import type { Disk, DiskFile, Runtime } from '@baton/runtime'
import { decodeJson } from '../stored-json.ts'
import type { ControllerEvent, EventListener } from '../events.ts'

/*
 * The events of a controller in a file beside its state file, a line of JSON each, so that the reason
 * of a failover is still there after `kill -9` and a restart. At `BYTES_MAX` the file becomes the
 * older one of two, in place of the one before.
 *
 * Nobody waits for it: the listener queues a line and returns, one batch is written at a time, and
 * what a disk refuses waits in memory for the next event. Nothing is synced, which would hold up
 * whoever else needs that disk: the loss of power may take the last lines, or half of one, which a
 * reader passes over.
 */
const BYTES_MAX = 8 * 1024 * 1024
const QUEUE_LENGTH_MAX = 1000
const NEWLINE = 10

/** Ends the name of the older of the two files. */
export const OLDER = '.old'
const ENDING = '.events'

export class EventFile {
  /** Give this one to the controller. */
  readonly listener: EventListener = event => this.#take(event)
  readonly #runtime: Pick<Runtime, 'disk' | 'logger'>
  readonly path: string
  #queue: string[] = []
  #last: ControllerEvent | undefined
  #droppedCount = 0
  /** Since the start. */
  droppedTotal = 0
  #isWriting = false
  #hasFailed = false
  /** The last line may be torn: by a crash before our time, or by a write that failed. */
  #mayBeTorn = true

  /** `name`: of the state file, without its ending. */
  constructor(runtime: Pick<Runtime, 'disk' | 'logger'>, name: string) {
    this.#runtime = runtime
    this.path = `${name}${ENDING}`
  }

  #take(event: ControllerEvent): void {
    // A dump is long, and stands in the log.
    const kept = event.kind === 'threadDump' ? { ...event, text: '' } : event
    this.#queue.push(lineOf(kept))
    this.#last = kept
    const excess = Math.max(0, this.#queue.length - QUEUE_LENGTH_MAX)
    this.#queue.splice(0, excess)
    this.#droppedCount += excess
    this.droppedTotal += excess
    if (!this.#isWriting) void this.#writeAll()
  }

  async #writeAll(): Promise<void> {
    this.#isWriting = true
    let lines: string[] = []
    try {
      while (this.#queue.length > 0) {
        lines = this.#queue
        this.#queue = []
        const droppedCount = this.#droppedCount
        await this.#write(this.#droppedLine() + lines.join(''))
        // Some more may have gone meanwhile.
        this.#droppedCount -= droppedCount
        this.#worked()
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
    return lineOf({ at, nameserviceId, namenodeId, kind: 'eventsDropped', count })
  }

  #worked(): void {
    if (this.#hasFailed) {
      this.#runtime.logger.info({ path: this.path }, `${this.path} is written again`)
    }
    this.#hasFailed = false
  }

  /** Told once: a full disk would else be filled by the log. */
  #failed(error: unknown): void {
    if (this.#hasFailed) return
    this.#hasFailed = true
    const reason = messageOf(error)
    this.#runtime.logger.warn(
      { path: this.path },
      `events cannot be written to ${this.path} (${reason}): the last ${QUEUE_LENGTH_MAX} are ` +
        'kept in memory and tried again. Failover does not depend on it, `baton explain` does',
    )
  }
}

function lineOf(event: ControllerEvent): string {
  return `${JSON.stringify(event)}\n`
}

async function endLastLine(file: DiskFile): Promise<void> {
  const size = await file.size()
  if (size === 0) return
  const [last] = await file.read(size - 1, 1)
  if (last !== NEWLINE) await file.append(Uint8Array.of(NEWLINE))
}

/**
 * What the controllers that keep their state in `directory` told, the oldest first; nothing where
 * there is no such directory. Lines that are torn or written twice are passed over.
 */
export async function readEventFiles(
  disk: Pick<Disk, 'list' | 'open'>,
  directory: string,
): Promise<readonly ControllerEvent[]> {
  const names = (await disk.list(directory).catch(unlessMissing)) ?? []
  const found = names.filter(name => name.endsWith(ENDING) || name.endsWith(ENDING + OLDER))
  const texts = await Promise.all(found.map(name => readText(disk, `${directory}/${name}`)))
  const lines = new Set(texts.flatMap(text => text.split('\n')))
  const events = [...lines].flatMap(line => eventOf(line) ?? [])
  return events.sort((a, b) => a.at - b.at)
}

async function readText(disk: Pick<Disk, 'open'>, path: string): Promise<string> {
  const bytes = await withFile(disk, path, 'read', async file => file.read(0, await file.size()))
  return new TextDecoder().decode(bytes)
}

/** undefined: a line that a crash has torn, or none of ours. */
export function eventOf(line: string): ControllerEvent | undefined {
  const parsed = decodeJson<ControllerEvent>(line)
  const isEvent = typeof parsed?.at === 'number' && typeof parsed.kind === 'string'
  return isEvent ? (parsed as ControllerEvent) : undefined
}
