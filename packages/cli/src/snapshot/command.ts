import { InvalidArgumentError } from 'commander'
import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { jsonOption } from '../shared/command-line/common-options.ts'
import { atOption, pathOption } from '../shared/stored-state/options.ts'

export function snapshotCommand(): BatonCommand {
  return new BatonCommand('snapshot')
    .description('inspect the znodes that a coordination server has on disk')
    .addCommand(showCommand())
    .addCommand(summaryCommand())
    .addCommand(compareCommand())
    .examples(
      ['baton snapshot show /backup/zk/snapshot.500000123.gz --path /kafka'],
      [
        'baton snapshot summary /etc/zookeeper/zoo.cfg --depth 2',
        'how many znodes and bytes are where',
      ],
      [
        'baton snapshot compare /var/lib/zookeeper /tmp/zk2/zookeeper',
        'which znodes differ between two servers?',
      ],
      ['baton snapshot show --help', 'options and more examples'],
    )
    .notes(`
For a data directory, the txn logs are read too. The server may be running, and it may be ZooKeeper's own.
Its files are not changed. --json works with every command.`)
    .exitCodes('0; 1 if files are damaged or differ; 2 for wrong arguments.')
}

function showCommand(): BatonCommand {
  return new BatonCommand('show')
    .summary('print the znodes')
    .description(`Prints one line per znode, sorted by path.`)
    .argument('<snapshot, data directory or zoo.cfg>')
    .addOption(pathOption())
    .addOption(atOption())
    .option('--data', 'also print the data of the znodes')
    .addOption(jsonOption('print one JSON object per line'))
    .examples(
      ['baton snapshot show /backup/zk/snapshot.500000123.gz'],
      ['baton snapshot show /etc/zookeeper/zoo.cfg --path /kafka/controller --data'],
      ['baton snapshot show zoo.cfg --at "2026-12-21 14:05"'],
      ['baton snapshot show --json zoo.cfg | jq \'select(.kind == "ephemeral")\''],
    )
    .exitCodes(
      '0; 1 if the files cannot be read or the znode does not exist; 2 for wrong arguments.',
    )
    .printsData()
    .runsLazily(async () => (await import('./snapshot.ts')).runShow)
}

function summaryCommand(): BatonCommand {
  return new BatonCommand('summary')
    .summary('count the znodes and bytes of each subtree')
    .description(
      `Prints the number of znodes and the bytes of data in each subtree, largest first.`,
    )
    .argument('<snapshot, data directory or zoo.cfg>')
    .addOption(pathOption())
    .option('--depth <levels>', 'show this many levels (default: 1)', parseDepth)
    .addOption(atOption())
    .addOption(jsonOption())
    .examples(
      ['baton snapshot summary /etc/zookeeper/zoo.cfg'],
      ['baton snapshot summary zoo.cfg --path /kafka --depth 2'],
    )
    .exitCodes(
      '0; 1 if the files cannot be read or the znode does not exist; 2 for wrong arguments.',
    )
    .printsData()
    .runsLazily(async () => (await import('./snapshot.ts')).runSummary)
}

function compareCommand(): BatonCommand {
  return new BatonCommand('compare')
    .summary('list the znodes that differ between two sources')
    .description(`Lists the znodes that differ between two servers, or between a server and a backup. If one of them is
ahead, it is compared as of the other's last txn, provided that its files go back that far. /zookeeper is
ignored, because each server maintains its own copy.`)
    .argument('<snapshot, data directory or zoo.cfg>')
    .argument('<another one>')
    .addOption(pathOption())
    .addOption(atOption())
    .addOption(jsonOption())
    .examples(
      ['baton snapshot compare /var/lib/zookeeper /tmp/zk2/zookeeper'],
      ['baton snapshot compare zoo.cfg /backup/zk/snapshot.500000123.gz --path /kafka'],
    )
    .exitCodes(`
0 the znodes are the same; 1 they differ, or files cannot be read; 2 for wrong arguments.`)
    .printsData()
    .runsLazily(async () => (await import('./snapshot.ts')).runCompare)
}

function parseDepth(text: string): number {
  if (/^\d{1,3}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('Expected a whole number.')
}
