/** Takes commands from the manual, so that a test fails if the page names one that does not work. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from '../../../../support/paths.ts'

/** Returns the first command that contains `words`, with the site's values for its placeholders. */
type Section = (words: string, values?: Readonly<Record<string, string>>) => string

/** A command continues after `&&` and `|`, and a loop until its `done`. */
const BETWEEN_COMMANDS = /(?<!&&| \||; do)\n(?! *done$)/m

export const maintenance = (heading: string): Section => sectionOf('maintenance.md', heading)
export const federation = (heading: string): Section => sectionOf('federation.md', heading)
export const releases = (heading: string): Section => sectionOf('releases.md', heading)
export const runbook = (heading: string): Section => sectionOf('runbook.md', heading)
export const backup = (heading: string): Section => sectionOf('backup.md', heading)

function sectionOf(page: string, heading: string): Section {
  const sections = readFileSync(join(ROOT, 'deploy/manual', page), 'utf8').split(/^#+ /m)
  const text = sections.find(one => one.startsWith(`${heading}\n`)) ?? ''
  const commands = [...text.matchAll(/```\w*\n([^]*?)```|`(.+?)`/g)]
    .flatMap(([, block, span]) => block?.split(BETWEEN_COMMANDS) ?? span)
    .map(line => line.replace(/ # .*/, '').trim())
  return (words, values = {}) => {
    let command = commands.find(one => one.includes(words))
    if (command === undefined) throw new Error(`"${heading}" has no command with "${words}"`)
    for (const [name, value] of Object.entries(values)) command = command.replaceAll(name, value)
    return command
  }
}
