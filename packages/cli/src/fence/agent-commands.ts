import { cmd, markQuoted } from '@baton/runtime'
import { BatonCommand } from '../shared/command-line/baton-command.ts'
import { secondsParser } from '../shared/command-line/common-options.ts'

function withAgentOptions(name: string): BatonCommand {
  return new BatonCommand(name)
    .option('--file <path>', 'the agent of each host', '/etc/baton/fencing/agents.conf')
    .option(
      '--timeout <duration>',
      'give up after this time: 90s, 5m, or seconds',
      secondsParser('--timeout'),
      25,
    )
}

export function agentCommand(): BatonCommand {
  return withAgentOptions('agent')
    .summary('the fencing method that switches a host off with a ClusterLabs fence agent')
    .description(`Switches the host of the old active NameNode OFF with a ClusterLabs fence agent, and confirms that it
is off. Write it as shell(${cmd`baton fence agent`}) in dfs.ha.fencing.methods.`)
    .examples(['baton fence agent --timeout 90', 'inside shell(...), for a slow cloud'])
    .notes(`
The file has a section for each NameNode, named by its host or IP address, with :PORT if two share it.
"agent" names the program. All other lines go to its standard input: see STDIN PARAMETERS in its man
page. Lines before the first section apply to all hosts. A comment needs a line of its own.

  agent = fence_redfish
  username = fencer
  password = secret

  [nn1.example.com]
  ip = bmc1.example.com

The agent gets the time limit as power_timeout. fence_aws before 4.17 always waits for an orderly
shutdown, so it is especially likely to need --timeout 90. When you add an option to the method, add it
to both sides of the method's line in baton.fencing.shell.checks too.`)
    .exitCodes('0 the power is off; 1 it may be on; 2 for wrong arguments or configuration.')
    .runsLazily(async () => (await import('./agent.ts')).switchOff)
}

/** This is no flag of `agent`, because a command that loses a flag must not begin to fence. */
export function agentStatusCommand(): BatonCommand {
  return withAgentOptions('agent-status')
    .summary('ask the fence agent of a host for its power, and change nothing')
    .description(`Runs only the status action of a host's fence agent. As a line of baton.fencing.shell.checks, write
${markQuoted('`shell(baton fence agent) => baton fence agent-status`')}, with the same options on both sides.`)
    .argument('[host]', 'a section of the file (default: the target of the rehearsal)')
    .examples(['baton fence agent-status nn2.example.com', "as the controllers' account"])
    .exitCodes('0 the agent works; 1 it does not; 2 for wrong arguments or configuration.')
    .runsLazily(async () => (await import('./agent.ts')).showStatus)
}
