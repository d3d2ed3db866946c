import { BatonCommand } from '../shared/command-line/baton-command.ts'

export function zkcliCommand(): BatonCommand {
  return new BatonCommand('zkcli')
    .description('read and change znodes, like zkCli.sh; starts a shell if you give no command')
    .usage('[-server <host:port,...>[/chroot]] [-timeout <ms>] [command] [arguments...]')
    .examples(
      ['baton zkcli -server 127.0.0.1:2181 ls /hadoop-ha'],
      ['baton zkcli -server 127.0.0.1:2181 get -d /hadoop-ha/mycluster/ActiveBreadCrumb'],
      ['baton zkcli -server z1:2181,z2:2181/chroot create -s /queue/item data'],
      ['baton zkcli -server z1:2181 ls --json /', 'the answer as JSON'],
      ['baton zkcli -server z1:2181', 'a shell with completion, history and watches'],
      ['baton zkcli -server z1:2181 < commands', 'one command per line'],
      ['baton zkcli help', 'all commands; help <command> shows the options'],
    )
    .notes(`
The default server is 127.0.0.1:2181, except in the playground. If no server grants a session within 10 s (or within -timeout <ms>,
if that is less), the command says what is wrong with each of them. With -r, it also accepts a server that
is read-only because it has no quorum. -waitforconnection and -client-configuration <file> work as in
zkCli.sh.

The shell replaces an expired session, and keeps its history in ~/.baton_zkcli_history, without the
lines that contain addauth. Watch events and error messages are dropped, with a warning, once 4 MiB
are unread.`)
    .exitCodes(`
0; 1 if the command failed; 2 for wrong arguments; 3 if no server granted a session or
answered in time. A shell ends with the exit code of the last command that failed.`)
    .runsWithJavaSyntax(
      async () => (await import('./zkcli.ts')).runZkCli,
      async () => (await import('./zkcli.ts')).completionWords(),
    )
}
