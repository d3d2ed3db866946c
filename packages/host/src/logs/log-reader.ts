/**
 * Reads the ends of logs within a deadline. Only child processes touch the files: Node cannot exit
 * while one of its own threads waits for a hung disk, but it can leave a child behind.
 */
import { join } from 'node:path'
import { within, type Clock } from '@baton/runtime'
import { EncodingError } from '@baton/security'
import { MARK_BYTES, tailText, wholeText } from '../collection/collected-text.ts'
import { capture } from '../collection/collector.ts'
import type { Unread } from '@baton/diagnosis/findings'
import type { HostIo } from '../access/host-io.ts'
import { parseJournal, parseLogFile, type ParsedLog } from './log-entries.ts'

export type ReadLog = ParsedLog | Unread

interface Output {
  readonly code: number | undefined
  readonly bytes: Buffer
  readonly errors: string
}

/** The reads are given up when none has begun or ended for this long. A busy host slows all of them. */
const WITHIN_MS = 800
const TOTAL_MS_MAX = 5_000
/** A child that is late is killed at the end of the command, or after this long. */
const KILLED_AFTER_MS = 30_000
const TAIL_BYTES = 512 * 1024
const JOURNAL_LINES = 500
const OUTPUT_BYTES_MAX = 8 * 1024 * 1024
const LATE = `it did not answer within ${WITHIN_MS / 1_000} s`
/** The hint of `journalctl` to a user who is in none of the groups that may read everything. */
const JOURNAL_HINT = /^Hint:|insufficient/

/** The exit codes of both scripts. */
const ABSENT = 10
const FORBIDDEN = 11
const REASONS: Readonly<Record<number, string>> = {
  12: 'it is a symbolic link',
  13: 'it is not a regular file',
}
/** Prints the names of the logs in a directory. A missing directory may be hidden by its parent. */
const LIST = `
  near=$1; while [ ! -e "$near/" ] && [ -n "$near" ]; do near=\${near%/*}; done
  [ -x "$near/" ] || exit 11; [ "$near" = "$1" ] || exit 10; [ -r "$1" ] || exit 11
  cd "$1" && printf '%s/' *.log *.log.* *.out *.out.1`
/**
 * Prints the time of a file, the place of its byte-order mark, and its end. A daemon could point a
 * link at a file that is not its own.
 */
const TAIL = `
  [ ! -L "$1" ] || exit 12; [ -e "$1" ] || exit 10; [ -f "$1" ] || exit 13; [ -r "$1" ] || exit 11
  date -r "$1" +%s && head -c ${MARK_BYTES} "$1" && exec tail -c ${TAIL_BYTES} "$1"`

export class LogReader {
  readonly #env: HostIo['env']
  readonly #clock: Clock
  /** The commands that have not ended. A command that hangs is not started a second time. */
  readonly #running = new Map<string, Promise<Output>>()
  #begunMs = 0
  #deadlineMs = 0

  constructor(env: HostIo['env'], clock: Clock) {
    this.#env = { PATH: `${env['PATH'] ?? ''}:/usr/bin:/bin`.replace(/^:/, ''), LC_ALL: 'C' }
    this.#clock = clock
  }

  /** Sets the common deadline of the following reads. */
  begin(): void {
    this.#begunMs = this.#clock.now()
    this.#noteProgress()
  }

  #noteProgress(): void {
    this.#deadlineMs = Math.min(this.#clock.now() + WITHIN_MS, this.#begunMs + TOTAL_MS_MAX)
  }

  /** Reads the logs that `choose` selects by their names. The directory need not exist. */
  async readDirectory(
    place: string,
    choose: (names: readonly string[]) => readonly string[],
  ): Promise<readonly ReadLog[]> {
    const output = await this.#run(['sh', '-c', LIST, 'sh', place])
    if (output?.code !== 0) return toUnread(place, output)
    const names = choose(output.bytes.toString().split('/'))
    return (await Promise.all(names.map(name => this.readFile(join(place, name))))).flat()
  }

  async readFile(place: string): Promise<readonly ReadLog[]> {
    const output = await this.#run(['sh', '-c', TAIL, 'sh', place])
    if (output?.code !== 0) return toUnread(place, output)
    const start = output.bytes.indexOf('\n') + 1
    const changedMs = Number(output.bytes.toString('latin1', 0, start)) * 1_000
    const mark = output.bytes.subarray(start, start + MARK_BYTES)
    const tail = output.bytes.subarray(start + MARK_BYTES)
    let text: string
    try {
      text = tail.length < TAIL_BYTES ? wholeText(tail) : tailText(mark, tail)
    } catch (error) {
      if (error instanceof EncodingError) return [{ place, why: error.message }]
      throw error
    }
    const entries = parseLogFile(text, changedMs)
    this.#noteProgress()
    if (text === '' && tail.length >= TAIL_BYTES)
      return [{ place, why: 'its last line is too long' }]
    return [{ place, entries }]
  }

  /** Reads the lines of the system's journal that have the fields in `matches`. */
  async readJournal(place: string, matches: readonly string[]): Promise<readonly ReadLog[]> {
    const options = ['--no-pager', '--all', '--output=json', `--lines=${JOURNAL_LINES}`]
    const output = await this.#run(['journalctl', ...options, ...matches])
    const unread = toUnread(place, output).map(one => ({ ...one, isJournal: true as const }))
    if (output?.code !== 0) return unread
    const entries = parseJournal(output.bytes.toString())
    // journalctl succeeds with a hint if this user sees only a part of the journal.
    return entries.length === 0 && output.errors !== '' ? unread : [{ place, entries }]
  }

  /** Resolves with undefined at the deadline. */
  async #run(command: readonly string[]): Promise<Output | undefined> {
    const key = command.join('\0')
    const output =
      this.#running.get(key) ?? this.#start(command).finally(() => this.#running.delete(key))
    this.#running.set(key, output)
    this.#noteProgress()
    for (;;) {
      const leftMs = Math.ceil(this.#deadlineMs - this.#clock.now())
      if (leftMs <= 0) return undefined
      const ended = await within(this.#clock, leftMs, output)
      if (ended === undefined) continue
      this.#noteProgress()
      return ended
    }
  }

  async #start(command: readonly string[]): Promise<Output> {
    const ended = await capture(command, this.#env, {
      bytesMax: OUTPUT_BYTES_MAX,
      timeoutMs: KILLED_AFTER_MS,
    })
    const [errors = ''] = Buffer.from(ended.stderr ?? [])
      .toString()
      .trim()
      .split('\n')
    const failure = ended.timedOut ? LATE : ended.failed ? `${command[0]} failed` : ''
    return {
      code: ended.exitCode,
      bytes: Buffer.from(ended.stdout ?? []),
      errors: errors || failure,
    }
  }
}

function toUnread(place: string, output: Output | undefined): readonly Unread[] {
  if (output === undefined) return [{ place, why: LATE }]
  if (output.code === FORBIDDEN || JOURNAL_HINT.test(output.errors))
    return [{ place, why: 'this user may not read it', isForbidden: true }]
  return output.code === ABSENT ? [] : [{ place, why: REASONS[output.code ?? 0] ?? output.errors }]
}
