/** Parses the files in `/proc/PID`, which `man 5 proc` describes. The callers read the files. */

/** The fields that Baton uses from the `stat` file of a process or thread. */
export interface ProcStat {
  /** The state letter, such as `T` for a stopped thread. */
  readonly state: string
  /** The time at which the process or thread started, in clock ticks since boot. */
  readonly startTicks: string
  readonly flags: number
  /** The CPU time in user mode and kernel mode together. */
  readonly cpuTicks: number
  /** The page faults that had to read from a disk. */
  readonly faultCount: number
  readonly nice: number
  readonly realTimePriority: number
  /** The kernel's number of the scheduling policy. */
  readonly policy: number
}

/** Parses a `stat` file. Returns undefined if it is malformed. */
export function parseStat(text: string): ProcStat | undefined {
  // The program's name may contain spaces and parentheses, so count the fields after it.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ')
  const [state, startTicks] = [fields[0], fields[19]]
  if (state === undefined || startTicks === undefined) return undefined
  return {
    state,
    startTicks,
    flags: Number(fields[6]),
    cpuTicks: Number(fields[11]) + Number(fields[12]),
    faultCount: Number(fields[9]),
    nice: Number(fields[16]),
    realTimePriority: Number(fields[37]),
    policy: Number(fields[38]),
  }
}

/** The value in the line `name: value` of `status`, `io` or `fdinfo`. Empty if there is no such line. */
export function textAfter(name: string, text: string): string {
  const start = text.startsWith(`${name}:`) ? 0 : text.indexOf(`\n${name}:`) + 1 || text.length
  const end = text.indexOf('\n', start)
  return text.slice(start + name.length + 1, end < 0 ? undefined : end).trim()
}

/** The numbers in such a line, for example the four user ids after `Uid`. */
export function numbersOf(name: string, text: string): readonly number[] {
  return (textAfter(name, text).match(/\d+/g) ?? []).map(Number)
}

/** The first number in such a line, or NaN. */
export function numberAfter(name: string, text: string): number {
  return numbersOf(name, text)[0] ?? NaN
}

/** The state letter in `status`, or an empty text. */
export function stateIn(status: string): string {
  return textAfter('State', status).charAt(0)
}

/** True if a set of signals or capabilities in `status` has the bit, which counts from 0. */
export function hasBit(set: string, bit: number, status: string): boolean {
  const [digits = '0'] = /^[0-9a-f]+/.exec(textAfter(set, status)) ?? []
  return (BigInt(`0x${digits}`) & (1n << BigInt(bit))) !== 0n
}

export function hasSignal(set: 'SigPnd' | 'ShdPnd', signal: number, status: string): boolean {
  return hasBit(set, signal - 1, status)
}

/** The names that `prlimit` uses, in the order of the rows of `limits`. */
const LIMITS =
  'cpu fsize data stack core rss nproc nofile memlock as locks sigpending msgqueue nice rtprio rttime'.split(
    ' ',
  )

/** A number, or `unlimited`. */
export type Limit = Readonly<Record<'soft' | 'hard', string>>

export function parseLimits(text: string): Readonly<Record<string, Limit>> {
  const rows = [...text.matchAll(/ (\d+|unlimited) +(\d+|unlimited)\b/g)].slice(0, LIMITS.length)
  return Object.fromEntries(rows.map(([, soft, hard], at) => [LIMITS[at], { soft, hard }]))
}

/** The limit that is in force. Infinity if there is none, or if it is unknown. */
export function softLimit(name: 'nofile' | 'data' | 'as', limits: string): number {
  const soft = Number(parseLimits(limits)[name]?.soft)
  return Number.isNaN(soft) ? Infinity : soft
}

export function parseEnviron(text: string): Record<string, string> {
  const entries = [...text.matchAll(/([^=\0]+)=([^\0]*)/g)]
  return Object.fromEntries(entries.map(([, name, value]) => [name, value]))
}

/** Returns the paths in `cgroup` by their hierarchies. That of cgroup v2 has the empty name. */
export function parseCgroups(text: string): ReadonlyMap<string, string> {
  const rows = [...text.matchAll(/^\d+:([^:\n]*):(.*)$/gm)]
  return new Map(rows.map(([, hierarchy = '', path = '']) => [hierarchy, path]))
}

/** A kernel may list both hierarchies while systemd uses only one, as in a container. */
export function systemdGroupIn(text: string): string {
  const groups = parseCgroups(text)
  const unified = groups.get('') ?? '/'
  return unified === '/' ? (groups.get('name=systemd') ?? '/') : unified
}

export interface Mount {
  readonly id: number
  readonly parentId: number
  /** The numbers of the device, such as `8:0`. */
  readonly device: string
  /** The directory of the file system that is shown at `path`. Only a part of it may be mounted. */
  readonly root: string
  readonly path: string
  /** The options of the mount, followed by the type, source and options of its file system. */
  readonly options: string
}

export function parseMountInfo(text: string): readonly Mount[] {
  const rows = [...text.matchAll(/^(\d+) (\d+) (\d+:\d+) (\S+) (\S+) (.*)/gm)]
  return rows.map(([, id, parentId, device = '', root = '', path = '', options = '']) => ({
    id: Number(id),
    parentId: Number(parentId),
    device,
    root,
    path,
    options,
  }))
}
