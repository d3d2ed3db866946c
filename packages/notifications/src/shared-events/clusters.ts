/**
 * Tells the clusters in one stream apart. A stream is named after its nameservice, and many clusters
 * call theirs `mycluster`. So each entry has the addresses of its cluster's NameNodes.
 */
import type { ControllerEvent } from '@baton/zkfc'
import type { StoredEvent } from './stream-entry.ts'

/** An address on which a host listens, but which does not name that host. */
const WILDCARD = /^(?:0\.0\.0\.0|\[[0:]+\])(?::\d+)?$/

/** The entries that one controller has written between its start and its end. */
interface Run {
  readonly namenodeId: string
  readonly addresses: readonly string[]
  /** The positions of its first and last entry in the stream. */
  readonly first: number
  last: number
  rpcAddress?: string
}

/** Returns the RPC addresses of a nameservice's NameNodes. None if it is not configured. */
export type AddressesOf = (nameserviceId: string) => readonly string[]

/**
 * Reads the addresses in one spelling. In Kubernetes, the same short names mean other hosts in each
 * namespace, so they get the form `SERVICE.NAMESPACE.svc`. `searchLine` is that of resolv.conf.
 */
export function clusterAddresses(
  conf: { getTrimmed(key: string): string | undefined },
  searchLine: string,
): AddressesOf {
  const namespace = /^\s*([\w-]+\.svc)\./.exec(searchLine)?.[1]
  const spell = (address: string): string => {
    const plain = address.toLowerCase().replaceAll(/^hdfs:\/\/|:8020$|(?<=\.svc)\.[^:]*/g, '')
    return namespace === undefined ? plain : plain.replace(/^[\w-]+(?=:|$)/, `$&.${namespace}`)
  }
  return id =>
    (conf.getTrimmed(`dfs.ha.namenodes.${id}`)?.split(',') ?? [])
      .flatMap(one => conf.getTrimmed(`dfs.namenode.rpc-address.${id}.${one.trim()}`) || [])
      .filter(address => !WILDCARD.test(address))
      .map(spell)
}

/**
 * Groups the entries' addresses by cluster. Lists with a common address belong to one cluster, so
 * its history survives the replacement of one NameNode after the other.
 */
export function findClusters(stored: readonly StoredEvent[]): readonly (readonly string[])[] {
  let clusters: (readonly string[])[] = []
  for (const { addresses } of findRuns(stored).values()) {
    if (addresses.length === 0) continue
    const joined = [...clusters.filter(one => intersects(one, addresses)).flat(), ...addresses]
    clusters = [...clusters.filter(one => !intersects(one, addresses)), [...new Set(joined)]]
  }
  return clusters
}

/**
 * Returns the events of the cluster that has a NameNode at one of `addresses`. Entries of release
 * 0.11 have no addresses, and count for each cluster unless they are provably another one's.
 */
export function eventsOfCluster(
  stored: readonly StoredEvent[],
  addresses: readonly string[],
): readonly ControllerEvent[] {
  const known = findOwnAddresses(findClusters(stored), addresses)
  const runs = findRuns(stored)
  const marked = [...runs.values()].filter(run => run.addresses.length > 0)
  const own = marked.filter(run => intersects(run.addresses, known))
  const isOwn = (run: Run): boolean => {
    if (run.addresses.length > 0) return own.includes(run)
    const successors = marked.filter(one => run.rpcAddress && one.rpcAddress === run.rpcAddress)
    if (successors.length > 0) return successors.some(one => own.includes(one))
    // A NameNode has one controller at a time.
    return !own.some(
      one => one.namenodeId === run.namenodeId && one.first < run.last && run.first < one.last,
    )
  }
  const sources = new Set([...runs].filter(([, run]) => isOwn(run)).map(([source]) => source))
  return stored.filter(({ source }) => sources.has(source)).map(({ event }) => event)
}

/** A client's files may have full host names where the NameNodes' have short ones, or the reverse. */
function findOwnAddresses(
  clusters: readonly (readonly string[])[],
  addresses: readonly string[],
): readonly string[] {
  const same = clusters.filter(one => intersects(one, addresses))
  const similar = clusters.filter(
    one =>
      intersects(one.map(withoutDomain), addresses) ||
      intersects(one, addresses.map(withoutDomain)),
  )
  return (same.length === 0 && similar.length === 1 ? similar : same).flat()
}

function withoutDomain(address: string): string {
  return address.replace(/\.[^:]*/, '')
}

function findRuns(stored: readonly StoredEvent[]): ReadonlyMap<string, Run> {
  const runs = new Map<string, Run>()
  for (const [at, { source, addresses, event }] of stored.entries()) {
    const run = runs.get(source) ?? { namenodeId: event.namenodeId, addresses, first: at, last: at }
    runs.set(source, run)
    run.last = at
    if (event.kind === 'controllerStarted' && !WILDCARD.test(event.rpcAddress))
      run.rpcAddress = event.rpcAddress
  }
  return runs
}

function intersects(some: readonly string[], others: readonly string[]): boolean {
  return some.some(address => others.includes(address))
}
