import { readlinkSync } from 'node:fs'
import { join } from 'node:path'
import { until } from './child.ts'
import type { Child, Teardown } from './child.ts'
import { BATON } from './paths.ts'
import { unitEnvironment } from './systemd-unit.ts'

export interface ClientAgentOptions {
  /** Wraps a command so that it runs on the applications' host, which is a network namespace. */
  readonly onHost: (command: readonly string[]) => readonly string[]
  /** The folder with the site files. */
  readonly configuration: string
  readonly logs: string
}

/** Starts `baton client-agent` with only the capability that its unit grants, and waits until it runs. */
export async function startClientAgent(
  teardown: Teardown,
  { onHost, configuration, logs }: ClientAgentOptions,
): Promise<Child> {
  const limited = ['setpriv', '--bounding-set=-all,+net_admin', '--no-new-privs']
  const command = [...limited, ...BATON, '--conf', configuration, 'client-agent']
  // The agent must never see the sockets of the machine that runs the tests.
  const ownNetwork = readlinkSync('/proc/self/ns/net')
  const guard = ['sh', '-ec', '[ "$(readlink /proc/self/ns/net)" != "$0" ]; exec "$@"', ownNetwork]
  const agent = teardown.start({
    name: 'client-agent',
    command: onHost([...guard, ...command]),
    env: unitEnvironment('baton-client-agent.service'),
    logFile: join(logs, 'client-agent.log'),
  })
  await until('the agent runs', () => agent.log.includes('watching the'), { watch: [agent] })
  return agent
}
