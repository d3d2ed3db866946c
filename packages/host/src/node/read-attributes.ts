/** Reads the attributes of a process from /proc. */
import { CommandFailure } from '@baton/runtime/command-errors'
import type { Account, Attributes, Limit } from '../access/host-reader.ts'
import { read } from './files.ts'
import { openDialog, run } from './programs.ts'

/** In the order of /proc/PID/limits. */
const LIMITS =
  'cpu fsize data stack core rss nproc nofile memlock as locks sigpending msgqueue nice rtprio rttime'.split(
    ' ',
  )
/** By the kernel's numbers. */
const SCHEDULERS = ['other', 'fifo', 'rr', 'batch', undefined, 'idle']

export async function readAttributes(pid: number): Promise<Attributes> {
  const [status, stat, limits, oomScore, ofInit] = await Promise.all([
    ...['status', 'stat', 'limits', 'oom_score_adj'].map(name => read(`/proc/${pid}/${name}`)),
    read('/proc/1/status'),
  ])
  if (!status || !stat || !limits || !oomScore) return {}
  const umask = valueIn(status, 'Umask')
  const processors = valueIn(status, 'Cpus_allowed_list')
  const field = (number: number): number =>
    Number(stat.replace(/^.*\) /s, '').split(' ')[number - 3])
  const [nice, priority, policy] = [field(19), field(40), SCHEDULERS[field(41)]]
  const [ioPriority, numaPolicy] = await Promise.all([ioPriorityOf(pid), numaPolicyOf(pid)])
  return {
    ...(await groupsIn(status)),
    limits: limitsIn(limits),
    ...(umask && { umask }),
    nice,
    ...(policy && { scheduler: priority > 0 ? `${policy}:${priority}` : policy }),
    ...(ioPriority && { ioPriority }),
    oomScoreAdjust: Number(oomScore),
    processors: processors === valueIn(ofInit ?? '', 'Cpus_allowed_list') ? 'all' : processors,
    ...(numaPolicy && { numaPolicy }),
  }
}

export async function tryAttributes(as: Account, attributes: Attributes): Promise<Attributes> {
  const dialog = openDialog(['sh', '-c', 'echo; while read -r _; do echo $$; done'], {
    as,
    attributes,
  })
  try {
    const pid = await dialog.ask('')
    if (pid.ok) return await readAttributes(Number(pid.value))
    throw new CommandFailure(`No process can be started as user ${as.uid}: ${pid.reason}`)
  } finally {
    dialog.close()
  }
}

function valueIn(status: string, name: string): string {
  return new RegExp(`^${name}:\t(.*)$`, 'm').exec(status)?.[1]?.trim() ?? ''
}

function limitsIn(text: string): Readonly<Record<string, Limit>> {
  const rows = [...text.matchAll(/ (\d+|unlimited) +(\d+|unlimited)\b/g)].slice(0, LIMITS.length)
  return Object.fromEntries(rows.map(([, soft, hard], at) => [LIMITS[at], { soft, hard }]))
}

async function groupsIn(status: string): Promise<Pick<Attributes, 'groups' | 'extraGroups'>> {
  const numbers = (text: string): number[] => (text.match(/\d+/g) ?? []).map(Number)
  const [[uid], [gid = 0]] = [numbers(valueIn(status, 'Uid')), numbers(valueIn(status, 'Gid'))]
  const groups = [...new Set([gid, ...numbers(valueIn(status, 'Groups'))])].sort((a, b) => a - b)
  const usual = [gid, ...numbers((await run(['id', '-G', `${uid}`])).stdout)]
  const extra = groups.filter(one => !usual.includes(one)).map(String)
  const entries = extra.length > 0 ? (await run(['getent', 'group', ...extra])).stdout : ''
  return { groups, extraGroups: entries.match(/(?<=^[^:\n]+:[^:\n]*:)\d+/gm) ?? [] }
}

async function ioPriorityOf(pid: number): Promise<string | undefined> {
  const { stdout } = await run(['ionice', '-p', `${pid}`])
  const [, name, level] = /^([\w-]+)(?:\D+(\d))?/.exec(stdout) ?? []
  if (name === 'best-effort' || name === 'realtime') return `${name}:${level}`
  return name === 'unknown' ? 'none' : name
}

/**
 * A JVM may give its heap a policy of its own, so the first mapped file counts. The kernel counts
 * the pages of each line that is read, so the search ends there.
 */
async function numaPolicyOf(pid: number): Promise<string | undefined> {
  const { stdout } = await run(['grep', '-m1', 'file=', `/proc/${pid}/numa_maps`])
  const [, policy, nodes = ''] = /^\w+ ([a-z]+)[^:/]*?(:[\d,-]+)? file=/.exec(stdout) ?? []
  return policy && `${policy}${nodes}`
}
