import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { jsonOption, nameserviceOption } from '../shared/command-line/common-options.ts'

export function clientConfigCommand(): BatonCommand {
  return new BatonCommand('client-config')
    .description('print the settings with which HDFS clients follow a failover')
    .addOption(nameserviceOption())
    .option(
      '--fast',
      'let clients leave a dead host without baton client-agent; prints the steps and the risks',
    )
    .addOption(jsonOption())
    .examples(
      ['baton client-config', 'as Hadoop XML, with a reason for each setting'],
      ['baton client-config --fast', 'the variant that needs a sysctl and has risks'],
      ['baton client-config -ns mycluster --json', 'one object of keys and values'],
    )
    .notes(`
The command changes no file. Copy the settings to the hosts of your applications. Without --fast, they
shorten no timeout of a call, and a connected client waits 2 minutes for a dead host (16 before
Hadoop 3.4). baton client-agent ends that wait safely. Where the kernel is too old for it, --fast
shortens the wait to about 14 s, with a sysctl and a key on the NameNodes. Ordinary Kubernetes pods can
neither set nor inherit this sysctl. See deploy/clients.md.

A JVM keeps the connect timeout of its first configuration. If you pass the settings later, as in a
session of a shared service, leave out ipc.client.connect.max.retries.on.timeouts, or a dead DataNode
can hold a call for five hours.

Since Hadoop 3.4, a client repeats a call that takes over two minutes: 8 times with the defaults, and 50
times with these settings. Each repetition occupies a handler of the NameNode. So run a huge -count or
-du with -D ipc.client.rpc-timeout.ms=0.

Neither these settings nor the agent shorten the wait for a DataNode (dfs.client.socket-timeout), or the
wait of WebHDFS clients, which have their own keys.

A NameNode can confirm a repeated call before the JournalNodes have the change. By default it exits
after 20 s without them (dfs.qjournal.write-txns.timeout.ms), before any client repeats a call. If
Baton's controller has frozen the NameNode, the controller enforces this limit. A change can still be
confirmed too early if the NameNode's local disk is stuck, or if a second client's mkdirs finds the same
directory in memory. With a short RPC timeout, dfs.namenode.edits.asynclogging=false protects rename,
delete and create, but not mkdirs.`)
    .exitCodes('0; 2 for wrong arguments or configuration.')
    .runsLazily(async () => (await import('./client-config.ts')).runClientConfig)
}
