/**
 * `baton completion`: generates shell completion scripts and the manual page from the help texts.
 */
import { BUILD } from '@baton/runtime'
import { DEPLOY_DIRECTORY } from '../shared/about.ts'
import { findRows, completionWords, type CommandHelp, type ProgramHelp } from './help-text.ts'
import { manualPage } from './manual-page.ts'
import { bashScript, zshScript } from './scripts.ts'

/** Runs `baton` with these arguments and returns its output. */
export type Ask = (args: readonly string[]) => Promise<string>

const KINDS: Readonly<Record<string, (program: ProgramHelp) => string>> = {
  bash: bashScript,
  zsh: zshScript,
  man: manualPage,
}

/** Maps each command that has subcommands to the argument that makes it list its subcommands. */
const OWN_COMMANDS: Readonly<Record<string, string>> = { haadmin: '-help', zkcli: 'help' }

/**
 * Generates the shell completion script or the manual page that `kind` names. Returns undefined if
 * `kind` is unknown.
 */
export async function completion(kind = '', ask: Ask): Promise<string | undefined> {
  const write = Object.hasOwn(KINDS, kind) ? KINDS[kind] : undefined
  if (write === undefined) return undefined
  const help = (await ask(['--help'])).replace(DEPLOY_DIRECTORY, '$(npm root -g)/baton-ha/deploy')
  const commands: CommandHelp[] = []
  for (const { first, text: description } of findRows(help, 'Commands:')) {
    const [name = ''] = first.split(' ')
    if (name === 'help') continue
    const own = await ask([name, '--help'])
    const more = OWN_COMMANDS[name]
    const list = more === undefined ? '' : await ask([name, more])
    const names = list.match(/^ {2}[a-z]\w*/gim)?.map(found => found.trim()) ?? []
    const words = [...new Set([...names, ...completionWords(own), ...completionWords(list)])]
    commands.push({ name, description, help: own, words })
  }
  const options = findRows(help, 'Options:').map(({ first }) => first)
  const words = completionWords(options.join('\n'))
  return write({ build: BUILD, help, words, commands })
}
