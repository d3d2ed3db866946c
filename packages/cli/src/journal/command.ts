import { InvalidArgumentError } from 'commander'
import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { jsonOption, nameserviceOption } from '../shared/command-line/common-options.ts'
import type { SubcommandName } from './journal.ts'
import { EXIT } from '../shared/command-line/exit-codes.ts'

export function journalCommand(): BatonCommand {
  return (
    new BatonCommand('journal')
      .description('inspect the edit log on the JournalNodes, without changing it')
      // The subcommands share these options and this help.
      .enablePositionalOptions(false)
      .addOption(nameserviceOption())
      .option('--journal <id>', 'the journal, if the configuration names several')
      .option(
        '--dir <directory>',
        'verify: the directory to read (default: dfs.journalnode.edits.dir)',
      )
      .option('--from <txid>', 'tail: begin with this txid', parseTxid)
      .option('-f, --follow', 'tail: keep printing new operations')
      .option('--segments', 'ls: also show which JournalNode has which segment')
      .option('--verbose', 'compare: in a terminal, also list each equal segment')
      .option('--dry-run', 'recover: required, because the command changes nothing')
      .addOption(jsonOption())
      .addCommand(subcommand('ls', 'show the epochs and txids of each JournalNode'))
      .addCommand(subcommand('verify', 'check the files of a JournalNode on this machine'))
      .addCommand(subcommand('compare', 'check that all JournalNodes have the same edits'))
      .addCommand(subcommand('tail', 'print the newest operations').endsPromptlyWith(EXIT.ok))
      .addCommand(
        subcommand('recover', 'show what the next NameNode would do with the last segment'),
      )
      .examples(
        ['baton journal ls', 'the epochs and txids of each JournalNode'],
        ['baton journal ls --segments', 'also which JournalNode has which segment'],
        ['baton journal compare', 'do all have the same edits? Reads every segment'],
        ['baton journal tail -f', 'new operations as they arrive; --from <txid> begins earlier'],
        [
          'baton journal recover --dry-run',
          'what the next NameNode would do with the last segment',
        ],
        [
          'baton journal verify --dir /srv/jn',
          'checksums, gaps and epochs of the files on this machine',
        ],
      ).exitCodes(`
0; 1 if a problem was found, or if too few JournalNodes answer (for ls and compare: if one does
not answer, or is empty; for ls also if one would refuse edits or a new writer); 2 for wrong
arguments.`)
  )
}

function subcommand(name: SubcommandName, description: string): BatonCommand {
  return new BatonCommand(name)
    .description(description)
    .runsLazily(async () => (await import('./journal.ts')).journalHandler(name))
}

function parseTxid(text: string): number {
  const value = Number(text)
  if (Number.isSafeInteger(value) && value > 0) return value
  throw new InvalidArgumentError('Expected a txid, which is a positive whole number.')
}
