/**
 * The entry point of `baton`. The command line has global options, a command name, and the
 * command's arguments. Each command is loaded on demand, so that short commands such as haadmin
 * start quickly.
 */
import { BUILD, nearest } from '@baton/runtime'
import { Command, CommanderError } from 'commander'
import type { CliIo } from './shared/io/cli-io.ts'
import {
  parseGenericOptions,
  refuseScriptOption,
  UsageError,
} from './shared/command-line/generic-options.ts'
import type { GenericOptions } from './shared/command-line/generic-options.ts'
import type { Run } from './shared/command-line/own-command.ts'
import { DEPLOY_DIRECTORY, versionText } from './shared/about.ts'

const EXIT_USAGE = 1

/** An entry in the table of commands. Each command parses its own arguments. */
interface CommandRow {
  readonly name: string
  readonly usage: string
  readonly description: string
  readonly help: string
  readonly run: Run
}

const COMMANDS: readonly CommandRow[] = [
  {
    name: 'status',
    usage: '[-ns <nameserviceId>] [--watch] [--json]',
    description:
      'show whether HDFS is available and would survive the next failure, and what to do',
    help: `
Examples:
  baton status                             all nameservices of the configuration
  baton status -ns mycluster
  baton status --watch                     repeats this until Ctrl-C
  baton status --json | jq '.nameservices[].verdict'

The command changes nothing, and takes some seconds at most. Run it on the host of a NameNode as the
NameNode's user (sudo -u hdfs baton status). It can then also test whether fencing would work.

--watch --json prints one line each time. Colours are used only on a terminal, and not with NO_COLOR.
Exit code: 0 a failover would work; 1 a NameNode is active, but there is a problem; 2 no NameNode is
active, or two are; 3 wrong arguments or configuration, or too few parts answered. With several
nameservices, the worst one counts (in the order 2, 3, 1, 0).`,
    run: async (...given) => (await import('./status/status.ts')).runStatus(...given),
  },
  {
    name: 'check',
    usage:
      '[--conf [<name>=]<dir>]... [-ns <nameserviceId>] [--offline] [--json] [<file or directory>...]',
    description: 'check the configuration of all hosts, and compare it with the running daemons',
    help: `
Examples:
  baton check                              the files of this host, and the running daemons
  baton check --conf nn2=/tmp/nn2/conf     also the files of nn2, copied to this host
  baton check conf/*                       one directory per host, with its core-site.xml,
                                           hdfs-site.xml, zoo.cfg and myid
  baton check zk1=/tmp/zk1.cfg zk2=/tmp/zk2.cfg
  baton check --offline --json conf/* | jq '.findings[]'

To copy them here: mkdir conf; for h in nn1 nn2 jn1; do rsync -r $h:/etc/hadoop/conf/ conf/$h/; done

Each finding says how serious it is, which key and files it is about, why, and what to do. The
command changes nothing. Run it as the controllers' user (sudo -u hdfs baton check) to check also who
may read their keys. --offline: check only the files, without asking the daemons.
Exit code: 0 no problem, or only notices; 1 warnings; 2 errors; 3 wrong arguments, or nothing to
check.`,
    run: async (...given) => (await import('./check/check.ts')).runCheck(...given),
  },
  {
    name: 'client-config',
    usage: '[-ns <nameserviceId>] [--json]',
    description: 'print the settings with which HDFS clients follow a failover quickly',
    help: `
Examples:
  baton client-config                      as Hadoop XML, with a reason for each setting
  baton client-config -ns mycluster --json one object of keys and values

The command changes no file. Copy the settings to the hosts of your applications. The short timeouts
are not for daemons or for long administrative calls; deploy/clients.md explains why.
Exit code: 0; 2 for wrong arguments or configuration.`,
    run: async (...given) =>
      (await import('./client-config/client-config.ts')).runClientConfig(...given),
  },
  {
    name: 'console',
    usage:
      '[--http <host:port>] [--https <host:port>] [--cert <file>] [--key <file>]' +
      ' [--password-file <file>] [--without-login] [-ns <nameserviceId>]',
    description: 'show status and history on a live web page',
    help: `
Examples:
  baton console                            http://127.0.0.1:8490/, only for this host
  ssh -L 8490:127.0.0.1:8490 nn1           then open the same address on your own machine
  baton console --https 10.0.0.5:8490 --password-file /etc/baton/console-users
                                           for the users in that file, one name:password per line
  curl -s http://127.0.0.1:8490/status.json | jq '.nameservices[].verdict'

The certificate comes from ssl-server.xml, or from the PEM files in --cert and --key. In a cluster with
Kerberos, everybody who has a ticket may log in if there is no password file. On an address that other
hosts reach, the console starts only with one of the two, or with --without-login.

The console changes nothing. It asks the cluster once a second while somebody watches. Run it on the host
of a NameNode as the NameNode's user (sudo -u hdfs baton console). /health/live is for monitors.
Exit code: 0 after SIGTERM or SIGINT; 1 if it could not listen; 2 for wrong arguments or configuration.`,
    run: async (...given) => (await import('./console/console.ts')).runConsole(...given),
  },
  {
    name: 'haadmin',
    usage: '[-ns <nameserviceId>] <-command> [arguments...]',
    description: 'show and change the state of NameNodes, like `hdfs haadmin`',
    help: `
Examples:
  baton haadmin -getAllServiceState
  baton haadmin -getServiceState nn1 --json
  baton haadmin -ns mycluster -failover nn1 nn2
  baton --conf /etc/hadoop/conf haadmin -checkHealth nn1
  baton haadmin -help                      all commands; -help <command> for one of them

--json works with every command that prints a state.
Exit code: 0, or 255 for every failure (like hdfs haadmin); 130 if a -failover without controllers was
interrupted.`,
    run: async (io, generic) => (await import('./haadmin/haadmin.ts')).runHaAdmin(io, generic),
  },
  {
    name: 'switchover',
    usage:
      '[-ns <nameserviceId>] [--to <namenode>] [--reason <text>] [--at <time>] [--dry-run] [--json]',
    description: 'make another NameNode active, after checking that this can work',
    help: `
Examples:
  baton switchover --dry-run               would it work, and how long would writes wait?
  baton switchover                         to the standby that is most up to date
  baton switchover --to nn2 --reason "new disks in nn1"
                                           baton history shows the reason
  baton switchover --at 03:00              waits until that time (or "2026-12-21 03:00", in UTC)

It checks the target, the controllers, the fencing, the JournalNodes and the coordination servers, and
estimates the outage. If it finds a problem, it changes nothing and says what to do. Run it as the
NameNodes' user on the host of one of them: sudo -u hdfs baton switchover
Exit code: 0 the other NameNode is active (with --dry-run: it could become active); 1 it is not; 2 for
wrong arguments or configuration; 130 interrupted; the controllers may continue.`,
    run: async (...given) => (await import('./switchover/switchover.ts')).runSwitchover(...given),
  },
  {
    name: 'drill',
    usage: 'kill | hang | isolate | power-off | switchover [-ns <nameserviceId>] [--json]',
    description: 'cause a failure on purpose, and measure what clients notice',
    help: `
Examples:
  baton drill kill                         the active NameNode is killed (kill -9)
  baton drill hang                         it hangs: its sockets stay open, but it does not answer
  baton drill isolate                      its host is cut off from the others
  baton drill power-off                    its host loses its power, and no fencing method reaches it
  baton drill switchover                   another NameNode is made active in an orderly way
  baton drill kill --json                  the result as JSON; the steps on standard error
  sudo -u hdfs baton drill hang -ns mycluster
                                           on your own cluster, after you have confirmed it

The drill uses the cluster that baton demo --keep has left running on this machine, or starts one and
removes it afterwards. It causes the failure while a client writes. Then it reports how long no write was
possible and why, unnecessary failovers, and acknowledged writes that were lost.

-ns: run it on the host of the active NameNode, as the NameNode's user. It begins only if a failover
would work, and only one drill can run at a time. It writes with WebHDFS below /tmp. Processes that it
freezes are always resumed.
Exit code: 0 all guarantees held; 1 one was violated; 2 for wrong arguments; 130 interrupted.`,
    run: async (...given) => (await import('./drill/drill.ts')).runDrill(...given),
  },
  {
    name: 'history',
    usage: '[-ns <nameserviceId>] [--since <time>] [--limit <count>] [--json]',
    description: 'list which NameNode became active when, and why',
    help: `
Examples:
  baton history                            the last 20 changes, the newest first
  baton history --since 2d --limit 100     the changes of the last two days (m, h, d)
  baton history --since "2026-12-21 03:00" since that time, in UTC like all times here
  baton history --json                     as JSON

It reads the events that the controller of this host has stored, and asks the other controllers for
theirs. With baton.events.redis.url it also has the events of controllers that are down.
Exit code: 0; 1 if no events can be read; 2 for wrong arguments or configuration.`,
    run: async (...given) => (await import('./history/history.ts')).runHistory(...given),
  },
  {
    name: 'explain',
    usage: '[<number>] [-ns <nameserviceId>] [--why-not] [--json]',
    description: 'describe a failover step by step, or why there is none now',
    help: `
Examples:
  baton explain                            the last change of the active NameNode
  baton explain 3                          the change that baton history lists as number 3
  baton explain --why-not                  why there is no failover now, and what to do

It reads the same events as baton history. Exit code: 0; 1 if no events can be read, or if there is no
such change; 2 for wrong arguments or configuration.`,
    run: async (...given) => (await import('./history/history.ts')).runExplain(...given),
  },
  {
    name: 'pause',
    usage:
      '[<namenode>] --reason <text> [--for <time> | --until <time>] [-ns <nameserviceId>] [--json]',
    description: 'prevent failovers while you work on the cluster',
    help: `
Examples:
  baton pause --reason "new disks"         the whole nameservice, for an hour
  baton pause --reason "kernel" --for 3h   m, h or d, up to 7d
  baton pause --reason "kernel" --until 14:30
                                           or "2026-12-21 14:30", in UTC
  baton pause nn2 --reason "new disks"     only nn2: it stays active or standby as it is
  baton resume                             ends the pause early

During a pause, the controllers never change which NameNode is active. If the active one dies, no
NameNode is active until you run baton resume. Requests for a failover are refused. You may restart the
controllers and the coordination service. --json: the answer of each controller.
Exit code: 0; 1 if a controller could not be reached; 2 for wrong arguments.`,
    run: (...given) => runControllerCommand('pause', ...given),
  },
  {
    name: 'resume',
    usage: '[<namenode>] [-ns <nameserviceId>] [--json]',
    description: 'end a pause',
    help: `
Examples:
  baton resume                             ends every pause of the nameservice
  baton resume nn2                         ends only the pause of nn2

The active NameNode stays active. If there is none, one becomes active some seconds later.
Exit code: 0; 1 if a controller could not be reached; 2 for wrong arguments.`,
    run: (...given) => runControllerCommand('resume', ...given),
  },
  {
    name: 'retry',
    usage: '[<namenode>] [-ns <nameserviceId>] [--json]',
    description: 'repeat a failed failover at once',
    help: `
Examples:
  baton retry                              after you have corrected the cause
  baton retry nn2                          only the controller of nn2

A controller that could not fence the old NameNode, or could not make its own one active, waits longer
after each failure. This command ends the wait, and reports the result.
Exit code: 0 a NameNode is active, or nothing had failed; 1 none is; 2 for wrong arguments.`,
    run: (...given) => runControllerCommand('retry', ...given),
  },
  {
    name: 'zkcli',
    usage: '[-server <host:port,...>[/chroot]] [-timeout <ms>] [command] [arguments...]',
    description: 'read and change znodes, like zkCli.sh; starts a shell if you give no command',
    help: `
Examples:
  baton zkcli -server 127.0.0.1:2181 ls /hadoop-ha
  baton zkcli -server 127.0.0.1:2181 get -d /hadoop-ha/mycluster/ActiveBreadCrumb
  baton zkcli -server z1:2181,z2:2181/chroot create -s /queue/item data
  baton zkcli -server z1:2181 ls --json /  the answer as JSON
  baton zkcli -server z1:2181              a shell with completion, history and watches
  baton zkcli -server z1:2181 < commands   one command per line
  baton zkcli help                         all commands; help <command> shows the options

The default server is 127.0.0.1:2181. If no server grants a session within 10 s (or within -timeout <ms>,
if that is less), the command says what is wrong with each of them. With -r, it also accepts a server that
is read-only because it has no quorum. -waitforconnection and -client-configuration <file> work as in
zkCli.sh.
Exit code: 0; 1 if the command failed; 2 for wrong arguments; 3 if no server granted a session. A shell
ends with the exit code of the last command that failed.`,
    run: async (io, generic) => (await import('./zkcli/zkcli.ts')).runZkCli(io, generic),
  },
  {
    name: 'zkfc',
    usage: '[-formatZK [-force] [-nonInteractive]]',
    description: 'run the failover controller for the NameNode on this host, like `hdfs zkfc`',
    help: `
Examples:
  baton zkfc -formatZK -nonInteractive     once, before the first controller starts
  baton --conf /etc/hadoop/conf zkfc
  baton zkfc -D dfs.ha.namenode.id=nn1     if several NameNodes run on one machine
  baton zkfc -help                         the usage that hdfs zkfc prints

Signals: after SIGTERM, SIGINT and SIGHUP, the active NameNode stays active for a restart, or another one
takes over, as baton.zkfc.on-stop says. After SIGUSR2, a ready standby takes over. Without a terminal
(nohup), SIGHUP has no effect.
Exit code: 0; 1 for an error; 2 format denied; 3 no parent znode; 4 fencing missing or wrong;
5 automatic failover not enabled; 6 ZooKeeper unreachable.`,
    run: async (io, generic) => (await import('./zkfc/zkfc.ts')).runZkfcCommand(io, generic),
  },
  {
    name: 'journalnode',
    usage: '',
    description:
      'run a JournalNode, which stores the edit log of the NameNodes, like `hdfs journalnode`',
    help: `
Examples:
  baton --conf /etc/hadoop/conf journalnode
  baton journalnode -D dfs.journalnode.edits.dir=/srv/jn -D dfs.journalnode.rpc-address=0.0.0.0:8485

It reads dfs.journalnode.{edits.dir,rpc-address,rpc-bind-host,http-address,http-bind-host}.
Web port: /getJournal for NameNodes, /jmx and /prom for dashboards, / for people.
SIGTERM and SIGINT stop it. Exit code: 0 after a stop; 1 if it could not start.`,
    run: async (io, generic) =>
      (await import('./journalnode/journalnode.ts')).runJournalNode(io, generic),
  },
  {
    name: 'journal',
    usage: 'ls | verify | compare | tail | recover --dry-run [-ns <nameserviceId>] [options]',
    description: 'inspect the edit log on the JournalNodes, without changing it',
    help: `
Examples:
  baton journal ls                         the epochs and txids of each JournalNode
  baton journal ls --segments              also which JournalNode has which segment
  baton journal compare                    do all have the same edits? Reads every segment
  baton journal tail -f                    new operations as they arrive; --from <txid> begins earlier
  baton journal recover --dry-run          what the next NameNode would do with the last segment
  baton journal verify --dir /srv/jn       checksums, gaps and epochs of the files on this machine

Use -ns <nameserviceId> or --journal <id> if the configuration names several. --json works with every
command. Write --conf <dir> and -D <key=value> before the command: baton journal --conf ./conf ls
Exit code: 0; 1 if a problem was found, or if too few JournalNodes answer (for ls and compare: if one does
not answer, or is empty); 2 for wrong arguments.`,
    run: async (...given) => (await import('./journal/journal.ts')).runJournal(...given),
  },
  {
    name: 'server',
    usage:
      '[--log-level <level>] <zoo.cfg> | --ensemble <count> --dir <dir> [options] |' +
      ' backup | restore | check',
    description: 'run a coordination server in the foreground, like zkServer.sh start-foreground',
    help: `
Examples:
  baton server /etc/zookeeper/zoo.cfg      a single server, or a member of the ensemble in
                                           zoo.cfg, as the file myid in dataDir says
  baton server --log-level debug ./zoo.cfg
  baton -D snapCount=10000 server ./zoo.cfg
                                           with a key that takes precedence over the file
  baton server --ensemble 3 --dir ./trial  three servers for tests on this machine, with the
                                           ports 2181 to 2183 for clients
  baton server backup --help               writes the data of a server into a file; there are also
                                           restore and check

--log-level: debug, info (default), warn, error or silent. --until-stdin-ends: also stop when standard
input ends, for example because the program that started the server was killed.
With --ensemble: --client-port of the first server (2181), --observers to add (0), --json for events on
standard output. A server that ends is not started again. The next start uses the data in --dir.

Like zkServer.sh, it reads -Dzookeeper.* and -Djute.* in SERVER_JVMFLAGS and JVMFLAGS, from the
environment and from java.env beside zoo.cfg. Keys in zoo.cfg take precedence.

SIGTERM and SIGINT stop it. Exit code: 0 after a stop; 1 if it could not start or continue (with
--ensemble: if a server could not start, or all have ended); 2 for a wrong zoo.cfg, myid or --dir, or
wrong arguments.`,
    run: async (io, generic, showHelp) => {
      const [word] = generic.rest
      if (word !== 'backup' && word !== 'restore' && word !== 'check') {
        return (await import('./server/server.ts')).runServer(io, generic)
      }
      return (await import('./server/data/server-data.ts')).runServerData(io, generic, showHelp)
    },
  },
  {
    name: 'ensemble',
    usage: '[show | add <server line> | remove <id> | replace <id> <server line>] [options]',
    description: 'show the servers of a coordination service, and change them without downtime',
    help: `
Examples:
  baton ensemble                           the members, their votes, and how far each is behind
  baton ensemble add 'server.4=zk4:2888:3888;2181'
  baton ensemble remove 3
  baton ensemble replace 1 'server.4=zk4:2888:3888;2181'
  baton ensemble add --help                options and more examples

Before a change, the command checks that the new server has all data and that a majority is left. The
servers may also be ZooKeeper's own.
Exit code: 0; 1 if a change was not made, or one more failure would stop the service; 2 for wrong arguments.`,
    run: async (...given) => (await import('./ensemble/ensemble.ts')).runEnsembleCommand(...given),
  },
  {
    name: 'txnlog',
    usage: 'show | compare | cut <log, data directory or zoo.cfg> [options]',
    description: 'inspect the txn logs of a coordination server',
    help: `
Examples:
  baton txnlog show /etc/zookeeper/zoo.cfg --path /kafka/controller
                                           who changed it, and when
  baton txnlog compare /var/lib/zookeeper /tmp/zk2/zookeeper
                                           do the logs of two servers agree?
  baton txnlog cut log.500000001 0x500000123 /tmp/log.500000001
                                           a copy of the log that ends with that txn
  baton txnlog show --help                 options and more examples

The server may be running, and it may be ZooKeeper's own. Its files are not changed. --json works with
every command. Exit code: 0; 1 if files are damaged or differ; 2 for wrong arguments.`,
    run: async (...given) => (await import('./txnlog/txnlog.ts')).runTxnLog(...given),
  },
  {
    name: 'snapshot',
    usage: 'show | summary | compare <snapshot, data directory or zoo.cfg> [options]',
    description: 'inspect the znodes that a coordination server has on disk',
    help: `
Examples:
  baton snapshot show /backup/zk/snapshot.500000123.gz --path /kafka
  baton snapshot summary /etc/zookeeper/zoo.cfg --depth 2
                                           how many znodes and bytes are where
  baton snapshot compare /var/lib/zookeeper /tmp/zk2/zookeeper
                                           which znodes differ between two servers?
  baton snapshot show --help               options and more examples

For a data directory, the txn logs are read too. The server may be running, and it may be ZooKeeper's own.
Its files are not changed. --json works with every command.
Exit code: 0; 1 if files are damaged or differ; 2 for wrong arguments.`,
    run: async (...given) => (await import('./snapshot/snapshot.ts')).runSnapshot(...given),
  },
  {
    name: 'reference-namenode',
    usage: '--conf <dir> --id <namenode> [-ns <nameserviceId>] [--safemode | --format [--force]]',
    description: 'run a small stand-in for a NameNode, for tests without Hadoop',
    help: `
Example:
  baton reference-namenode --conf ./conf --id nn1 --format   once for the nameservice
  baton reference-namenode --conf ./conf --id nn1

It writes its edits to the JournalNodes in dfs.namenode.shared.edits.dir
(qjournal://host:port;host:port;host:port/journal). --format creates the journal there, and refuses if a
JournalNode has data. With --force, it first deletes all edits.

Exit code: 0 after SIGTERM, SIGINT or a format; 1 if it failed, could not start or refused to format;
2 for wrong arguments.`,
    run: async (io, generic) => {
      const { runReferenceNameNode } = await import('@baton/reference-namenode/node')
      const directory = generic.conf ?? io.env['HADOOP_CONF_DIR'] ?? ''
      const conf = directory === '' ? [] : ['--conf', directory]
      const own = generic.rest.map(arg => (arg === '-ns' ? '--ns' : arg))
      return runReferenceNameNode([...conf, ...own])
    },
  },
  {
    name: 'demo',
    usage: '[--keep] [--json]',
    description: 'start a test cluster on this machine, cause failures, and show the failovers',
    help: `
Examples:
  baton demo                               in a temporary directory, on loopback
  baton demo --keep                        keeps the cluster running, and prints commands to try
  baton demo --json > result.json          the result as JSON; the steps on standard error

Exit code: 0 all guarantees held; 1 one was violated; 130 interrupted, also with --keep.`,
    run: async (...given) => (await import('./demo/demo.ts')).runDemoCommand(...given),
  },
  {
    name: 'completion',
    usage: 'bash | zsh | man',
    description: 'print the completion script for a shell, or the manual page',
    help: `
Examples:
  baton completion bash > /etc/bash_completion.d/baton
  baton completion zsh > /usr/local/share/zsh/site-functions/_baton
  source <(baton completion bash)          only for this shell
  baton completion man | man -l -          the page that \`man baton\` shows`,
    run: async (io, { rest: [kind] }) => {
      const { completion } = await import('./completion/completion.ts')
      const found = await completion(kind, async argv => {
        let text = ''
        const write = (more: string): void => void (text += more)
        await main(argv, { ...io, stdout: write, stderr: write })
        return text
      })
      if (found === undefined) io.stderr('baton completion: expected bash, zsh or man\n')
      else io.stdout(found)
      return found === undefined ? EXIT_USAGE : 0
    },
  },
]

async function runControllerCommand(
  name: 'pause' | 'resume' | 'retry',
  ...given: Parameters<Run>
): Promise<number> {
  return (await import('./pause/pause.ts')).runAct(name, ...given)
}

/** Runs one command and resolves with the exit code of the process. Never rejects. */
export async function main(argv: readonly string[], io: CliIo): Promise<number> {
  try {
    const { rest } = parseGenericOptions(argv)
    refuseScriptOption(rest[0])
    const row = COMMANDS.find(({ name }) => name === rest[0])
    if (row === undefined || rest[1] === '--help') return await help(rest, io)
    // Global options may come before or directly after the command name, so parse the arguments
    // again without that name. If an option is repeated, its last value wins.
    const generic = parseGenericOptions(argv.toSpliced(argv.length - rest.length, 1))
    const showHelp = (): Promise<number> => main([row.name, '--help'], io)
    return await row.run(io, applyLogLevel(row.name, generic), showHelp)
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode
    const isUsage = error instanceof UsageError
    const text = error instanceof Error ? error.stack : String(error)
    io.stderr(isUsage ? `error: ${error.message}\n` : `baton: ${text}\n`)
    return EXIT_USAGE
  }
}

/** Handles `--help`, `help`, `--version` and unknown commands. Rejects with `CommanderError`. */
async function help(argv: readonly string[], io: CliIo): Promise<number> {
  // Reject an unknown command name first. Otherwise `baton nope --help` would print the general
  // help and exit with 0.
  const unknown = argv.find(arg => !arg.startsWith('-') && arg !== 'help') ?? 'help'
  const names = [...COMMANDS.map(({ name }) => name), 'help']
  if (!names.includes(unknown)) {
    const near = nearest(unknown, names)
    const question = near === undefined ? '' : ` (did you mean ${near}?)`
    throw new UsageError(`unknown command '${unknown}'${question}`)
  }
  await createProgram(io).parseAsync(argv, { from: 'user' })
  return 0
}

const HELP = `
Example:
  baton --conf /etc/hadoop/conf haadmin -getAllServiceState

Start scripts for hdfs keep working: --config <dir> means --conf <dir>, and --loglevel <level> is accepted.

The manual, systemd units, sample configuration and fencing scripts:
  ${DEPLOY_DIRECTORY}`

/** Builds the `commander` library's parser, which is used only to print help and the version. */
function createProgram(io: CliIo): Command {
  const program = new Command('baton')
    .description('Keeps HDFS available when a NameNode fails.')
    .version(versionText(BUILD), '--version', 'version, commit and date of this program')
    .option(
      '--conf <dir>',
      'directory with core-site.xml and hdfs-site.xml (default: HADOOP_CONF_DIR or /etc/hadoop/conf)',
    )
    .option('-D <key=value>', 'set a configuration key; takes precedence over the files')
    .exitOverride()
    .configureOutput({ writeOut: io.stdout, writeErr: io.stderr })
    .addHelpText('after', HELP)
  for (const { name, description, usage, help } of COMMANDS) {
    program
      .command(name)
      .description(description)
      .usage(usage)
      .helpOption('--help', 'this text')
      .argument('[arguments...]')
      .addHelpText('after', help)
  }
  return program
}

/**
 * Passes the global option `--loglevel` on to a command that starts a daemon. If the command line
 * also sets the log level with the daemon's own option or with -D, that setting takes precedence.
 */
function applyLogLevel(name: string, generic: GenericOptions): GenericOptions {
  const { rest, overrides, logLevel: level } = generic
  const isHelp = rest.length === 1 && /^--?h(elp)?$/.test(rest[0] ?? '')
  if (level === undefined || isHelp) return generic
  if (name === 'server') return { ...generic, rest: ['--log-level', level, ...rest] }
  if (name !== 'zkfc' && name !== 'journalnode') return generic
  return { ...generic, overrides: [['baton.log.level', level], ...overrides] }
}
