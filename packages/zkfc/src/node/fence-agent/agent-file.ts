/** Reads `agents.conf`. Its messages never quote a line, because any line may hold a password. */
import { readFile, stat } from 'node:fs/promises'
import { messageOf } from '@baton/runtime'
import { textOfFile } from '@baton/security'
import { InputError } from '@baton/runtime/command-errors'

export interface Agent {
  readonly program: string
  /** The lines for the agent's standard input, without the action. */
  readonly parameters: readonly string[]
  readonly secrets: readonly string[]
  /** True if the file has a secret for this agent, and all users may read it. */
  readonly isExposed: boolean
}

type Section = Map<string, string>

/** Agents read their action from these keys, of which the last two are old spellings. */
const ACTION_KEYS = ['action', 'option', 'operation']
const SECRET_KEY = /(?:pass(?:w(?:or)?d)?|secret|token|key|community)$/i
/** An agent that gets arguments ignores its standard input, and its default action is to reboot. */
const PROGRAM = /^(?:\/\S*\/)?fence_[\w.-]+$/

/** Returns the agent of the first of `names` that has a section. Throws `InputError`. */
export async function readAgent(file: string, names: readonly string[]): Promise<Agent> {
  const [text, { mode }] = await Promise.all([readFile(file).then(textOfFile), stat(file)]).catch(
    (error: unknown) => {
      throw new InputError(`cannot read ${file}: ${messageOf(error)}. See baton fence agent --help`)
    },
  )
  const sections = parseSections(file, text)
  const name = names.map(normalName).find(one => sections.has(one)) ?? ''
  const section = sections.get(name)
  if (section === undefined) {
    throw new InputError(`${file} has no section for this NameNode: add [${names.join('] or [')}]`)
  }
  const contentOf = (one: Section): string => [...one].map(String).sort().join('\n')
  for (const [other, values] of sections) {
    if (other === name || contentOf(values) !== contentOf(section)) continue
    throw new InputError(
      `${file}: [${name}] and [${other}] would switch off the same machine. Give each its own ip or plug`,
    )
  }
  const program = section.get('agent') ?? ''
  if (!PROGRAM.test(program)) {
    throw new InputError(
      `${file}: [${name}] needs a line such as "agent = fence_redfish", which names a program fence_… without arguments`,
    )
  }
  const options = [...section].filter(([key]) => key !== 'agent')
  const secrets = options.flatMap(([key, value]) => (SECRET_KEY.test(key) && value) || [])
  // The agent trims each line, and then removes double quotes around the value.
  const parameters = options.map(([key, value]) =>
    /^"|\s$/.test(value) ? `${key}="${value}"` : `${key}=${value}`,
  )
  return { program, parameters, secrets, isExposed: secrets.length > 0 && (mode & 0o004) !== 0 }
}

function normalName(name: string): string {
  return name
    .trim()
    .toLowerCase()
    .replace(/\.(?=:|$)/, '')
}

/** Each returned section includes the lines before the first one, unless it overrides them. */
function parseSections(file: string, text: string): ReadonlyMap<string, Section> {
  const common: Section = new Map()
  const sections = new Map<string, Section>()
  let section = common
  for (const [index, raw] of text.split(/\r\n|[\r\n]/).entries()) {
    const mistake = (what: string) => new InputError(`${file}, line ${index + 1}: ${what}`)
    const line = raw.trim()
    if (/^(?:[#;]|$)/.test(line)) continue
    const name = normalName(/^\[([^\]]+)\]\s*(?:[#;].*)?$/.exec(line)?.[1] ?? '')
    if (name !== '') {
      if (sections.has(name)) throw mistake(`[${name}] is repeated. Remove one of the two sections`)
      section = new Map()
      sections.set(name, section)
      continue
    }
    const [, written, value = ''] = /^([a-z][\w-]*)\s*=\s*(.*)$/i.exec(line) ?? []
    if (written === undefined) throw mistake('write [HOST] or NAME = VALUE')
    // A few keys have capitals inside, such as `resourceGroup` of `fence_azure_arm`.
    const key = /^[a-z]/.test(written) ? written : written.toLowerCase()
    if (ACTION_KEYS.includes(key.toLowerCase()))
      throw mistake(`remove "${key}", because Baton chooses the action`)
    if (section.has(key)) throw mistake(`"${key}" is repeated. Remove one, or begin a new [HOST]`)
    const quoted = /^(["'])(.*)\1$/.exec(value)?.[2]
    if (quoted === undefined && /\s[#;]/.test(value)) {
      throw mistake('move the comment to a line of its own, or put the whole value in quotes')
    }
    section.set(key, quoted ?? value)
  }
  return new Map([...sections].map(([name, own]) => [name, new Map([...common, ...own])]))
}
