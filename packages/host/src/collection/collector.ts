/** Reads files and runs programs for a bug report, within limits, and notes what it cannot get. */
import { constants, open, readdir } from 'node:fs/promises'
import { messageOf, within, type Clock } from '@baton/runtime'
import { childDirectory } from '@baton/runtime/node'
import { hostCommand } from '@baton/runtime/node/host-root'
import { execa, type Result } from 'execa'
import type { HostIo } from '../access/host-io.ts'
import type { ParsedFile } from '../secrets/file-formats.ts'
import type { Setting } from '../secrets/secrets.ts'
import { MARK_BYTES, tailText, wholeText } from './collected-text.ts'

const TOTAL_MS_MAX = 60_000
const PROGRAM_MS_MAX = 50_000
const PART_BYTES_MAX = 1024 * 1024
const OUTPUT_BYTES_MAX = 32 * PART_BYTES_MAX
/** `journalctl` says this if no unit matches a pattern. */
const NO_SUCH_UNIT = 'Failed to add filter for units'

export interface ArchiveEntry extends Pick<ParsedFile, 'render'> {
  /** The wanted path in the archive. */
  readonly name: string
  /** The file or the command from which the part comes. */
  readonly source: string
}

export interface Missing {
  readonly source: string
  readonly why: string
}

export class Collector {
  readonly parts: ArchiveEntry[] = []
  /** The settings of all configuration files, also of those that are left out. */
  readonly settings: Setting[] = []
  readonly missing: Missing[] = []
  readonly #env: HostIo['env']
  readonly #clock: Clock
  readonly #deadlineMs: number

  constructor(env: HostIo['env'], clock: Clock) {
    this.#env = env
    this.#clock = clock
    this.#deadlineMs = clock.now() + TOTAL_MS_MAX
  }

  addText(part: Pick<ArchiveEntry, 'name' | 'source'>, text: string): void {
    this.parts.push({ ...part, render: secrets => secrets.clean(text) })
  }

  /** Returns the result of `work`. If that fails or outlasts the deadline, `source` is missing. */
  async attempt<T>(source: string, work: () => Promise<T>): Promise<T | undefined> {
    const ended = work().then(
      value => ({ value }),
      (error: unknown) => ({ why: describe(error) }),
    )
    const leftMs = Math.max(0, this.#deadlineMs - this.#clock.now())
    const end = (await within(this.#clock, leftMs, ended)) ?? { why: 'it did not answer in time' }
    if ('value' in end) return end.value
    this.missing.push({ source, why: end.why })
    return undefined
  }

  /** Returns the names in a directory, which need not exist. */
  async list(directory: string): Promise<readonly string[]> {
    return (await this.attempt(directory, () => unlessAbsent(readdir(directory)))) ?? []
  }

  /** Adds the output of a program, whatever its exit code: a broken cluster is the usual case. */
  async run(
    { name, source }: Pick<ArchiveEntry, 'name' | 'source'>,
    command: readonly string[],
  ): Promise<void> {
    await this.attempt(source, async () => {
      const ended = await capture(command, this.#env, {
        bytesMax: OUTPUT_BYTES_MAX,
        timeoutMs: PROGRAM_MS_MAX,
      })
      if (ended.code === 'ENOENT') throw new Error('the program is not installed')
      if (ended.isMaxBuffer) throw new Error('its output is larger than the limit of 32 MiB')
      const [output = '', errors = ''] = [ended.stdout, ended.stderr].map(bytes =>
        lastLines(Buffer.from(bytes ?? [])),
      )
      if (errors.includes(NO_SUCH_UNIT)) throw new Error('this user sees no log of such a unit')
      const isEmpty = ['', '-- No entries --'].includes(output.trim())
      if (!isEmpty) this.addText({ name, source }, output)
      if (errors !== '') this.addText({ name: `${name}.stderr`, source }, errors)
      if (ended.timedOut) throw new Error(`it was killed after ${PROGRAM_MS_MAX / 1_000} s`)
      if (isEmpty) throw new Error(errors.trim().split('\n')[0] || 'it printed nothing')
    })
  }
}

interface Captured extends Pick<Result, 'exitCode' | 'failed' | 'timedOut' | 'isMaxBuffer'> {
  readonly stdout: Uint8Array | undefined
  readonly stderr: Uint8Array | undefined
  /** The error that kept the program from starting, such as `ENOENT`. */
  readonly code?: string | undefined
}

/** Runs a program of the host with only the variables in `env`. Resolves also if the program fails. */
export function capture(
  command: readonly string[],
  env: HostIo['env'],
  limits: { readonly bytesMax: number; readonly timeoutMs: number },
): Promise<Captured> {
  const [program = '', ...args] = hostCommand(command, env)
  return execa(program, args, {
    cwd: childDirectory(),
    env,
    extendEnv: false,
    stdin: 'ignore',
    encoding: 'buffer',
    stripFinalNewline: false,
    maxBuffer: limits.bytesMax,
    timeout: limits.timeoutMs,
    killSignal: 'SIGKILL',
    reject: false,
  })
}

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'it does not exist',
  EACCES: 'this user may not read it',
  ELOOP: 'it is a symbolic link',
}

function describe(error: unknown): string {
  return REASONS[(error as NodeJS.ErrnoException).code ?? ''] ?? messageOf(error)
}

export function unlessAbsent<T>(work: Promise<T>): Promise<T | undefined> {
  return work.catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined
    throw error
  })
}

export async function readWhole(path: string): Promise<Buffer> {
  const bytes = await readEnd(path, 0)
  if (bytes.length > PART_BYTES_MAX) throw new Error('it is larger than the limit of 1 MiB')
  return bytes
}

/** Follows no link, because a daemon that writes to the directory could point one at any file. */
export async function readLog(path: string): Promise<string> {
  return lastLines(await readEnd(path, constants.O_NOFOLLOW))
}

/** Reads a file. If it is above the limit, the result is its first `MARK_BYTES` and then its end. */
async function readEnd(path: string, flags: number): Promise<Buffer> {
  // Without O_NONBLOCK, opening a named pipe would wait for a writer.
  const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK | flags)
  try {
    const stats = await file.stat()
    if (!stats.isFile()) throw new Error('it is not a regular file')
    const buffer = Buffer.alloc(Math.min(stats.size, MARK_BYTES + PART_BYTES_MAX))
    const { bytesRead } = await file.read(buffer, 0, buffer.length, stats.size - buffer.length)
    if (bytesRead > PART_BYTES_MAX) await file.read(buffer, 0, MARK_BYTES, 0)
    return buffer.subarray(0, bytesRead)
  } finally {
    await file.close()
  }
}

function lastLines(bytes: Buffer): string {
  if (bytes.length <= PART_BYTES_MAX) return wholeText(bytes)
  const tail = tailText(bytes.subarray(0, MARK_BYTES), bytes.subarray(-PART_BYTES_MAX))
  return `[earlier lines are left out]\n${tail}`
}
