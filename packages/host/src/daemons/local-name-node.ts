/** Finds out whether this host runs a NameNode. */
import {
  ConfigurationError,
  hasLocalAddress,
  nameNodeIdentity,
  type Configuration,
} from '@baton/hadoop'
import { NetworkError } from '@baton/runtime'
import { nameNodesOf } from '@baton/diagnosis/check'
import type { HostIo } from '../access/host-io.ts'

/** Returns false only if the address of every NameNode is known to belong to another host. */
export async function mayRunNameNode(io: HostIo, conf: Configuration): Promise<boolean> {
  const own = io.localAddresses()
  if (own.length === 0 || conf.getTrimmed('dfs.ha.namenode.id')) return true
  const { network } = await io.runtime()
  const answers = nameNodesOf(conf).map(async node => {
    if (!node.conf.has('dfs.namenode.rpc-address')) return true
    try {
      const ips = await network.resolve(nameNodeIdentity(node.conf).host)
      return hasLocalAddress(ips, own)
    } catch (error) {
      // Other rules report an address that is invalid or does not resolve.
      if (error instanceof NetworkError || error instanceof ConfigurationError) return true
      throw error
    }
  })
  return (await Promise.all(answers)).includes(true)
}
