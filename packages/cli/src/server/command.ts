import { resolve } from 'node:path'
import type { LogLevel } from '@baton/runtime/node'
import { InvalidArgumentError, Option } from 'commander'
import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { jsonOption } from '../shared/command-line/common-options.ts'
import { backupCommand, checkCommand, restoreCommand } from './data/commands.ts'
import { OBSERVERS_MAX, VOTERS_MAX } from './server-arguments.ts'

const LEVELS: readonly LogLevel[] = ['debug', 'info', 'warn', 'error', 'silent']
const PORT_MAX = 65_535

const USAGE = `[--log-level <level>] [--until-stdin-ends] <zoo.cfg>
       baton server --ensemble <count> --dir <dir> [options]
       baton server backup | restore | check`

export function serverCommand(): BatonCommand {
  return new BatonCommand('server')
    .description('run a coordination server in the foreground, like zkServer.sh start-foreground')
    .usage(USAGE)
    .argument('[zoo.cfg...]')
    .addOption(
      new Option('--log-level <level>', 'how much to log; the default is info').choices(LEVELS),
    )
    .option(
      '--until-stdin-ends',
      'also stop when standard input ends, for example because the parent process was killed',
    )
    .option(
      '--ensemble <count>',
      'start this many servers on this machine, for tests',
      wholeNumber(1, VOTERS_MAX),
    )
    .option('--dir <dir>', 'with --ensemble: the directory for the data', parseDirectory)
    .option(
      '--client-port <port>',
      'with --ensemble: the port of the first server (default: 2181)',
      wholeNumber(1, PORT_MAX),
    )
    .option(
      '--observers <count>',
      'with --ensemble: how many observers to add (default: 0)',
      wholeNumber(0, OBSERVERS_MAX),
    )
    .addOption(jsonOption('with --ensemble: print events as JSON on standard output'))
    .addCommand(backupCommand())
    .addCommand(restoreCommand())
    .addCommand(checkCommand())
    .examples(
      [
        'baton server /etc/zookeeper/zoo.cfg',
        'a single server, or a member of the ensemble in\nzoo.cfg, as the file myid in dataDir says',
      ],
      ['baton server --log-level debug ./zoo.cfg'],
      [
        'baton -D snapCount=10000 server ./zoo.cfg',
        'with a key that takes precedence over the file',
      ],
      [
        'baton server --ensemble 3 --dir ./trial',
        'three servers for tests on this machine, with the\nports 2181 to 2183 for clients',
      ],
      [
        'baton server backup --help',
        'writes the data of a server into a file; there are also\nrestore and check',
      ],
    )
    .notes(`
With --ensemble, a server that ends is not started again; baton server <dir>/server1/zoo.cfg starts the
first one. The next start uses the data in --dir. --json prints one object per line. Its event is serving
(with connectString and servers), ended (with id, exitCode and signal) or stopped.

Like zkServer.sh, it reads -Dzookeeper.* and -Djute.* in SERVER_JVMFLAGS and JVMFLAGS, from the
environment and from scripts beside zoo.cfg ($ZOOCFGDIR). Keys in zoo.cfg take precedence.

It reads three scripts, in this order: Debian's "environment" (where JAVA_OPTS counts too),
zookeeper-env.sh and java.env. /etc/default/zookeeper and @ files only cause a warning. If a script has
more than assignments, the server runs it with bash; other commands never do. The server does not start
if the script fails, takes over 20 s, or belongs to another user and lies in a shared directory.

An invalid value that ZooKeeper tolerates causes a warning: a switch then counts as false, and a number
as the default or the nearest valid one. But enforce.auth.enabled and sessionRequireClientSASLAuth must
be true or false, because a typing error would admit everybody.

SIGTERM and SIGINT stop it.

Under load, clients take turns, with these exceptions. A single txn is never interrupted, even if it
fires millions of watches. When a server joins or a role ends, all waiting commits are applied at
once. A multiRead fails if its reply exceeds both 64 MiB and jute.maxbuffer. If a client falls silent
with several waiting requests and its connection stays open, its session timeout begins when the last
of them gets in line. The server notices neither silence nor a disconnection behind more than 256 KiB
of further requests.

The AdminServer's command restore changes nothing if the upload is invalid, stalls for 30 s, or needs
more than a third of the free memory.`)
    .exitCodes(`
0 after a stop; 1 if it could not start or continue (with --ensemble: if a server could not
start, or all have ended); 2 for a wrong zoo.cfg, myid or --dir, or wrong arguments.`)
    .formatsUsageErrors(message => `${message}\nUsage: baton server ${USAGE}\n`)
    .runsLazily(async () => (await import('./server.ts')).runServer)
}

function wholeNumber(min: number, max: number): (text: string) => number {
  return text => {
    const value = Number(text)
    if (/^\d+$/.test(text) && value >= min && value <= max) return value
    throw new InvalidArgumentError(`Expected a whole number from ${min} to ${max}.`)
  }
}

function parseDirectory(text: string): string {
  if (text === '') throw new InvalidArgumentError('Name a directory.')
  return resolve(text)
}
