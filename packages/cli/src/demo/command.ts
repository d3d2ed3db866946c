import { batonCmd } from '@baton/hadoop/cluster-commands'
import { Option } from 'commander'
import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { jsonOption } from '../shared/command-line/common-options.ts'

export function demoCommand(): BatonCommand {
  return new BatonCommand('demo')
    .description('start a test cluster on this machine, cause failures, and show the failovers')
    .option('--keep', 'keep the cluster running afterwards, until Ctrl-C')
    .addOption(
      new Option('--playground', 'only start the cluster, and keep it running').conflicts('json'),
    )
    .option('--verbose', "also show the controllers' events, and the phases of each failover")
    .addOption(jsonOption())
    .examples(
      ['baton demo', 'in a temporary directory, on loopback, without root'],
      ['baton demo --playground', 'skips the failures, and prints commands to try'],
      ['baton demo --json > result.json', 'the result as JSON; the steps on standard error'],
    )
    .notes(`
The NameNodes are stand-ins that write a real edit log, but store no blocks. The controllers have their
default timeouts, except that they kill a suspended NameNode sooner.

With --playground or --keep, ${batonCmd('status')} and the other commands find this cluster, unless the machine has
the configuration of another one. Advice with systemctl does not apply to it.`)
    .exitCodes(
      '0 all guarantees held; 1 one was violated; 130 interrupted, also in the playground.',
    )
    .usageExitCode(1)
    .runsLazily(async () => (await import('./demo.ts')).runDemoCommand)
}
