import { Argument } from 'commander'
import { cmd } from '@baton/runtime'
import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { jsonOption } from '../shared/command-line/common-options.ts'
import { parseZxid, pathOption } from '../shared/stored-state/options.ts'

export function txnlogCommand(): BatonCommand {
  return new BatonCommand('txnlog')
    .description('inspect the txn logs of a coordination server')
    .addCommand(showCommand())
    .addCommand(compareCommand())
    .addCommand(cutCommand())
    .examples(
      [
        'baton txnlog show /etc/zookeeper/zoo.cfg --path /kafka/controller',
        'who changed it, and when',
      ],
      [
        'baton txnlog compare /var/lib/zookeeper /tmp/zk2/zookeeper',
        'do the logs of two servers agree?',
      ],
      [
        'baton txnlog cut log.500000001 0x500000123 /tmp/log.500000001',
        'a copy of the log that ends with that txn',
      ],
      ['baton txnlog show --help', 'options and more examples'],
    )
    .notes(`
The server may be running, and it may be ZooKeeper's own. Its files are not changed. --json works with
every command.`)
    .exitCodes('0; 1 if files are damaged or differ; 2 for wrong arguments.')
}

function showCommand(): BatonCommand {
  return new BatonCommand('show')
    .summary('print the txns')
    .description(`Prints one line per txn, with its time, zxid, session and operation. Damaged parts are reported and
skipped. Logs outside --from and --to are not read. The server may be running.`)
    .argument('<log, data directory or zoo.cfg>')
    .option('--from <zxid>', 'begin with this txn', parseZxid)
    .option('--to <zxid>', 'end with this txn', parseZxid)
    .addOption(pathOption('only the txns that change this znode or its descendants'))
    .option('--data', 'also print the data of the znodes')
    .addOption(jsonOption('print one JSON object per line'))
    .examples(
      ['baton txnlog show /var/lib/zookeeper/version-2/log.500000001'],
      [
        'baton txnlog show /etc/zookeeper/zoo.cfg --path /kafka/controller',
        'who changed this znode or its descendants, and when',
      ],
      ['baton txnlog show zoo.cfg --from 0x500000100 --to 0x500000123 --data'],
      [
        'baton txnlog show /var/lib/zookeeper/dropped.1',
        "the txns that a leader's history has replaced",
      ],
      ['baton txnlog show --json zoo.cfg | jq \'select(.type == "delete")\''],
    )
    .exitCodes('0; 1 if a file is damaged or cannot be read; 2 for wrong arguments.')
    .printsData()
    .runsLazily(async () => (await import('./txnlog.ts')).runShow)
}

function compareCommand(): BatonCommand {
  return new BatonCommand('compare')
    .summary('check whether two servers logged the same txns')
    .description(
      `Checks whether two servers of an ensemble logged the same txns, in the range that both logs cover.`,
    )
    .argument('<log, data directory or zoo.cfg>')
    .argument('<another one>')
    .addOption(jsonOption())
    .examples(['baton txnlog compare /var/lib/zookeeper /tmp/zk2/zookeeper'])
    .exitCodes(`
0 the logs agree; 1 they differ, have no txn in common, or a file is damaged; 2 for wrong
arguments.`)
    .runsLazily(async () => (await import('./txnlog.ts')).runCompare)
}

function cutCommand(): BatonCommand {
  return new BatonCommand('cut')
    .summary('copy a log up to a txn')
    .description(
      `Copies a log into a new file, up to and including the given txn. The log itself is not changed.`,
    )
    .argument('<log>')
    .addArgument(new Argument('<zxid>').argParser(parseZxid))
    .argument('<new file>')
    .addOption(jsonOption())
    .examples(['baton txnlog cut log.500000001 0x500000123 /tmp/log.500000001'])
    .notes(`
To roll a whole server back to a txn: ${cmd`baton server restore zoo.cfg zoo.cfg --replace --at <zxid>`}`)
    .exitCodes(`
0; 1 if the log lacks that txn or is damaged before it, or if the new file already
exists; 2 for wrong arguments.`)
    .runsLazily(async () => (await import('./txnlog.ts')).runCut)
}
