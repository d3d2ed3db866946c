import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { jsonOption, nameserviceOption } from '../shared/command-line/common-options.ts'

export function clientConfigCommand(): BatonCommand {
  return new BatonCommand('client-config')
    .description('print the settings with which HDFS clients follow a failover quickly')
    .addOption(nameserviceOption())
    .addOption(jsonOption())
    .examples(
      ['baton client-config', 'as Hadoop XML, with a reason for each setting'],
      ['baton client-config -ns mycluster --json', 'one object of keys and values'],
    )
    .notes(`
The command changes no file. Copy the settings to the hosts of your applications. The short timeouts
are not for daemons or for long administrative calls; deploy/clients.md explains why.`)
    .exitCodes('0; 2 for wrong arguments or configuration.')
    .runsLazily(async () => (await import('./client-config.ts')).runClientConfig)
}
