/** Finds out whether this host runs a NameNode. */
import { listNameNodeHosts, nameNodesOf } from '@baton/diagnosis/check'
import { hasLocalAddress, type Configuration } from '@baton/hadoop'
import { findAddresses } from '@baton/runtime'
import type { HostIo } from '../access/host-io.ts'

/** Returns false only if the address of every NameNode is known to belong to another host. */
export async function mayRunNameNode(io: HostIo, conf: Configuration): Promise<boolean> {
  const own = io.localAddresses()
  if (own.length === 0 || conf.getTrimmed('dfs.ha.namenode.id')) return true
  const hosts = listNameNodeHosts(conf)
  // Other rules report an address that is missing, is invalid or does not resolve.
  if (hosts.length < nameNodesOf(conf).length) return true
  const runtime = await io.runtime()
  const found = await Promise.all(hosts.map(host => findAddresses(runtime, host)))
  return found.some(ips => ips.length === 0 || hasLocalAddress(ips, own))
}
