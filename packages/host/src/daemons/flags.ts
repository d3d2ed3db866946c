/** Compares the flags of two JVMs. A value may be secret, so the texts have only the flags' names. */
import type { Variables } from '../access/host-reader.ts'

export const ATTACH_FLAG = '-XX:+StartAttachListener'

/** Java adds the flags in these variables to those of its command line. */
export const FLAG_VARIABLES = ['JAVA_TOOL_OPTIONS', 'JDK_JAVA_OPTIONS', '_JAVA_OPTIONS']
/** These flags depend on how a script is called, and mean nothing to a daemon of HDFS. */
const IGNORED = /^-(?:Dproc_|Dyarn\.|(?:cp|classpath|outfile|errfile|pidfile|nodetach|user)$)/
const DATE = /(?<=^-D.*)(?:20\d\d-?[01]\d-?[0-3]\d[\d_:T-]*|\b[12]\d{9}\b)/g
const AGENT = /^-(?:javaagent|agentlib|agentpath):/
const COLLECTOR = /^-XX:\+Use(?:Serial|Parallel(?:Old)?|ParNew|ConcMarkSweep|G1|Z|Shenandoah)GC$/

export interface Jvm {
  readonly flags: readonly string[]
  readonly env: Variables
}

/** Returns the part of a flag that a later flag must repeat to override it. */
export function nameOf(flag: string): string {
  const [name = flag] = /^-X(?:m[xsn]|ss|loggc)|^-(?:D|XX:|javaagent|agent)[^=]*/.exec(flag) ?? []
  return name.replace(/^-XX:[+-]/, '-XX:')
}

/** Returns the flags among these words. An option such as --add-opens is joined with its value. */
function flagsIn(words: readonly string[]): readonly string[] {
  const text = words.join(' ').replace(/(?<!\S)(--[\w-]+)\s+(?=\w)/g, '$1=')
  return text.match(/(?<!\S)[-@]\S+/g) ?? []
}

/** Returns the last flag of each name, which is the one that Java obeys. */
export function byName(words: readonly string[]): ReadonlyMap<string, string> {
  return new Map(flagsIn(words).map(flag => [nameOf(flag), flag]))
}

export function isAgent(flag: string): boolean {
  return AGENT.test(flag)
}

export function isCollector(flag: string): boolean {
  return COLLECTOR.test(flag)
}

/** Returns the flags of a JVM, including those of its variables. */
export function allFlags({ flags, env }: Jvm): readonly string[] {
  const [tool = '', launcher = '', last = ''] = FLAG_VARIABLES.map(name => env[name])
  return flagsIn([tool, launcher, ...flags, last]).filter(flag => !IGNORED.test(flag))
}

/** Removes what differs between two runs of one script: a date, or a repeated path. */
function stable(flag: string): string {
  if (flag.startsWith('-Djava.library.path=')) return [...new Set(flag.split(/[=:]/))].join()
  // The JVM's logs and dumps, and the options of agents, may also have a process id.
  if (isAgent(flag) && flag.includes('/')) return flag.replace(/(?<==.*)\d+/g, '0')
  return /^-[^D].*\/|^-Xlog/.test(flag) ? flag.replace(/\d+/g, '0') : flag.replace(DATE, '0')
}

/** A collector that a later flag turns off is as good as one that was never named. */
function isCollectorOff(flag: string): boolean {
  return flag.startsWith('-XX:-') && isCollector(flag.replace('-XX:-', '-XX:+'))
}

function stableByName(flags: readonly string[]): ReadonlyMap<string, string> {
  const effective = [...byName(flags).values()].filter(flag => !isCollectorOff(flag))
  return new Map(effective.map(flag => [stable(nameOf(flag)), flag]))
}

/** Returns the flags of `wanted` that `present` lacks, or has with another value. */
export function lackedFlags(
  wanted: readonly string[],
  present: readonly string[],
): readonly string[] {
  const found = stableByName(present)
  const lacked = [...byName(wanted).values()].filter(flag => {
    const other = found.get(stable(nameOf(flag)))
    return other === undefined ? !isCollectorOff(flag) : stable(other) !== stable(flag)
  })
  // Java accepts some flags only after the one that unlocks them.
  const unlocking = lacked.some(flag => flag.startsWith('-XX:') && flag !== ATTACH_FLAG)
    ? wanted.filter(flag => flag.startsWith('-XX:+Unlock'))
    : []
  return [...new Set([...unlocking, ...lacked])]
}

/** Says how the flags of a planned JVM differ from those of a running one, apart from the attach flag. */
export function compareFlags(
  running: readonly string[],
  planned: readonly string[],
): readonly string[] {
  const [before, after] = [stableByName(running), stableByName(planned)]
  const count = (flags: readonly string[], name: string): number =>
    flags.filter(flag => nameOf(flag) === name).length
  return [...new Map([...before, ...after])].flatMap(([key, flag]) => {
    const [old, name] = [before.get(key), nameOf(flag).replace(/=.*/, '')]
    if (flag === ATTACH_FLAG) return []
    if (old === undefined) return [`${name} would be added`]
    if (!after.has(key)) return [`${name} would be lost`]
    if (isAgent(flag) && count(planned, name) > count(running, nameOf(old)))
      return [`${name} would be loaded twice`]
    return stable(old) === stable(flag) ? [] : [`${name} would change`]
  })
}
