import { BUILD } from '@baton/runtime'
import { versionText } from '../shared/about.ts'
import { BatonCommand } from '../shared/command-line/baton-command.ts'

export function versionCommand(): BatonCommand {
  return new BatonCommand('version')
    .description('print the version, commit and date of this program, like baton --version')
    .examples(['baton version'])
    .exitCodes('0; 2 for wrong arguments.')
    .runs(async ({ io }) => {
      io.stdout(`${versionText(BUILD)}\n`)
      return 0
    })
}
