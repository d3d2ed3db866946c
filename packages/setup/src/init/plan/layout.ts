/** Decides which host runs which daemon. */
import { isLoopbackOrAny } from '@baton/hadoop'
import { UsageError } from '@baton/runtime/command-errors'

export const CLIENT_PORT = 2181

export interface LayoutOptions {
  readonly journalnodes?: string
  readonly servers?: string
  readonly workers?: string
}

export interface Roles {
  readonly nameNodes: readonly [string, string]
  readonly journalNodes: readonly string[]
  /** The hosts of Baton's coordination servers. There are none beside an existing ZooKeeper. */
  readonly servers: readonly string[]
  /** All hosts with one of these daemons, beginning with those of the NameNodes. */
  readonly hosts: readonly string[]
  /** The further hosts, which need only the new site files. */
  readonly workers: readonly string[]
}

export interface Layout extends Roles {
  readonly nameservice: string
}

/**
 * The hosts after the NameNodes' get the JournalNodes and servers, unless an option names others.
 * A single such host shares that work with the NameNodes' hosts.
 */
export function assignRoles(
  args: readonly string[],
  options: LayoutOptions,
  hasZooKeeper: boolean,
): Roles {
  const named = parseHosts(args.join())
  const [first, second, ...further] = named
  if (first === undefined || second === undefined || hasDuplicate(named)) throw wrongHosts()
  if (hasZooKeeper && options.servers !== undefined) {
    throw new UsageError(
      'leave out --servers, because --zookeeper or ha.zookeeper.quorum names an existing ZooKeeper',
    )
  }
  const quorum = (option: 'journalnodes' | 'servers'): readonly string[] => {
    const usual = further.length === 1 ? named : further
    const list = options[option] === undefined ? usual : parseHosts(options[option])
    if ([3, 5].includes(list.length) && !hasDuplicate(list)) return list
    if (list === usual) throw wrongHosts()
    throw new UsageError(`--${option} needs three or five different hosts`)
  }
  const journalNodes = quorum('journalnodes')
  const servers = hasZooKeeper ? [] : quorum('servers')
  const hosts = [...new Set([first, second, ...journalNodes, ...servers])]
  const workers = [...further, ...parseHosts(options.workers ?? '')].filter(
    host => !hosts.includes(host),
  )
  return { nameNodes: [first, second], journalNodes, servers, hosts, workers }
}

function wrongHosts(): UsageError {
  const remedy =
    "name at least three different hosts: the NameNode's, the standby's, and then one, three or five for the JournalNodes and coordination servers. Name further hosts with --workers"
  return new UsageError(remedy).advising(remedy)
}

function hasDuplicate(hosts: readonly string[]): boolean {
  return new Set(hosts).size < hosts.length
}

function parseHosts(list: string): readonly string[] {
  const hosts = list.toLowerCase().match(/[^\s,]+/g) ?? []
  const odd = hosts.find(host => !isUsableName(host))
  if (odd === undefined) return hosts
  throw new UsageError(
    `"${odd}" is not a host name that other hosts can use:`,
    `write only letters, digits, "." and "-", without a port`,
  )
}

function isUsableName(host: string): boolean {
  return /^[a-z\d][a-z\d.-]*$/.test(host) && !isLocalOnly(host)
}

/** True for a name or address that means another machine on each host. */
export function isLocalOnly(host: string): boolean {
  return host.toLowerCase() === 'localhost' || isLoopbackOrAny(host)
}
