import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { jsonOption, nameserviceOption } from '../shared/command-line/common-options.ts'

export function statusCommand(): BatonCommand {
  return new BatonCommand('status')
    .description(
      'show whether HDFS is available and would survive the next failure, and what to do',
    )
    .addOption(nameserviceOption('only this nameservice'))
    .option('--watch', 'repeat until Ctrl-C')
    .option('--thread-dump', 'explain a stall by one thread dump, if no controller of Baton does')
    .addOption(jsonOption('print JSON; with --watch, one line each time'))
    .examples(
      ['baton status', 'all nameservices of the configuration'],
      ['baton status -ns mycluster'],
      ['baton status --watch', 'repeats this until Ctrl-C'],
      ["baton status --json | jq '.nameservices[].verdict'"],
    )
    .notes(`
The command changes nothing, and usually takes seconds. Run it on the host of a NameNode as the
NameNode's user (sudo -u hdfs baton status). It can then also test whether fencing would work.

A NameNode whose clients have waited for 10 s cannot serve. Baton's controller reports that at once.
Without one, the command itself watches waiting calls, which takes 10 to 30 s.

One line estimates how long a failover would take if the active NameNode's host were lost. It counts
the session timeout, the lease, an election if that host leads the ensemble (10 s for ZooKeeper's), the
time limits of fencing scripts, the last activation, and the standby's missing edits, at 20,000 a second.

A JournalNode counts only if it would accept the next edit and a new writer, and a coordination server
only if its disk has room. The advice names the systemd units of this host, and assumes that the other
hosts have the same. Members of the group systemd-journal also see why a unit keeps restarting.

Hadoop's controller logs a harmless stack trace about ControlProtocol whenever this command or
baton check asks it.

Colours are used only on a terminal, and not with NO_COLOR.`)
    .exitCodes(`
0 a failover would work, even if there are warnings; 1 a NameNode is active, but it cannot serve or a
failover would not work; 2 no NameNode is active, or two are, or the whole cluster is down; 3 wrong
arguments or configuration, or too few parts answered. With several nameservices, the worst one counts
(in the order 2, 3, 1, 0).`)
    .usageExitCode(3)
    .runsLazily(async () => (await import('./status.ts')).runStatus)
}
