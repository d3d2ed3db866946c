/** Starts a command with the attributes of another process. */
import { shellWord } from '@baton/runtime'
import type { Attributes } from '../access/host-reader.ts'

const NUMACTL_OPTIONS: Readonly<Record<string, string>> = {
  bind: '--membind',
  interleave: '--interleave',
  local: '--localalloc',
  prefer: '--preferred',
}

/**
 * Returns the words to put before a command. A shell changes itself while it is still root, and then
 * becomes the command. It skips what the host refuses, because a daemon that differs is better than
 * none. `compareProcesses` names the difference.
 */
export function withAttributes(attributes: Attributes): readonly string[] {
  const { umask, nice, scheduler, ioPriority, oomScoreAdjust, processors, limits = {} } = attributes
  const [policy, priority = '0'] = scheduler?.split(':') ?? []
  const [ioClass, ioLevel] = ioPriority?.split(':') ?? []
  const all = `"$(sed -n 's/^Cpus_allowed_list:\\t//p' /proc/1/status)"`
  const lines = [
    umask && `umask ${shellWord(umask)}`,
    policy && `chrt ${shellWord(`--${policy}`)} -p ${shellWord(priority)} $$`,
    nice !== undefined && `renice ${Number(nice)} -p $$`,
    ioClass && `ionice -c ${shellWord(ioClass)} ${ioLevel ? `-n ${Number(ioLevel)}` : ''} -p $$`,
    oomScoreAdjust !== undefined && `echo ${Number(oomScoreAdjust)} >/proc/$$/oom_score_adj`,
    processors && `taskset -pc ${processors === 'all' ? all : shellWord(processors)} $$`,
    numaLine(attributes),
    ...Object.entries(limits).map(([name, { soft, hard }]) => {
      const set = `prlimit --pid $$ ${shellWord(`--${name}`)}`
      const highest = `"$(${set} --output HARD --noheadings --raw)"`
      return [shellWord(`${soft}:${hard}`), shellWord(`${soft}:`), `${highest}:`]
        .map(value => `${set}=${value}`)
        .join(' || ')
    }),
  ]
  const script = `{ :\n${lines.filter(Boolean).join('\n')}\n} </dev/null >/dev/null 2>&1\nexec "$@"`
  return ['/bin/sh', '-c', script, 'sh']
}

/** No program changes the NUMA policy of another process, so numactl must run the command. */
function numaLine({ numaPolicy = '' }: Attributes): string | undefined {
  const [policy = '', nodes] = numaPolicy.split(':')
  const option = NUMACTL_OPTIONS[policy]
  if (option === undefined) return undefined
  const numactl = `numactl ${shellWord(nodes ? `${option}=${nodes}` : option)}`
  return `${numactl} true && set -- ${numactl} "$@"`
}
