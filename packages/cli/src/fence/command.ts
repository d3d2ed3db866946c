import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { agentCommand, agentStatusCommand } from './agent-commands.ts'
import { fenceTestCommand } from './test-command.ts'

export function fenceCommand(): BatonCommand {
  return new BatonCommand('fence')
    .description('tools for fencing')
    .addCommand(fenceTestCommand())
    .addCommand(agentCommand())
    .addCommand(agentStatusCommand())
    .examples(
      ['baton fence test', 'would fencing from this host work?'],
      ['baton fence agent-status nn2.example.com', 'can its fence agent read the power?'],
    )
    .notes(`
deploy/fencing.md explains how to set up fencing, and what the lease is. These are the rarer cases.

The controllers read dfs.ha.fencing.* and baton.fencing.* every 5 s and before each fence. If a file is
broken, they keep the previous settings.

For sshfence, Baton accepts every key that the system's ssh can read. Hadoop's controller needs an ECDSA
key in PEM format.

Use shell(ssh ...) instead of sshfence for a NameNode behind a forwarded port, for an account with a
forced command, or for two NameNodes with the same port number on one host.

When the controller waits, or cancels a method:
- If the old host is unreachable and the standby could not serve yet, the controller waits for up to
  40 s before it runs the methods.
- A script can report a false success. So the controller still waits for the lease to expire, by default
  for 5 s at most.
- When the lease has fenced the NameNode, the controller cancels sshfence. But if the old host answers
  and a script is the next method, sshfence continues, because its success spares the host that script.
- If the controller kills a script after the lease has fenced the NameNode, it runs the remaining
  methods only if the old host does not answer.

A script declares its time limit by containing or printing a line like BATON_FENCING_LIMIT_SECONDS=90.
The controller adds 5 s to that, and counts from the moment when the lease has fenced the NameNode. The
total limit of 300 s still applies. If you set baton.fencing.shell.timeout.ms, only that limit applies.
If the controller itself is killed, the script keeps running, unless systemd ends it.

A script's environment has every configuration key in two spellings, such as dfs_namenode_rpc_address
and dfs_namenode_rpc-address. Secrets are left out, unless baton.fencing.shell.pass-secrets is true.`)
    .exitCodes('0; 1 if fencing or its check has failed; 2 for wrong arguments or configuration.')
}
