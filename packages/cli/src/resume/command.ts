import { batonCmd, batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { jsonOption, nameserviceOption } from '../shared/command-line/common-options.ts'

export function resumeCommand(): BatonCommand {
  return new BatonCommand('resume')
    .description('end a pause')
    .argument('[namenode]', 'end only the pause of this NameNode')
    .option(
      '--force',
      'also end a pause for safe mode, and give up missing edits. Both can delete blocks',
    )
    .addOption(nameserviceOption())
    .addOption(jsonOption('print the answer of each controller as JSON'))
    .examples(['baton resume', 'ends every pause of the nameservice'], ['baton resume nn2'])
    .notes(`
The active NameNode stays active. If there is none, one becomes active some seconds later.

While safe mode protects blocks, the controllers may pause failovers by themselves. ${batonCmd('status')} says
when that pause ends. ${batonCmdOnOne('resume')} ends it only with --force.`)
    .exitCodes(
      '0; 1 if a controller could not be reached, the pause protects safe mode, or edits are missing; 2 for wrong arguments.',
    )
    .runsLazily(async () => (await import('../pause/pause.ts')).runResume)
}
