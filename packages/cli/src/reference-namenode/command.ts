import { Option } from 'commander'
import { UsageError } from '@baton/runtime/command-errors'
import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { nameserviceOption } from '../shared/command-line/common-options.ts'

interface Options {
  readonly conf?: string
  readonly id: string
  readonly ns?: string
  readonly safemode?: true
  readonly format?: true
  readonly force?: true
}

export function referenceNamenodeCommand(): BatonCommand {
  return new BatonCommand('reference-namenode')
    .description('run a small stand-in for a NameNode, for tests without Hadoop')
    .option('--conf <directory>', 'the directory with the site files (default: HADOOP_CONF_DIR)')
    .requiredOption('--id <namenode>', 'the id of this NameNode')
    .addOption(nameserviceOption())
    .addOption(new Option('--safemode', 'start in safe mode').conflicts('format'))
    .option('--format', 'create the journal, and exit')
    .option('--force', 'with --format: first delete all edits')
    .examples(
      ['baton reference-namenode --conf ./conf --id nn1 --format', 'once for the nameservice'],
      ['baton reference-namenode --conf ./conf --id nn1'],
    )
    .notes(`
The stand-in writes its edits to the JournalNodes in dfs.namenode.shared.edits.dir. Without --force,
--format refuses if a JournalNode has data.`)
    .exitCodes(`
0 after SIGTERM, SIGINT or a format; 1 if it failed, could not start or refused to format;
2 for wrong arguments.`)
    .runs<Options>(async ({ io, options, ...generic }) => {
      const conf = options.conf ?? generic.conf ?? io.env['HADOOP_CONF_DIR'] ?? ''
      if (conf === '') throw new UsageError("required option '--conf <directory>' not specified")
      if (options.force && !options.format)
        throw new UsageError('--force can be used only with --format')
      const { runReferenceNameNode } = await import('@baton/reference-namenode/node')
      return runReferenceNameNode({ ...options, conf })
    })
}
