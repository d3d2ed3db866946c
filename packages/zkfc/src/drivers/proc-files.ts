/** The kernel's files, read as they are. Each call rejects where the file cannot be read. */
export interface ProcReader {
  read(path: string): Promise<string>
  list(path: string): Promise<readonly string[]>
  link(path: string): Promise<string>
  /**
   * As the three above, at once: they wait for threads, all of which a dead disk may hold. Each
   * throws where the others reject.
   */
  readNow(path: string): string
  listNow(path: string): readonly string[]
  linkNow(path: string): string
  /** Throws where the account may not. */
  signal(pid: number, signal: ProcessSignal): void
}

export type ProcessSignal = 'probe' | 'stop' | 'continue' | 'kill'

/** What `/proc/PID/stat` says, or that of a thread. */
export interface ProcStat {
  /** The letter of `man 5 proc`. */
  readonly state: string
  /** Clock ticks from boot to its start. */
  readonly startTicks: string
  readonly flags: number
  /** Processor time, its own and the kernel's for it. */
  readonly cpuTicks: number
}

/** undefined: it makes no sense. */
export function parseStat(text: string): ProcStat | undefined {
  // The program's name may hold blanks and parentheses: count from behind its end.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ')
  const [state, startTicks] = [fields[0], fields[19]]
  if (state === undefined || startTicks === undefined) return undefined
  const cpuTicks = Number(fields[11]) + Number(fields[12])
  return { state, startTicks, flags: Number(fields[6]), cpuTicks }
}

/** The numbers in one line of `/proc/PID/status`, such as the four user ids after `Uid`. */
export function numbersOf(name: string, status: string): readonly number[] {
  const line = new RegExp(`^${name}:(.*)`, 'm').exec(status)?.[1] ?? ''
  return (line.match(/\d+/g) ?? []).map(Number)
}

/** Whether one of the signal sets in `/proc/PID/status` contains the signal. */
export function hasSignal(
  set: 'SigPnd' | 'ShdPnd' | 'SigCgt',
  signal: number,
  status: string,
): boolean {
  const bits = new RegExp(`^${set}:\\s*([0-9a-f]+)`, 'm').exec(status)?.[1] ?? '0'
  return (BigInt(`0x${bits}`) & (1n << BigInt(signal - 1))) !== 0n
}

/** Resolves to undefined if the kernel refuses the read, for whatever reason. */
export async function ifReadable<T>(read: () => Promise<T>): Promise<T | undefined> {
  try {
    return await read()
  } catch (error) {
    if (codeOf(error) !== undefined) return undefined
    throw error
  }
}

/** There is no such process, thread or file, or not any more. */
export function isMissing(error: unknown): boolean {
  const code = codeOf(error)
  return code === 'ENOENT' || code === 'ESRCH'
}

/** Of an error of the system; undefined: it is another. */
export function codeOf(error: unknown): string | undefined {
  const { code } = error as { code?: unknown }
  return typeof code === 'string' ? code : undefined
}
