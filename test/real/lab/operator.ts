/* The commands of an operator. Their output goes to `operator.log`. */
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Ended } from '../../support/child.ts'
import { NAMESERVICE } from '../../support/site.ts'
import type { Cluster } from './cluster.ts'

/** Runs a command of Baton, or Hadoop's `haadmin`, for the nameservice that the schedules strike. */
export async function operate(cluster: Cluster, host: number, line: string): Promise<Ended> {
  const [command, ...args] = line.split(' ')
  const ns = ['-ns', NAMESERVICE]
  const commands = {
    zkcli: () => cluster.zkcli(host, args),
    'hdfs-haadmin': () => cluster.hadoop(host, 'haadmin', [...ns, ...args]),
  }
  const ended = await (commands[command]?.() ?? cluster.baton(host, [command, ...ns, ...args]))
  const head = `${new Date().toISOString()} "${line}" ended with ${ended.exitCode}`
  appendFileSync(join(cluster.logs, 'operator.log'), `${head}\n${ended.text}\n`)
  return ended
}

/** Makes the NameNodes leave safe mode. Returns the name and the reason of each one that has left it. */
export async function leaveSafeMode(cluster: Cluster): Promise<string[]> {
  const attempts = cluster.partsOf('nn').map(async ({ name, host }) => {
    const { Safemode: reason } = await cluster.bean(host, 'NameNodeInfo')
    if (!reason) return []
    await cluster.probe.setSafeMode(name, 'leave')
    return [`${name} (${reason})`]
  })
  // A NameNode that is still starting does not answer. `Cluster.problem` reports that NameNode.
  const results = await Promise.allSettled(attempts)
  return results.flatMap(result => (result.status === 'fulfilled' ? result.value : []))
}
