/** Reads the attributes of a process from /proc. */
import { CommandFailure } from '@baton/runtime/command-errors'
import { numbersOf, parseLimits, parseStat, textAfter } from '@baton/runtime/proc/process-files'
import type { Account, Attributes } from '../access/host-reader.ts'
import { read } from './files.ts'
import { openDialog, run } from './programs.ts'

/** By the kernel's numbers. */
const SCHEDULERS = ['other', 'fifo', 'rr', 'batch', undefined, 'idle']

export async function readAttributes(pid: number): Promise<Attributes> {
  const [status, stat, limits, oomScore, ofInit] = await Promise.all([
    ...['status', 'stat', 'limits', 'oom_score_adj'].map(name => read(`/proc/${pid}/${name}`)),
    read('/proc/1/status'),
  ])
  const fields = parseStat(stat ?? '')
  if (!status || !fields || !limits || !oomScore) return {}
  const umask = textAfter('Umask', status)
  const processors = textAfter('Cpus_allowed_list', status)
  const { nice, realTimePriority: priority } = fields
  const policy = SCHEDULERS[fields.policy]
  const [ioPriority, numaPolicy] = await Promise.all([ioPriorityOf(pid), numaPolicyOf(pid)])
  return {
    ...(await groupsIn(status)),
    limits: parseLimits(limits),
    ...(umask && { umask }),
    nice,
    ...(policy && { scheduler: priority > 0 ? `${policy}:${priority}` : policy }),
    ...(ioPriority && { ioPriority }),
    oomScoreAdjust: Number(oomScore),
    processors: processors === textAfter('Cpus_allowed_list', ofInit ?? '') ? 'all' : processors,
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

async function groupsIn(status: string): Promise<Pick<Attributes, 'groups' | 'extraGroups'>> {
  const numbers = (text: string): number[] => (text.match(/\d+/g) ?? []).map(Number)
  const [[uid], [gid = 0]] = [numbersOf('Uid', status), numbersOf('Gid', status)]
  const groups = [...new Set([gid, ...numbersOf('Groups', status)])].sort((a, b) => a - b)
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
