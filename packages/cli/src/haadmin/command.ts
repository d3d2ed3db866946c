import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { COMMANDS } from './haadmin-usage.ts'

export function haadminCommand(): BatonCommand {
  return new BatonCommand('haadmin')
    .description('show and change the state of NameNodes, like `hdfs haadmin`')
    .usage('[-ns <nameserviceId>] <-command> [arguments...]')
    .examples(
      ['baton haadmin -getAllServiceState'],
      ['baton haadmin -getServiceState nn1 --json'],
      ['baton --conf /etc/hadoop/conf haadmin -checkHealth nn1'],
      ['baton haadmin -help', 'all commands; -help <command> for one of them'],
    )
    .notes(`
For a manual failover, use baton switchover, which first checks that it can work.

--json works with every command that prints a state.

Without automatic failover, Ctrl-C ends haadmin -failover, kills the running fencing method, and
prints the NameNodes' states. If the new NameNode does not become active, it is fenced before the old
one becomes active again.

Without automatic failover, -failover fences the old NameNode if that does not step down. A method with
one command then runs for both NameNodes. So give a method that cuts the power two commands, as in
shell(/bin/true, /etc/baton/fencing/ipmi-power-off.sh). The first runs for the new NameNode. The second
fences the old one, which it finds in variables such as source_host. A controller runs only the second
command. Quote any other comma, or put a backslash before it.`)
    .exitCodes(`
0, or 255 for every failure (like hdfs haadmin); 130 if a -failover without controllers was
interrupted.`)
    .runsWithJavaSyntax(
      async () => (await import('./haadmin.ts')).runHaAdmin,
      async () => completionWords(),
    )
}

function completionWords(): readonly string[] {
  const options = Object.values(COMMANDS).flatMap(command => command.options)
  return ['-ns', ...Object.keys(COMMANDS), ...options.map(name => `--${name}`)]
}
