/** Tells the coordination server of HDFS from a ZooKeeper that another application runs on this host. */
import type { CoordinationServerFacts, Observation } from '@baton/diagnosis/spare'
import type { Daemon } from '@baton/host/daemons/daemons'
import type { Host } from '../operations/host.ts'
import { listServers, type Cluster, type Failed } from './cluster.ts'
import { identityOf } from './identity.ts'

/** Returns undefined if one of the two views names no servers. */
function namesServer(
  hdfs: Observation | Failed | undefined,
  ensemble: Observation | Failed | undefined,
): boolean | undefined {
  const [named, members] = [listServers(hdfs), listServers(ensemble)]
  if (named.length === 0 || members.length === 0) return undefined
  return localPorts(named).some(port => localPorts(members).includes(port))
}

/** Says why `server` may belong to another application, or returns undefined. */
export async function whyForeign(
  { host, cluster }: { readonly host: Host; readonly cluster: Cluster },
  server: Daemon,
  all: readonly Daemon[],
): Promise<string | undefined> {
  const [asked] = (['namenode', 'zkfc', 'journalnode'] as const).flatMap(part =>
    all.filter(({ kind, conf }) => kind === part && conf !== '').map(daemon => ({ part, daemon })),
  )
  const [hdfs, ensemble] = await Promise.all([
    asked && identityOf(host, asked.part, asked.daemon).then(one => cluster.view(one)),
    identityOf(host, 'server', server).then(one => cluster.view(one)),
  ])
  const isNamed = namesServer(hdfs, ensemble)
  if (isNamed !== undefined) return isNamed ? undefined : 'ha.zookeeper.quorum does not name it'
  // The plan refuses a server whose files cannot be read.
  if ('failure' in ensemble) return undefined
  // A host with only ZooKeeper has no site files, but the controllers leave a znode.
  const addresses = listServers(ensemble).map(({ address }) => address)
  const root = await cluster.lock(addresses, 'read')
  if ('failure' in root) return `its znodes cannot be read (${root.failure})`
  return root.znodes.includes('hadoop-ha') ? undefined : 'it has no znode /hadoop-ha'
}

function localPorts(members: readonly CoordinationServerFacts[]): readonly string[] {
  return members.filter(({ isHere }) => isHere).map(({ address }) => address.replace(/^.*:/, ''))
}
