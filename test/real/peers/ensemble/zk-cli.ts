import { join } from 'node:path'
import { run } from '../../../support/child.ts'
import type { Child, Ended, Teardown } from '../../../support/child.ts'
import type { EnsembleServer } from '../../../support/ensemble-server.ts'
import { javaCommand } from '../../../support/java.ts'

function zkCliCommand(connectString: string): readonly string[] {
  const main = 'org.apache.zookeeper.ZooKeeperMain'
  return [...javaCommand('zookeeper', main), '-server', connectString]
}

/** Runs one command of ZooKeeper's own shell against one server. */
export function zkCli(connectString: string, ...args: readonly string[]): Promise<Ended> {
  return run([...zkCliCommand(connectString), ...args])
}

/** Starts ZooKeeper's own shell, which then reads one command per line. */
export function openZkCli({ connectString, directory }: EnsembleServer, teardown: Teardown): Child {
  const logFile = join(directory, 'zkCli.log')
  const command = zkCliCommand(connectString)
  return teardown.start({ name: 'zkCli', command, logFile, stdin: 'pipe' })
}
