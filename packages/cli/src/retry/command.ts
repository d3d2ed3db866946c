import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { jsonOption, nameserviceOption } from '../shared/command-line/common-options.ts'

export function retryCommand(): BatonCommand {
  return new BatonCommand('retry')
    .description('repeat a failed failover at once')
    .argument('[namenode]', 'ask only the controller of this NameNode')
    .addOption(nameserviceOption())
    .addOption(jsonOption('print the answer of each controller as JSON'))
    .examples(['baton retry', 'after you have corrected the cause'], ['baton retry nn2'])
    .notes(`
A controller that could not fence the old NameNode, or could not make its own one active, waits longer
after each failure. This command ends the wait, and reports the result.`)
    .exitCodes(`
0 a NameNode is active, or nothing had failed; 1 none is active, or a controller refused the
request; 2 for wrong arguments or configuration.`)
    .runsLazily(async () => (await import('../pause/pause.ts')).runRetry)
}
