/**
 * A restarted daemon is the same process again. This file puts the `Attributes` of a process into
 * a unit, and compares two processes.
 */
import type { Attributes, HostProcess, Limit, Variables } from '@baton/host/access/host-reader'
import type { Host } from './host.ts'
import { fitsUnit } from './unit-writing.ts'

interface Trait {
  readonly noun: string
  /** A unit has this value without any setting. */
  readonly usual?: string
  /** The settings for the parts of the value, which colons separate. */
  readonly settings: readonly string[]
}

const TRAITS = {
  umask: { noun: 'the umask', settings: ['UMask'] },
  nice: { noun: 'the niceness', usual: '0', settings: ['Nice'] },
  scheduler: {
    noun: 'the scheduling policy',
    usual: 'other',
    settings: ['CPUSchedulingPolicy', 'CPUSchedulingPriority'],
  },
  ioPriority: {
    noun: 'the I/O priority',
    usual: 'none',
    settings: ['IOSchedulingClass', 'IOSchedulingPriority'],
  },
  oomScoreAdjust: { noun: 'the OOM score', usual: '0', settings: ['OOMScoreAdjust'] },
  processors: { noun: 'the processors', usual: 'all', settings: ['CPUAffinity'] },
  numaPolicy: { noun: 'the NUMA policy', usual: 'default', settings: ['NUMAPolicy', 'NUMAMask'] },
} satisfies Partial<Record<keyof Attributes, Trait>>
const TRAIT_ROWS = Object.entries(TRAITS) as readonly (readonly [keyof typeof TRAITS, Trait])[]

/** A login, systemd or the shell sets these variables for one session or one start. */
const SESSION_VARIABLE =
  /^(?:_|SHLVL|SHELLOPTS|(?:OLD)?PWD|MAIL|HOSTNAME|DISPLAY|EDITOR|PAGER|STY|KRB5CCNAME|PS\d|INVOCATION_ID|JOURNAL_STREAM|NOTIFY_SOCKET|PIDFILE|[A-Z]+_DIRECTORY)$|^(?:SSH_|XDG_|SUDO_|DBUS_|LS_|LESS|HIST|MOTD_|TMUX|(?:COLOR)?TERM|BASH|SELINUX_|SYSTEMD_|MEMORY_PRESSURE_|which_)/
/** Hadoop's scripts build these variables. Given to them again, the results would be wrong. */
const BUILT_VARIABLE = /^(?:CLASSPATH|\w+_ENV_PROCESSED|(?:HADOOP|HDFS|YARN|MAPRED)_\w*OPTS)$/
/** Each start may add to these variables, or a unit or a script sets them in its own way. */
const CHANGING_VARIABLE = /PATH$|JAVA_\w*OPTIONS$|^(?:SHELL|HADOOP_\w*LOGGER)$/

/** A shell cannot set a variable with an odd name either. */
export function isSessionVariable(name: string): boolean {
  return SESSION_VARIABLE.test(name) || /\W/.test(name)
}

export function isBuiltVariable(name: string): boolean {
  return BUILT_VARIABLE.test(name)
}

/** Returns the lines for the section [Service] that give a process these attributes. */
export function attributeLines(attributes: Attributes): readonly string[] {
  const { extraGroups = [], limits = {} } = attributes
  return [
    // systemd looks up the other groups at each start, and would fail at one that was deleted.
    ...extraGroups.map(gid => `SupplementaryGroups=${gid}`),
    ...Object.entries(limits).map(
      ([name, limit]) =>
        `Limit${name.toUpperCase()}=${limitText(limit).replaceAll('unlimited', 'infinity')}`,
    ),
    ...TRAIT_ROWS.flatMap(([key, { usual, settings }]) => {
      const value = attributes[key]?.toString() ?? usual
      if (value === undefined || value === usual) return []
      const parts = value.replace(/^prefer\b/, 'preferred').split(':')
      return parts.map((part, at) => `${settings[at]}=${part}`)
    }),
  ]
}

function limitText({ soft, hard }: Limit): string {
  return soft === hard ? soft : `${soft}:${hard}`
}

export interface ProcessSettings {
  readonly attributes: Attributes
  readonly env?: Variables
}

/**
 * Names what a process has not kept, as in "the umask (0027 before, 0022 now)". A variable may be
 * secret, so only its name appears. `compareFlags` covers the variables with the JVM's flags.
 */
export function compareProcesses(
  old: ProcessSettings,
  now: ProcessSettings,
  [earlier, later] = ['before', 'now'],
): readonly string[] {
  const [before, after] = [describe(old.attributes), describe(now.attributes)]
  // A unit may allow more open files, which harms nothing.
  const [had, has] = [old, now].map(({ attributes }) => Number(attributes.limits?.['nofile']?.soft))
  if (Number(has) > Number(had)) before.delete('the limit nofile')
  const attributes = [...before]
    .filter(([noun, value]) => (after.get(noun) ?? value) !== value)
    .map(([noun, value]) => `${noun} (${value} ${earlier}, ${after.get(noun)} ${later})`)
  const variables = Object.entries(old.env ?? {})
    .filter(([name, value]) => now.env !== undefined && now.env[name] !== value && value !== '')
    .filter(([name]) => ![SESSION_VARIABLE, BUILT_VARIABLE].some(pattern => pattern.test(name)))
    .filter(([name]) => now.env?.[name] === undefined || !CHANGING_VARIABLE.test(name))
  return [...attributes, ...variables.map(([name]) => `the variable ${name}`)]
}

function describe(attributes: Attributes): Map<string, string> {
  const { groups, limits = {} } = attributes
  const texts = new Map<string, string>(groups && [['the groups', groups.join(' ')]])
  for (const [name, limit] of Object.entries(limits))
    texts.set(`the limit ${name}`, limitText(limit))
  for (const [key, { noun }] of TRAIT_ROWS) {
    if (attributes[key] !== undefined) texts.set(noun, `${attributes[key]}`)
  }
  return texts
}

/**
 * Names what a daemon would lose if a command or a new unit started it again, for a plan. Root may
 * be unable to raise a limit, for example in a container.
 */
export async function lostAtRestart(
  host: Host,
  { process }: { readonly process: HostProcess },
  how: 'command' | 'unit',
): Promise<readonly string[]> {
  const attributes = await host.attributes(process.pid)
  const tried = await host.tryAttributes(process, attributes)
  const kept = Object.entries(process.env).filter(([name, value = '']) =>
    fitsUnit(name, how === 'unit' ? value : ''),
  )
  return compareProcesses(
    { attributes, env: process.env },
    { attributes: tried, env: Object.fromEntries(kept) },
    ['now', 'afterwards'],
  )
}
