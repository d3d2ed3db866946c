/** Runs zkcli commands in one session, from the command line, a script or a terminal. */
import {
  EventType,
  ZooKeeperError,
  type Watch,
  type WatchedEvent,
  type ZooKeeper,
} from '@baton/client'
import type { Runtime } from '@baton/runtime'
import { CommandFailure, UnusableArgument } from '@baton/runtime/command-errors'
import { asksForJson, codeOfExit, printJsonFailure } from '../shared/command-line/json-failure.ts'
import type { CliIo } from '../shared/io/cli-io.ts'
import { BACKLOG_BYTES_MAX } from '../shared/io/output.ts'
import type { CommandContext } from './shell-command.ts'
import { LOCAL_COMMANDS, readCommand } from './commands/index.ts'
import { errorText } from '../shared/zookeeper/error-text.ts'
import { NoServerError, ZkSession, type SessionOptions } from '../shared/zookeeper/session.ts'
import { splitLine } from './arguments.ts'
import { printLongList } from './print-long-list.ts'

export const ZKCLI_EXIT = { ok: 0, failed: 1, usage: 2, noServer: 3, interrupted: 130 } as const

/** The error that ends a running zkcli command when the user presses Ctrl-C. */
class Interrupted extends Error {
  override readonly name = 'Interrupted'
}

export class ZkShell implements CommandContext {
  readonly session: ZkSession
  readonly history: string[] = []
  printsWatches = true
  hasQuit = false
  readonly #io: CliIo
  /** Prints asynchronous output, such as watch events, without disturbing the input line. */
  readonly #aside: (print: () => void) => void
  #interrupt = new AbortController()
  #wantsData = false
  /**
   * The number of bytes of watch events that the shell has written to standard output and that may
   * still be waiting in the output buffer.
   */
  #unreadEventBytes = 0
  #droppedEventCount = 0

  constructor(
    io: CliIo,
    runtime: Runtime,
    options: SessionOptions,
    aside: (print: () => void) => void,
  ) {
    this.#io = io
    this.#aside = aside
    this.session = new ZkSession(runtime, options, text => aside(() => this.note(text)))
  }

  get zk(): ZooKeeper {
    return this.session.zk
  }

  get chroot(): string {
    return this.session.chroot
  }

  get columns(): number | undefined {
    return this.#io.columns()
  }

  get signal(): AbortSignal {
    return this.#interrupt.signal
  }

  readonly note = (text: string): void => this.#io.stderr(`${text}\n`)

  /** The watch for the current command. It prints JSON if the command has `--json`. */
  get watch(): Watch {
    return this.#wantsData ? this.#watchAsData : this.#watchAsText
  }

  readonly #watchAsText = (event: WatchedEvent): void => this.#printEvent(event, eventText)
  readonly #watchAsData = (event: WatchedEvent): void => this.#printEvent(event, eventLine)

  /**
   * Prints a watch event. If the program that reads our output is slow, the events would pile up in
   * memory, because a client cannot ask the server to pause them. So while too much output is
   * unread, events are dropped and only counted.
   */
  #printEvent(event: WatchedEvent, format: (event: WatchedEvent) => string): void {
    if (!this.printsWatches) return
    if (this.#unreadEventBytes >= BACKLOG_BYTES_MAX) return void this.#droppedEventCount++
    const text = format(event)
    this.#aside(() => this.#io.stdout(text))
    if (this.#unreadEventBytes === 0) void this.#io.waitForReader().then(() => this.#onCaughtUp())
    this.#unreadEventBytes += text.length
  }

  #onCaughtUp(): void {
    const count = this.#droppedEventCount
    if (count > 0) this.note(`WARN: ${count} watch events were dropped: the reader was too slow`)
    this.#unreadEventBytes = 0
    this.#droppedEventCount = 0
  }

  connect(connectString?: string): Promise<void> {
    return this.session.open(connectString, this.signal)
  }

  close(): Promise<void> {
    return this.session.close()
  }

  quit(): void {
    this.hasQuit = true
  }

  async redo(index: number): Promise<void> {
    const line = this.history[index]
    // Refuse to redo the last history entry, because that entry is this `redo` command itself.
    if (line === undefined || index === this.history.length - 1) {
      throw new CommandFailure('Command index out of range')
    }
    const argv = splitLine(line)
    if (argv[0] === 'redo') throw new CommandFailure('No redoing redos')
    this.history[this.history.length - 1] = line
    await this.#execute(argv)
  }

  /** Aborts the running command. */
  interrupt(): void {
    this.#interrupt.abort(new Interrupted('Interrupted'))
  }

  /** Runs one command and returns its exit code. Errors are printed on standard error. */
  async run(line: readonly string[]): Promise<number> {
    this.#interrupt = new AbortController()
    const { signal } = this.#interrupt
    const interrupted = new Promise<never>((_, reject) => {
      signal.addEventListener('abort', () => reject(signal.reason))
    })
    try {
      await Promise.race([this.#execute(line), interrupted])
      return ZKCLI_EXIT.ok
    } catch (error) {
      const exitCode = exitCodeOf(error)
      if (exitCode === undefined) throw error
      const path = line.find(arg => arg.startsWith('/'))
      const message = errorText(error as Error, path)
      this.note(message)
      if (asksForJson(line)) printJsonFailure(this.#io, { code: codeOfExit(exitCode), message })
      return exitCode
    }
  }

  async #execute(line: readonly string[]): Promise<void> {
    const { signal } = this // The next command replaces the signal.
    const { name, row, parsed } = readCommand(line)
    this.#wantsData = parsed.flags.has('json')
    // Do not wait for a connection if the command needs no server. That includes `removewatches
    // -l`, which must work while no server answers.
    const isLocal = Object.hasOwn(LOCAL_COMMANDS, name) || parsed.flags.has('l')
    if (!isLocal) await this.session.reach(signal)
    const answer = await row.run(this, parsed)
    if (answer === undefined || signal.aborted) return
    const isJson = parsed.flags.has('json')
    if ('lines' in answer) await printLongList(this.#io, answer, isJson, signal)
    else if (isJson) this.#io.stdout(`${JSON.stringify(answer.data)}\n`)
    else this.#io.stdout(answer.text, answer.isRaw === true ? 'raw' : undefined)
    // Wait until the output has been read. Continue even if the program that reads it has exited,
    // because the remaining commands of a script may change znodes and must still run.
    await this.#io.waitForReader(signal)
  }
}

const EXIT_CODES = [
  [UnusableArgument, ZKCLI_EXIT.usage],
  [NoServerError, ZKCLI_EXIT.noServer],
  [Interrupted, ZKCLI_EXIT.interrupted],
  [CommandFailure, ZKCLI_EXIT.failed],
  [ZooKeeperError, ZKCLI_EXIT.failed],
  [RangeError, ZKCLI_EXIT.failed],
] as const

/** Returns the exit code for an expected error, or undefined for a bug. */
function exitCodeOf(error: unknown): number | undefined {
  return EXIT_CODES.find(([kind]) => error instanceof kind)?.[1]
}

function eventText({ type, path, zxid }: WatchedEvent): string {
  const event = `WatchedEvent state:SyncConnected type:${typeName(type)} path:${path} zxid: ${zxid}`
  return `\nWATCHER::\n\n${event}\n`
}

function eventLine({ type, path, zxid }: WatchedEvent): string {
  return `${JSON.stringify({ event: typeName(type), path, zxid })}\n`
}

function typeName(type: EventType): string {
  const [name = ''] = Object.entries(EventType).find(([, value]) => value === type) ?? []
  return name.charAt(0).toUpperCase() + name.slice(1)
}
