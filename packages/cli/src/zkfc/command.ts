import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { withLogLevelKey } from '../shared/command-line/generic-options.ts'

export function zkfcCommand(): BatonCommand {
  return new BatonCommand('zkfc')
    .description('run the failover controller for the NameNode on this host, like `hdfs zkfc`')
    .usage('[-formatZK [-force] [-nonInteractive]]')
    .examples(
      ['baton zkfc -formatZK -nonInteractive', 'once, before the first controller starts'],
      ['baton --conf /etc/hadoop/conf zkfc'],
      ['baton zkfc -D dfs.ha.namenode.id=nn1', 'if several NameNodes run on one machine'],
      ['baton zkfc -help', 'the usage that hdfs zkfc prints'],
    )
    .notes(`
Signals: after SIGTERM, SIGINT and SIGHUP, the active NameNode stays active for a restart, or another one
takes over, as baton.zkfc.on-stop says. After SIGUSR2, a ready standby takes over. Without a terminal
(nohup), SIGHUP has no effect.

When you migrate from Java, replace these JVM flags:
- Instead of java.security.krb5.conf, give controllers and JournalNodes the variable KRB5_CONFIG.
- Instead of zookeeper.client.secure and zookeeper.ssl.*, give controllers the keys hadoop.zk.ssl.* in
  core-site.xml: see "TLS" in deploy/security.md.

For a trial, the scripts of Hadoop 3 can start Baton's controllers and JournalNodes: see
"With Hadoop's scripts" in deploy/migrate.md. Run this as Hadoop's user, on each host of a NameNode or a
JournalNode:

  mkdir ~/baton && tar -C ~/baton --strip-components=1 -xzf baton-ha-VERSION-linux-amd64.tar.gz
  export HADOOP_CONF_DIR=$HADOOP_HOME/etc/hadoop PATH=~/baton/bin:$PATH
  mkdir -p $HADOOP_CONF_DIR/shellprofile.d
  ln -s ~/baton/share/doc/baton-ha/manual/shellprofile.d/baton.sh $HADOOP_CONF_DIR/shellprofile.d/
  baton check --offline

The steps differ if you do not use the archive:
- With the .deb or .rpm, link /usr/share/doc/baton-ha/manual/shellprofile.d/baton.sh, and leave Baton's
  systemd units off.
- With npm, or if you copy baton.sh instead of linking it, set BATON_PROGRAM=/path/to/baton in
  hadoop-env.sh.

Then run stop-dfs.sh && start-dfs.sh. To keep HDFS running, follow "By hand" in deploy/migrate.md
instead: use hdfs --daemon stop zkfc && hdfs --daemon start zkfc, and the same for journalnode.

Under Hadoop's scripts, Baton uses only the JVM flags for logins, ACLs, the trust store and krb5.conf.
It writes JSON lines to the usual .log file, and ignores log4j.properties. Rotate that file with
logrotate's copytruncate.

If a monitor searches the list of processes for a Java class, put that name into an unused key in the
unit's ExecStart=, directly after "baton": -D monitored.as=DFSZKFailoverController. This works for all
of Baton's daemons.`)
    .exitCodes(`
0 after a stop or a format; 1 for a wrong configuration, a port in use, a second instance or
another error; 2 -formatZK was not confirmed; 3 -formatZK was never run; 4 fencing is missing or wrong
for its own NameNode; 5 automatic failover is not enabled; 6 ZooKeeper is unreachable. The systemd unit
restarts the controller, except after 3, 4 and 5, which need a correction. If every start ends at once
with 1, the unit gives up after some minutes.`)
    .runsWithJavaSyntax(
      async () => async (io, generic) => {
        await io.saveMemory()
        const { runZkfcCommand } = await import('./zkfc.ts')
        return runZkfcCommand(io, withLogLevelKey(generic))
      },
      async () => ['-formatZK', '-force', '-nonInteractive', '-help'],
    )
}
