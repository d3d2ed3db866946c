/** Finds out what already runs on the cluster's hosts. */
import { join } from 'node:path'
import { addressOf, fetchDataNodeContact, type Configuration } from '@baton/hadoop'
import { findAddresses, NetworkError, type Runtime } from '@baton/runtime'
import { CLIENT_PORT, isLocalOnly, type Roles } from './layout.ts'
import { ownValue, type Site } from './site.ts'

const LOOKUP_MS_MAX = 5000
const CONNECT_MS_MAX = 2000
const SECONDARY_ADDRESS_KEY = 'dfs.namenode.secondary.http-address'

/** Returns the name of a host together with its addresses. */
export async function identitiesOf(runtime: Runtime, host: string): Promise<readonly string[]> {
  const name = host.toLowerCase()
  return [name, ...(await findAddresses(runtime, name, LOOKUP_MS_MAX))]
}

export async function isSameHost(
  runtime: Runtime,
  names: readonly [string, string],
): Promise<boolean> {
  if (names[0].toLowerCase() === names[1].toLowerCase()) return true
  const [one = [], other = []] = await Promise.all(names.map(name => identitiesOf(runtime, name)))
  return one.some(address => other.includes(address))
}

/** Returns those of the hosts on which ZooKeeper's port is in use. */
export async function findZooKeepers(
  { network }: Runtime,
  hosts: readonly string[],
): Promise<readonly string[]> {
  const found = hosts.map(async host => {
    try {
      const link = await network.connect({ host, port: CLIENT_PORT }, { timeoutMs: CONNECT_MS_MAX })
      link.destroy()
      return [host]
    } catch (error) {
      if (error instanceof NetworkError) return []
      throw error
    }
  })
  return (await Promise.all(found)).flat()
}

/** Returns undefined unless the NameNode runs on this host, and its web port needs no login. */
export async function askForDataNodes(
  { machine, installation }: Site,
  conf: Configuration,
): Promise<readonly string[] | undefined> {
  const address = ownValue(conf, 'dfs.namenode.http-address')
  if (installation.running === undefined || address === '') return undefined
  const web = { access: machine.runtime, url: `http://${address}` }
  const contact = await fetchDataNodeContact(web, Infinity, true)
  return contact?.heardNames?.map(name => name.replace(/:\d+$/, ''))
}

/** Lists each further host once, also if the sources know it under several names. */
export async function findWorkers(
  { machine, installation, conf }: Site,
  { hosts, workers }: Roles,
  dataNodes: readonly string[] = [],
): Promise<readonly string[]> {
  const read = (name: string) => machine.readText(join(installation.confDirectory, name))
  const text = (await read(installation.isHadoop2 ? 'slaves' : 'workers')) || (await read('slaves'))
  const listed = text.replace(/#.*/g, '').match(/\S+/g) ?? []
  const secondary =
    ownValue(conf, SECONDARY_ADDRESS_KEY) && addressOf(conf, SECONDARY_ADDRESS_KEY, 0)?.host
  // The names become arguments of scp, and a DataNode chooses its own.
  const names = [...workers, ...listed, ...dataNodes, secondary ?? ''].filter(
    name => /^\w[\w.-]*$/.test(name) && !isLocalOnly(name),
  )
  if (names.length === 0) return []
  const all = [...new Set([...hosts, ...names])]
  const identities = await Promise.all(all.map(host => identitiesOf(machine.runtime, host)))
  const seen = new Set<string>()
  return all.filter((_, at) => {
    const own = identities[at] ?? []
    const isNew = at >= hosts.length && !own.some(one => seen.has(one))
    for (const one of own) seen.add(one)
    return isNew
  })
}
