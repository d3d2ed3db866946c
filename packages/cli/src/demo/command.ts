import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { jsonOption } from '../shared/command-line/common-options.ts'

export function demoCommand(): BatonCommand {
  return new BatonCommand('demo')
    .description('start a test cluster on this machine, cause failures, and show the failovers')
    .option('--keep', 'keep the cluster running afterwards, until Ctrl-C')
    .addOption(jsonOption())
    .examples(
      ['baton demo', 'in a temporary directory, on loopback'],
      ['baton demo --keep', 'keeps the cluster running, and prints commands to try'],
      ['baton demo --json > result.json', 'the result as JSON; the steps on standard error'],
    )
    .notes(`
The NameNodes are stand-ins that write a real edit log, but store no blocks. With --keep, baton status
and the other commands find this cluster, unless the machine has the configuration of another one. Its
timeouts are short, so baton check warns about them, and advice with systemctl does not apply to it.`)
    .exitCodes('0 all guarantees held; 1 one was violated; 130 interrupted, also with --keep.')
    .usageExitCode(1)
    .runsLazily(async () => (await import('./demo.ts')).runDemoCommand)
}
