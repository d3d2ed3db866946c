/** Recognizes secrets by their names and their surroundings, without knowing their values. */
import { isSecretName } from '@baton/hadoop'

/** The start and the end of a part of a text. */
export type Span = readonly [start: number, end: number]

/** Matches the name in `name=value`, `"name": value` and `--name value`. */
const NAME = /(?<![\w.-])(?:([\w.-]+)\\?["']?[ \t]*[=:][ \t]*|(--?[\w-]+)[ \t]+)/g
const VALUE = /\\"(.*?)\\"|"((?:\\.|[^"\\\n])*)"|'([^'\n]*)'|((?:Basic |Bearer |Negotiate )?\S+)/dy

/** The group that matches in each pattern is secret. */
const PATTERNS: readonly RegExp[] = [
  // The user and password of a URL. People often leave `/` and `@` in a password unescaped.
  /:\/\/(?!https?@)([^\s/@:]*:\S{0,500}|[^\s/@:]+)@/dg,
  // A webhook's secret is its path or query. The paths of Hadoop and Baton stay.
  /https?:\/\/[^\s/?]+[/?](?!(?:jmx|getJournal|imagetransfer|stacks|metrics|health)\b)([^\s"'<>]+)/dgi,
  // ZooKeeper's credentials, and the hashes in its ACLs.
  /\bdigest[:, ]'?[^\s:]{1,200}:([^\s,]+)/dgi,
  /:([\w+/]{27}=|[\w+/]{43}=)/dg,
  // Hadoop's `ZKUtil` quotes a malformed `ha.zookeeper.auth`, even one from a credential store.
  /\bAuth '(.{1,500}?)' not of expected form/dg,
  /\bBearer ([\w.~+/=-]+)/dg,
  /\b(?:sshpass|ipmitool|curl|fence_\w+)\b[^\n]{0,300}? -[Ppu] ?(?:"([^"]*)"|'([^']*)'|(\S+))/dg,
  /\bbeeline\b[^\n]{0,500}? -p (?:"([^"]*)"|'([^']*)'|(\S+))/dg,
  /\bjdbc:oracle:\w+:[^\s/@]{1,200}\/(\S{1,200})@/dgi,
]

/** A key and its value, as Hadoop prints its configuration in XML and in JSON. */
const PROPERTY =
  /<name>([^<]{1,300})<\/name>\s*<value>(<!\[CDATA\[.{0,4000}?\]\]>|[^<]+)|"(?:key|name)"\s*:\s*"([^"]{1,300})"\s*,\s*"value"\s*:\s*"((?:\\.|[^"\\\n])+)/dgi

/**
 * The arguments of a fencing command. They can contain any character, so the rest of the line counts.
 * Baton logs `…` in their place. Hadoop logs them.
 */
const ARGUMENTS: readonly RegExp[] = [
  /(?:\bshell\s*\(|ShellCommandFencer\(|fencing command ')(?!(?:[\w./-]+(?: fence agent)?(?: …)?|…)[)'])(?:[\w./-]+ )?(.+?)[)']?$/dgm,
]

/**
 * What a script has printed, in Hadoop's log, in the message about a lost notification, and in an
 * event whose line is cut off, so that it is no JSON.
 */
const OUTPUT: readonly RegExp[] = [
  /\[PID \w+\] (.+)/dg,
  // Since Java 9, Hadoop finds no pid. Each line then begins with 20 characters of the command.
  /\bShellCommandFencer(?::| -| \(\S+\) -) (.{1,20}: .*)/dg,
  /\bSshFenceByTcpPort\b.{1,200} via ssh: (.+)/dg,
  /baton\.zkfc\.notify exited with code \d+: (.+)/dgs,
  /"(?:output|causeWithOutput)":"((?:\\.|[^"\\\n])+)/dg,
]

/** A controller logs each line of a method after the abbreviated command, or after the host. */
export const OUTPUT_LINE = /^(\S+ via ssh|.{1,20}?): (?!still running after \d+ s; ).*/s

export function findSecrets(text: string): readonly Span[] {
  const named = [...text.matchAll(NAME)].flatMap(({ 0: all, 1: name, 2: option, index }) => {
    if (!isSecretName(name ?? option ?? '')) return []
    VALUE.lastIndex = index + all.length
    return groupsOf(VALUE.exec(text))
  })
  const properties = [...text.matchAll(PROPERTY)].flatMap(match =>
    isSecretName((match[1] ?? match[3] ?? '').trim()) ? groupsOf(match).slice(1) : [],
  )
  return [...named, ...properties, ...findGroups(text, PATTERNS)]
}

export function findArguments(text: string): readonly Span[] {
  return findGroups(text, ARGUMENTS)
}

export function findOutput(text: string): readonly Span[] {
  return findGroups(text, OUTPUT)
}

export function findGroups(text: string, patterns: readonly RegExp[]): readonly Span[] {
  const spans: Span[] = []
  for (const pattern of patterns) {
    // `matchAll` would copy the pattern for each of a log's many short texts.
    for (let match = pattern.exec(text); match !== null; match = pattern.exec(text)) {
      for (const span of groupsOf(match)) spans.push(span)
    }
  }
  return spans
}

function groupsOf(match: RegExpExecArray | null): readonly Span[] {
  return match?.indices?.slice(1).filter(span => span !== undefined) ?? []
}
