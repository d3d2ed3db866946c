import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { nameserviceOption } from '../shared/command-line/common-options.ts'

export function clientAgentCommand(): BatonCommand {
  return new BatonCommand('client-agent')
    .description('run on the host of applications, so that they leave a dead NameNode host at once')
    .addOption(nameserviceOption('only this nameservice'))
    .option('--dry-run', 'only log which connections would be reset')
    .examples(
      ['systemctl enable --now baton-client-agent', 'the usual way to run it'],
      ['baton --conf /etc/hadoop/conf client-agent --dry-run', 'needs no privileges'],
    )
    .notes(`
When the host of a NameNode is silent, and another NameNode says that it is active and not in safe
mode, the agent resets this host's connections to the silent NameNode. The clients then fail over as
after a crash of that process, instead of waiting for two minutes or more. The agent does the
same if the host answers, but it has seen the NameNode fall silent and lose the active role.

It needs the configuration of a client, CAP_NET_ADMIN, and a kernel with CONFIG_INET_DIAG_DESTROY,
which it tests at its start. The NameNodes need getHAServiceState in their client protocol. SIGTERM and
SIGINT stop the agent. See deploy/clients.md.

With Kerberos, each host needs libgssapi_krb5, and a keytab that the user baton can read. Set
baton.client-agent.keytab.file and baton.client-agent.kerberos.principal. On the NameNodes,
hadoop.security.auth_to_local must map that principal, and security.client.protocol.acl must admit it.

The agent resets a socket only if all of these conditions hold:
- Exactly one other NameNode has finished becoming active, and is not in safe mode.
- The socket's own NameNode does not answer, and the socket has received no data during this test.
- That NameNode's host neither accepts nor refuses a connection, or the agent has seen the NameNode
  fall silent while active, and the other take over. It sees that only while this host has
  connections. Otherwise a frozen NameNode looks like a busy standby, and its clients wait.
- The two have not been seen active side by side, as an unfenced NameNode or two Routers can be. If
  the old host answers, that must hold for the last five minutes. Attempts to connect to a silent host
  are exempt.
- The socket's user does not listen on the RPC port of a NameNode, controller or JournalNode on this
  host. This protects the connections of these daemons. If your JournalNodes do not use port 8485, set
  dfs.journalnode.rpc-address or dfs.namenode.shared.edits.dir in the agent's hdfs-site.xml.

The agent resets only connections to a NameNode's RPC port. It usually does so within 3 s of a failover.
If the new active NameNode answers slowly, this can take 80 s longer.

Hadoop 3.4 audits the agent's question about safe mode. A DataNode keeps connecting to a dead
NameNode, so its host's agent keeps asking, unless DataNodes use dfs.namenode.servicerpc-address. To
omit these lines, add safemode_get to dfs.namenode.audit.log.debug.cmdlist on the NameNodes.

Stop the agent before you try baton client-agent --dry-run, or each mistakes the other for a client.

The agent sees only its own network namespace. In Kubernetes, run it as a sidecar in the application's
pod, as root with only the capability NET_ADMIN. A DaemonSet covers only pods with hostNetwork.

A dead standby or Observer is treated like a dead active NameNode. So a command that addresses it
directly, such as hdfs dfsadmin -saveNamespace, can fail if that host is unreachable for a few
seconds.`)
    .exitCodes(`
0 after a stop; 1 if the kernel or the privileges do not allow resets; 2 for wrong arguments
or configuration.`)
    .runsLazily(async () => (await import('./run-client-agent.ts')).runClientAgent)
}
