/* Decides whether the user docs show an entry of the public surface. Only such entries are guarded. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { globSync } from 'tinyglobby'
import { ROOT } from '../../support/paths.ts'

const textOf = (patterns: readonly string[]): string =>
  globSync(patterns, { cwd: ROOT })
    .map(file => readFileSync(join(ROOT, file), 'utf8'))
    .join('\n')

/** Operators copy the sample configuration, alerts and dashboard, so these count as docs too. */
const MANUAL = textOf(['README.md', 'deploy/**/*.md', 'deploy/{conf,monitoring}/*'])
const LIBRARY_PAGES = textOf(['packages/{client,recipes}/README.md'])

const codeIn = (pages: string): string => pages.match(/```[^]*?```|`[^`\n]+`/g)?.join(' ') ?? ''

/** Keys and metrics, without a placeholder at their end, such as `.NAMESERVICE`. */
const NAMES = new Set(
  MANUAL.match(/\w([\w.-]*\w)?/g)?.map(name => name.replace(/\.[A-Z]{2,}$/, '')),
)
const PATHS = new Set(MANUAL.match(/(?<=[` ]|:\d+)\/[\w./]*/g))
/** A finding's name can be an ordinary word, so it counts only in code or in quotes. */
const QUOTED_NAMES = new Set(MANUAL.match(/(?<=[`"])[\w-]+(?=\\?[`"])/g))
const LIBRARY_NAMES = new Set(
  `${codeIn(LIBRARY_PAGES)} ${textOf(['packages/recipes/examples/*'])}`.match(/\w+/g),
)

/** The docs promise these names of ZooKeeper and Hadoop as a whole, without listing them. */
const JAVA_NAMES = [
  /^(route admin|field (admin|jmx)|metric (mntr|server|journalnode)) (?!baton_)/,
  /^key zoo\.cfg ssl\./,
  /^export baton-ha\/client (ACL|CreateMode|ErrorCode|EventType|OpCode|Stat)\./,
]
const CONTROLLER_REPORT = /\.(controller|controllers\[\])\.report\b/
/** These kinds of JSON are not the output of a command. */
const OTHER_JSON = ['event', 'notification']

export function isShownInDocs(entry: string): boolean {
  if (JAVA_NAMES.some(names => names.test(entry))) return true
  const [kind, owner, name] = entry.split(' ')
  switch (kind) {
    // These entries come from the help, which the manual reprints.
    case 'command':
    case 'flag':
      return true
    case 'json':
      if (!OTHER_JSON.includes(owner)) return !CONTROLLER_REPORT.test(name)
      return owner === 'notification' && QUOTED_NAMES.has(entry.split(/[. ]/).at(-1))
    case 'route':
      return PATHS.has(name)
    case 'finding':
      return QUOTED_NAMES.has(name)
    case 'export':
      return LIBRARY_NAMES.has(name.split('.').at(-1))
    default:
      return NAMES.has(name)
  }
}
