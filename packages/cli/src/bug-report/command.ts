import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { jsonOption } from '../shared/command-line/common-options.ts'

export function bugReportCommand(): BatonCommand {
  return new BatonCommand('bug-report')
    .description(
      "collect this host's state, configuration and logs into an archive, without secrets",
    )
    .option('--output <file>', 'the new archive (default: baton-report-HOST-TIME.tar.gz)')
    .option('--logs <directory...>', 'the directories with log files, instead of the usual ones')
    .option('--zoo-cfg <file>', "the server's file (default: in ZOOCFGDIR or /etc/baton)")
    .addOption(jsonOption())
    .examples(
      ['sudo HADOOP_USER_NAME=hdfs baton bug-report', 'root can read all logs'],
      ['baton bug-report --output /tmp/nn1.tar.gz --logs /opt/hadoop/logs'],
    )
    .notes(`
The archive has the versions, the output of status, check, history, explain and ensemble, the site files
with their includes, zoo.cfg, the JAAS and *-env.sh files beside them, and the state of the systemd units.
It has the last MiB of each daemon's journal, and of the 20 newest log files in HADOOP_LOG_DIR,
HADOOP_HOME/logs and /var/log/{baton,zookeeper,hadoop,hadoop-hdfs,hadoop/hdfs}, except audit logs.

The command works while the cluster is down or its configuration is broken. It waits at most 60 s, and
lists what it could not get. It sends the archive nowhere, and only you can read the file. If the
working directory is read-only, as in a pod, the archive goes to TMPDIR, /tmp or /dev/shm.

It collects no keytab, key store, password file or script. It removes comments, passwords, tokens, digests,
the private parts of URLs and the arguments of fencing commands, also where their values recur in logs.
It also removes the output of fencing methods, checks and notification commands. Names of hosts, users and
HDFS files stay, and so does a secret that Baton cannot recognize. Read the archive before you publish it.`)
    .exitCodes(`
0 the archive is written, even if parts are missing; 1 it cannot be written, or the file exists; 2 for wrong
arguments.`)
    .runsLazily(async () => (await import('./bug-report.ts')).runBugReport)
}
