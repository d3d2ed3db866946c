import { join } from 'node:path'
import { until } from './child.ts'
import type { Child, Teardown } from './child.ts'
import { BATON } from './paths.ts'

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
  const agent = teardown.start({
    name: 'client-agent',
    command: onHost([...limited, ...BATON, '--conf', configuration, 'client-agent']),
    logFile: join(logs, 'client-agent.log'),
  })
  await until('the agent runs', () => agent.log.includes('watching the'), { watch: [agent] })
  return agent
}
