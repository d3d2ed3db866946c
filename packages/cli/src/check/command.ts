import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { jsonOption, nameserviceOption } from '../shared/command-line/common-options.ts'

export function checkCommand(): BatonCommand {
  return new BatonCommand('check')
    .description('check the configuration of all hosts, and compare it with the running daemons')
    .argument(
      '[file or directory...]',
      'the files of other hosts, each optionally as <name>=<path>',
    )
    .option(
      '--conf <[name=]dir>',
      'the files of a host; may be repeated. The first without a name is this host',
      append,
    )
    .addOption(nameserviceOption('only this nameservice'))
    .option('--offline', 'check only the files, without asking the daemons')
    .option('--client', "the files are an application's: check only the settings of clients")
    .addOption(jsonOption())
    .examples(
      ['baton check', 'the files of this host, and the running daemons'],
      ['baton check --conf nn2=/tmp/nn2/conf', 'also the files of nn2, copied to this host'],
      [
        'baton check conf/*',
        'one directory per host, with its core-site.xml,\nhdfs-site.xml, zoo.cfg and myid',
      ],
      ['baton check --client --conf /etc/hadoop/conf', 'on the host of an application'],
      ['baton check zk1=/tmp/zk1.cfg zk2=/tmp/zk2.cfg'],
      ["baton check --offline --json conf/* | jq '.findings[]'"],
    )
    .notes(`
To copy them here: mkdir conf; for h in nn1 nn2 jn1; do rsync -r $h:/etc/hadoop/conf/ conf/$h/; done
Beside such copies, this host's files count only from --conf DIR, HADOOP_CONF_DIR or /etc/hadoop/conf.

Each finding says how serious it is, which key and files it is about, why, and what to do. The
command changes nothing. Run it as the controllers' user (sudo -u hdfs baton check) to check also who
may read their keys.

It compares addresses, lists of JournalNodes and coordination servers, myid, fencing, timeouts and ports.
On this host it checks whether systemd restarts the NameNode. Without --offline it also compares the
clocks. Its advice on how long clients would wait is not a finding, and does not change the exit code.

The comparison of the running NameNodes covers their keys, heap, audit logger, and the live DataNodes
with their admin states and racks. It skips a host's own addresses, directories and logins, and prints
no values of keys. It cannot see secrets that Hadoop hides, keys that dfsadmin -refresh… has read again,
or the contents of other files: hadoop-policy.xml, log4j.properties, host lists and topology scripts.

The command does not test whether a port is free, or whether the stored data is intact.`)
    .exitCodes(`
0 no problem, or only notices; 1 warnings; 2 errors; 3 wrong arguments, or nothing to
check.`)
    .usageExitCode(3)
    .runsLazily(async () => (await import('./check.ts')).runCheck)
}

function append(value: string, earlier: readonly string[] = []): readonly string[] {
  return [...earlier, value]
}
