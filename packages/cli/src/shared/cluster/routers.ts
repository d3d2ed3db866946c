/** Tells the nameservices of HDFS Routers from those of NameNodes. The site files list both alike. */
import { dirname } from 'node:path'
import { askIsRouter, clientRpcAddress, Configuration, ConfigurationError } from '@baton/hadoop'
import { consistsOfRouters, getNameNodeIds, getNameServiceIds, GssError } from '@baton/hadoop'
import { hasNameNodeKeys, hasRouterKeys, hasRoutersPort } from '@baton/hadoop'
import { INTERNAL_NAMESERVICES, IpcError, ownNameServiceIds, ProtocolError } from '@baton/hadoop'
import { RemoteException, requireOffered, type IpcClient } from '@baton/hadoop'
import { cmd, DiskError, formatAddress, type Address } from '@baton/runtime'
import type { CliIo } from '../io/cli-io.ts'
import { openLogin, type Login } from './command-login.ts'
import { ipcClients } from './ipc-clients.ts'

const LIMITS = { rpcTimeoutMs: 2_000, connectTimeoutMs: 2_000 }

/** A server that the files list in a nameservice. */
interface NameserviceServer {
  readonly id: string
  readonly address: string
  /** Absent unless the server has answered. */
  readonly isRouter?: boolean
  /** Says why the server has not answered. Absent if nobody has asked it. */
  readonly why?: string
  /** True if the server runs, but has refused this caller. */
  readonly isRefusing?: boolean
}

/** A nameservice that has no keys of NameNodes. */
export interface Identified {
  readonly nameservice: string
  readonly kind: 'routers' | 'nameNodes' | 'unknown'
  readonly members: readonly NameserviceServer[]
}

interface Options {
  /** The only nameservice of interest. */
  readonly ns?: string | undefined
  /** The default is `openLogin`. */
  readonly login?: Login
  /** Goes by the files alone. */
  readonly isOffline?: boolean
  /** Leaves out the nameservices that `dfs.internal.nameservices` excludes, unless `ns` names one. */
  readonly isOnlyOwn?: boolean
}

/** Asks the servers of each nameservice that may consist of Routers. Most sites have no such nameservice. */
export async function identifyNameservices(
  io: CliIo,
  site: Configuration,
  { ns, login, isOffline = false, isOnlyOwn = false }: Options = {},
): Promise<readonly Identified[]> {
  let client: IpcClient | undefined
  try {
    const listed = isOnlyOwn && ns === undefined ? ownNameServiceIds(site) : getNameServiceIds(site)
    const doubtful = listed.filter(id => (ns ?? id) === id && !hasNameNodeKeys(site, id))
    if (doubtful.length === 0) return []
    const conf = await withRouterKeys(io, site)
    const asked = doubtful.filter(id => id === ns || isWorthAsking(conf, id))
    if (!isOffline && asked.length > 0) client = await openClient(io, site, login)
    return await Promise.all(asked.map(id => identify(conf, id, client)))
  } catch (error) {
    // All nameservices then count as those of NameNodes, and the command reports the faulty key.
    if (error instanceof ConfigurationError) return []
    throw error
  } finally {
    client?.close()
  }
}

export function routersAmong(all: readonly Identified[]): readonly Identified[] {
  return all.filter(({ kind }) => kind === 'routers')
}

/** True if no Router of the nameservice answers or refuses. */
export function isSilent({ members }: Pick<Identified, 'members'>): boolean {
  return members.every(({ isRouter, isRefusing }) => !isRouter && !isRefusing)
}

/** True if `dfs.internal.nameservices` leaves out a nameservice that may be this host's Routers. */
export function isInDoubt(conf: Configuration, { nameservice, kind }: Identified): boolean {
  if (kind !== 'unknown' || ownNameServiceIds(conf).includes(nameservice)) return false
  return hasRoutersPort(conf, nameservice) || isDefault(conf, nameservice)
}

/** Returns the Routers, and the silent nameservices that may be Routers and that no status covers. */
export function listShown(conf: Configuration, all: readonly Identified[]): readonly Identified[] {
  return all.filter(one => one.kind === 'routers' || (isInDoubt(conf, one) && isSilent(one)))
}

/** Gives the nameservices of `earlier` their `later` answers. Routers that fall silent stay Routers. */
export function updated(
  earlier: readonly Identified[],
  later: readonly Identified[],
): readonly Identified[] {
  return earlier.flatMap(old => {
    const now = later.find(({ nameservice }) => nameservice === old.nameservice)
    if (now === undefined || now.kind === 'nameNodes') return []
    return [old.kind === 'routers' ? { ...now, kind: old.kind } : now]
  })
}

/** Returns the warning about a nameservice whose servers are all silent. */
export function describeSilence({
  nameservice,
  kind,
}: Identified): Record<'why' | 'remedy', string> {
  const effect = `of ${nameservice} answers this host, so clients of hdfs://${nameservice} may not reach HDFS`
  const look = `whether they run: ${cmd`hdfs --daemon status dfsrouter`}`
  if (kind === 'routers')
    return { why: `no Router ${effect}`, remedy: `see on the Routers' hosts ${look}` }
  return {
    why: `no server ${effect}. The files do not show whether they are Routers, or the NameNodes of another cluster`,
    remedy: `if they are Routers, see on their hosts ${look}`,
  }
}

/** Returns the configuration in which `dfs.internal.nameservices` leaves out these Routers. */
export function withoutRouters(conf: Configuration, all: readonly Identified[]): Configuration {
  const routers = routersAmong(all).map(({ nameservice }) => nameservice)
  const own = ownNameServiceIds(conf)
  const rest = own.filter(id => !routers.includes(id))
  if (rest.length === own.length) return conf
  // An empty list would stand for all nameservices.
  return conf.with([[INTERNAL_NAMESERVICES, rest.join() || '-']])
}

/** Like `withoutRouters`, for a command about NameNodes. Throws `ConfigurationError` if none is left. */
export function requireNameNodes(
  site: Configuration,
  all: readonly Identified[],
  ns: string | undefined,
): Configuration {
  const conf = withoutRouters(site, all)
  const names = routersAmong(all).map(({ nameservice }) => nameservice)
  const isLeft = ns === undefined ? ownNameServiceIds(conf).length > 0 : !names.includes(ns)
  if (isLeft || names.length === 0) return conf
  const remedy =
    ownNameServiceIds(conf).length > 0
      ? `Give -ns a nameservice of NameNodes: ${ownNameServiceIds(conf).join(', ')}`
      : "Run this command with the files of a NameNode's host"
  const text = `the servers of ${names.join(', ')} are Routers, which have no active role. ${remedy}`
  throw new ConfigurationError([{ text, remedy }])
}

/** Identifies the nameservices, and returns the configuration of `requireNameNodes`. */
export async function skipRouters(
  io: CliIo,
  conf: Configuration,
  options: Options = {},
): Promise<Configuration> {
  const identified = await identifyNameservices(io, conf, { ...options, isOnlyOwn: true })
  return requireNameNodes(conf, identified, options.ns)
}

/** Adds the keys of hdfs-rbf-site.xml, which only Routers read. */
async function withRouterKeys(io: CliIo, conf: Configuration): Promise<Configuration> {
  const { disk } = await io.runtime()
  const hdfsSite = conf.files.find(file => file.endsWith('/hdfs-site.xml'))
  const file = hdfsSite && `${dirname(hdfsSite)}/hdfs-rbf-site.xml`
  if (file === undefined) return conf
  try {
    if ((await disk.stat(file)) === undefined) return conf
    const own = await Configuration.load({ disk, env: io.env, overrides: [], files: [file] })
    const keys = own.keysWithPrefix('dfs.federation.router.')
    return conf.with(
      keys.map(key => [key, own.getRaw(key) ?? '']),
      file,
    )
  } catch (error) {
    // The file may be closed to this user. The Routers' answers still decide.
    if (error instanceof ConfigurationError || error instanceof DiskError) return conf
    throw error
  }
}

/** Without a sign of Routers, a nameservice outside this cluster is another cluster, and is left alone. */
function isWorthAsking(conf: Configuration, nameservice: string): boolean {
  const isOwn = ownNameServiceIds(conf).includes(nameservice)
  return (
    isOwn ||
    isDefault(conf, nameservice) ||
    hasRouterKeys(conf) ||
    hasRoutersPort(conf, nameservice)
  )
}

function isDefault(conf: Configuration, nameservice: string): boolean {
  return conf.getTrimmed('fs.defaultFS')?.split('/')[2] === nameservice
}

async function openClient(
  io: CliIo,
  conf: Configuration,
  login: Login | undefined,
): Promise<IpcClient | undefined> {
  requireOffered(conf, ['rpc'])
  try {
    return (await ipcClients(io, conf, login ?? (await openLogin(io, conf))))()
  } catch (error) {
    // This host cannot use Kerberos, which the command reports when it asks the NameNodes.
    if (error instanceof GssError) return undefined
    throw error
  }
}

async function identify(
  conf: Configuration,
  nameservice: string,
  client: IpcClient | undefined,
): Promise<Identified> {
  const ids = getNameNodeIds(conf, nameservice)
  const listed = (ids.length > 0 ? ids : ['']).flatMap(id => {
    const address = clientRpcAddress(conf, { nameserviceId: nameservice, namenodeId: id })
    return address === undefined ? [] : [{ id: id || nameservice, address }]
  })
  const asked = listed.map(async ({ id, address }): Promise<NameserviceServer> => {
    const answer = client && (await ask(client, address))
    return { id, address: formatAddress(address), ...answer }
  })
  // One NameNode settles the question, so the command does not wait for a lost host.
  const all = Promise.all(asked)
  const early = asked.map(async one => ((await one).isRouter === false ? undefined : all))
  const members = await Promise.race([all, ...early])
  if (members === undefined) return { nameservice, kind: 'nameNodes', members: [] }
  const answers = members.map(({ isRouter }) => isRouter)
  const isOfRouters = consistsOfRouters(conf, nameservice, answers)
  return { nameservice, kind: isOfRouters ? 'routers' : 'unknown', members }
}

async function ask(
  client: IpcClient,
  address: Address,
): Promise<Omit<NameserviceServer, 'id' | 'address'>> {
  try {
    return { isRouter: await askIsRouter(client, address, LIMITS) }
  } catch (error) {
    if (error instanceof RemoteException) return { why: error.shortMessage, isRefusing: true }
    if (error instanceof IpcError) return { why: error.message, isRefusing: error.code === 'login' }
    if (error instanceof GssError || error instanceof ProtocolError) return { why: error.message }
    throw error
  }
}
