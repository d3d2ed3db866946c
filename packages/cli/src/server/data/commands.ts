import { Option } from 'commander'
import { cmd } from '@baton/runtime'
import { BatonCommand } from '../../shared/command-line/baton-command.ts'
import { jsonOption } from '../../shared/command-line/common-options.ts'
import { atOption, pathOption } from '../../shared/stored-state/options.ts'

export function backupCommand(): BatonCommand {
  return new BatonCommand('backup')
    .summary('write the data of a server into a file')
    .description(`Writes all data of a coordination server into one file, snapshot.<zxid>.gz, and verifies that file. The
server may be running, and it may be ZooKeeper's own. Its files are only read.`)
    .argument('<zoo.cfg>')
    .argument('<directory>')
    .addOption(atOption())
    .addOption(
      new Option(
        '--compression <choice>',
        'the compression of the file; the default is gz',
      ).choices(['gz', 'snappy', 'none']),
    )
    .addOption(jsonOption())
    .examples(
      ['baton server backup /etc/zookeeper/zoo.cfg /backup/zk'],
      ['baton server backup zoo.cfg /backup/zk --at "2026-12-21 14:05"'],
      ['baton server backup zoo.cfg /backup/zk --at 0x500000123'],
      [
        'baton server backup /var/lib/zookeeper /backup/zk',
        'from a data directory, if zoo.cfg is lost',
      ],
    )
    .notes(`
Run it as the user of the server, on one server of the ensemble. Without --at, the command also checks
that a running server answers and is up to date. If not, the file is still written.
The file is a ZooKeeper snapshot, which ZooKeeper 3.6 and newer can load. It gets its final name only
when it is complete. Znodes may hold passwords, so protect the file like the data directory.`)
    .exitCodes(
      '0; 1 if no backup was made, or if it is known to be old; 2 for wrong arguments or a wrong zoo.cfg.',
    )
    .runsLazily(async () => (await import('./server-data.ts')).runBackup)
}

export function restoreCommand(): BatonCommand {
  return new BatonCommand('restore')
    .summary('restore a backup into a stopped server or a running service')
    .description(`Restores a backup into the data directory of a stopped server, or into a running service. The backup
may come from another ensemble. <backup> is a file made by ${cmd`baton server backup`}, a snapshot of
ZooKeeper, or the data directory or zoo.cfg of a server.`)
    .argument('<zoo.cfg or host:port>')
    .argument('<backup>')
    .addOption(atOption())
    .option('--replace', 'replace existing data')
    .addOption(pathOption('running service: restore only this znode and its descendants'))
    .option('--auth <file>', 'running service: a file with lines such as digest:user:password')
    .option('--client-configuration <file>', 'running service: the same file as for zkCli.sh')
    .addOption(
      new Option(
        '--counters <choice>',
        'running service: what to do with sequence counters',
      ).choices(['advance', 'skip']),
    )
    .addOption(jsonOption())
    .examples(
      ['baton server restore /etc/zookeeper/zoo.cfg /backup/zk/snapshot.500000123.gz'],
      ['baton server restore zoo.cfg /backup/zk', 'the newest backup in that directory'],
      [
        'baton server restore zoo.cfg zoo.cfg --replace --at "2026-12-21 14:05"',
        'roll this server back to that time (UTC)',
      ],
      [
        'baton server restore zk1:2181,zk2:2181 /backup/zk --path /kafka/config',
        'bring missing znodes back into a running service',
      ],
    )
    .notes(`
A stopped server: run the command as the user of the server. Existing data is replaced only with
--replace, and is kept in a directory kept.<zxid>. All sessions end, and their ephemeral znodes are gone.
For an ensemble, follow "Restore a backup" in deploy/manual/backup.md.

A running service: missing znodes are created, except for ephemeral ones, and nothing is deleted. With
--replace, existing znodes get the data of the backup, too. If the restore is interrupted, repeat it.

A parent of sequential znodes gets its sequence counter back, which takes two writes for every child
that it ever had. If that is far more work than the backup itself, the command asks first.
--counters advance does the work without asking. --counters skip restores only the znodes, so new
sequential znodes may sort before the restored ones, or collide with them.`)
    .exitCodes(
      '0; 1 if the restore is refused or incomplete; 2 for wrong arguments or a wrong zoo.cfg.',
    )
    .runsLazily(async () => (await import('./server-data.ts')).runRestore)
}

export function checkCommand(): BatonCommand {
  return new BatonCommand('check')
    .summary("check a backup or a server's data for damage")
    .description(`Reads a backup or a server's data completely, and checks the checksums, the continuity of the txn logs,
and the digest of the tree. A gap before the newest snapshot is only a warning, because it is normal after
a server has received a snapshot from its leader. The server may be running. Nothing is changed.`)
    .argument('<zoo.cfg, data directory or backup...>')
    .addOption(jsonOption())
    .examples(
      ['baton server check /backup/zk/snapshot.500000123.gz'],
      ['baton server check /etc/zookeeper/zoo.cfg'],
      [
        "baton server check --json /backup/zk | jq '.[].digest'",
        'the newest backup in that directory',
      ],
    )
    .notes(`
Sources with the same zxid must have the same digest. If not, ${cmd`baton snapshot compare`} shows the differences.`)
    .exitCodes(`
0 no problem was found; 1 there is a problem; 2 for wrong arguments or a wrong zoo.cfg.`)
    .runsLazily(async () => (await import('./server-data.ts')).runCheck)
}
