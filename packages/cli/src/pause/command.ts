import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { jsonOption, nameserviceOption } from '../shared/command-line/common-options.ts'

export function pauseCommand(): BatonCommand {
  return new BatonCommand('pause')
    .description('prevent failovers while you work on the cluster')
    .argument('[namenode]', 'pause only this NameNode')
    .addOption(nameserviceOption())
    .option('--reason <text>', 'why you pause, for the other operators (required)')
    .option('--for <time>', 'the length of the pause (default: 1h)')
    .option('--until <time>', 'the end of the pause, in UTC')
    .addOption(jsonOption('print the answer of each controller as JSON'))
    .examples(
      ['baton pause --reason "new disks"', 'the whole nameservice, for an hour'],
      ['baton pause --reason "kernel" --for 3h', 'm, h or d, up to 7d'],
      ['baton pause --reason "kernel" --until 14:30', 'or "2026-12-21 14:30", in UTC'],
      ['baton pause nn2 --reason "new disks"', 'only nn2: it stays active or standby as it is'],
      ['baton resume', 'ends the pause early'],
    )
    .notes(`
During a pause, the controllers begin no failover, and refuse requests for one. If the active NameNode
dies, none is active until the pause ends. You may restart the controllers and the coordination service.
A pause does not stop the lease: an active NameNode that is cut off is still frozen, and may be killed.

You can pause and resume while the coordination service is down. A controller that is down learns of the
pause from that service. Everybody who may request a failover may also pause.

When the pause ends, the active NameNode stays active if its controller runs. If you have changed roles
by hand, an old active NameNode that has not answered since is fenced.`)
    .exitCodes('0; 1 if a controller could not be reached; 2 for wrong arguments.')
    .runsLazily(async () => (await import('./pause.ts')).runPause)
}
