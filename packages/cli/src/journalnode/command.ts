import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { withLogLevelKey } from '../shared/command-line/generic-options.ts'

export function journalnodeCommand(): BatonCommand {
  return new BatonCommand('journalnode')
    .description(
      'run a JournalNode, which stores the edit log of the NameNodes, like `hdfs journalnode`',
    )

    .examples(
      ['baton --conf /etc/hadoop/conf journalnode'],
      [
        'baton journalnode -D dfs.journalnode.edits.dir=/srv/jn -D dfs.journalnode.rpc-address=0.0.0.0:8485',
      ],
    )
    .notes(`
It reads dfs.journalnode.{edits.dir,rpc-address,rpc-bind-host,http-address,http-bind-host}.
Web port: /getJournal for NameNodes, /jmx and /prom for dashboards, / for people.
SIGTERM and SIGINT stop it. Restart only one JournalNode at a time, or the active NameNode exits: see
"Rolling restart" in deploy/maintenance.md.

/health/ready opens only journals that the configuration or a caller has named, so never a copy. It
notices a missed edit only at the next one. If it cannot ask the NameNodes, it waits four minutes for
a writer.

/jmx lacks Hadoop's RpcDetailedActivityForPort<port>, UgiMetrics, MetricsSystem, HttpServer2-<port>
and Java's own beans. It adds DiskFull, DiskHung, TicketsOverdue, WebUnprotected, Blank and
Restoration-<journal>.

The web port keeps at most 200 connections. After requests for 100 unformatted journals, further
unknown ids are refused until a restart.

If several nameservices have their own directories and dfs.namenode.shared.edits.dir has no suffix, a
journal is synchronized only after its NameNode's first request.`)
    .exitCodes('0 after a stop; 1 if it could not start, or for wrong arguments.')
    .runsWithJavaSyntax(async () => {
      const { runJournalNode } = await import('./journalnode.ts')
      return (io, generic) => runJournalNode(io, withLogLevelKey(generic))
    })
}
