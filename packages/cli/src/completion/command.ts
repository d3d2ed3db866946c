import { Argument } from 'commander'
import { markQuoted } from '@baton/runtime'
import { InputError } from '@baton/runtime/command-errors'
import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { manualPage } from './manual-page.ts'
import { bashScript, zshScript } from './scripts.ts'
import { programWords } from './words.ts'

type Generate = (program: BatonCommand) => Promise<string>

const KINDS: ReadonlyMap<string, Generate> = new Map<string, Generate>([
  ['bash', async program => bashScript(await programWords(program))],
  ['zsh', async program => zshScript(await programWords(program))],
  ['man', async program => manualPage(program)],
])

/** `loadProgram` returns the declaration of `baton` with all its commands. */
export function completionCommand(loadProgram: () => Promise<BatonCommand>): BatonCommand {
  return new BatonCommand('completion')
    .description('print the completion script for a shell, or the manual page')
    .addArgument(new Argument('[kind]').choices([...KINDS.keys()]).argParser(findGenerator))
    .allowExcessArguments()
    .examples(
      ['baton completion bash > /etc/bash_completion.d/baton'],
      ['baton completion zsh > /usr/local/share/zsh/site-functions/_baton'],
      ['source <(baton completion bash)', 'only for this shell'],
      ['baton completion man | man -l -', markQuoted('the page that `man baton` shows')],
    )
    .exitCodes('0; 1 for wrong arguments.')
    .usageExitCode(1)
    .printsData()
    .runs(async ({ io, args: [kind] }) => {
      io.stdout(await findGenerator(kind)(await loadProgram()))
      return 0
    })
}

function findGenerator(kind = ''): Generate {
  const generate = KINDS.get(kind)
  if (generate === undefined) throw new InputError('expected bash, zsh or man')
  return generate
}
