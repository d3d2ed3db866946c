/**
 * Finds the NameNodes and their addresses in the configuration, like Hadoop's `DFSUtil`, `HAUtil`
 * and `NNHAServiceTarget`. On a mistake, the functions throw a `ConfigurationError` that names the
 * key.
 */
import { formatAddress, nearest, parseAddress, type Address } from '@baton/runtime'
import { ConfigurationError } from './configuration-error.ts'
import type { Configuration } from './configuration.ts'
import { COMMON_KEYS } from './hadoop-settings.ts'
import { hasLocalAddress } from './host-names.ts'
import { effectiveKey, suffixed } from './promote-keys.ts'
import { httpPolicy } from './web-tls.ts'

const NAMESERVICES = 'dfs.nameservices'
const RPC_ADDRESS = 'dfs.namenode.rpc-address'
const SERVICE_RPC_ADDRESS = 'dfs.namenode.servicerpc-address'
const LIFELINE_RPC_ADDRESS = 'dfs.namenode.lifeline.rpc-address'
const AUXILIARY_PORTS = 'dfs.namenode.rpc-address.auxiliary-ports'
export const NAMENODE_RPC_PORT_DEFAULT = 8020
const HTTP = { scheme: 'http', port: 9870 } as const
const HTTPS = { scheme: 'https', port: 9871 } as const

export interface Identity {
  readonly nameserviceId: string
  readonly namenodeId: string
}

export function getNameServiceIds(conf: Configuration): string[] {
  return [...new Set(conf.getTrimmedStrings(NAMESERVICES))]
}

export function getNameNodeIds(conf: Configuration, nameserviceId: string): string[] {
  return [...new Set(conf.getTrimmedStrings(suffixed('dfs.ha.namenodes', nameserviceId)))]
}

/**
 * Detects a probable typo: `nameserviceId` has no NameNodes, while `dfs.ha.namenodes.*` is set for
 * a nameservice that `dfs.nameservices` does not list. Returns a hint for the operator, or
 * undefined.
 */
export function misspeltNameService(
  conf: Configuration,
  nameserviceId: string,
): string | undefined {
  if (getNameNodeIds(conf, nameserviceId).length > 0) return undefined
  const listed = getNameServiceIds(conf)
  if (!listed.includes(nameserviceId)) return undefined
  const prefix = 'dfs.ha.namenodes.'
  const others = conf
    .keysWithPrefix(prefix)
    .map(key => key.slice(prefix.length))
    .filter(id => !listed.includes(id) && getNameNodeIds(conf, id).length > 0)
  const other = nearest(nameserviceId, others) ?? others[0]
  if (other === undefined) return undefined
  return (
    `${NAMESERVICES} names "${nameserviceId}", but the files have` +
    ` ${prefix}${other}: one of the two is misspelt`
  )
}

/**
 * Returns the nameservice of this cluster if `dfs.internal.nameservices` names exactly one. The other
 * nameservices then belong to remote clusters. Returns undefined if `dfs.nameservice.id` contradicts it.
 */
export function internalNameServiceId(conf: Configuration): string | undefined {
  const [only, ...others] = new Set(conf.getTrimmedStrings('dfs.internal.nameservices'))
  if (only === undefined || others.length > 0) return undefined
  const local = conf.getTrimmed('dfs.nameservice.id') ?? ''
  return getNameServiceIds(conf).includes(only) && (local === '' || local === only)
    ? only
    : undefined
}

/**
 * Returns the ID of the only nameservice, or of the only one that belongs to this cluster. Throws if
 * there is none or more than one.
 */
export function onlyNameServiceId(conf: Configuration): string {
  const internal = internalNameServiceId(conf)
  if (internal !== undefined) return internal
  const ids = getNameServiceIds(conf)
  const [only] = ids
  if (only !== undefined && ids.length === 1) return only
  if (only === undefined) throw new ConfigurationError(['Unable to determine the name service ID.'])
  const remedy = 'Please re-run with the -ns option.'
  const text =
    'Unable to determine the name service ID. This is an HA configuration with multiple name' +
    ` services configured. ${NAMESERVICES} is set to [${ids.join(', ')}]. ${remedy}`
  throw new ConfigurationError([{ text, remedy }])
}

/**
 * Determines which NameNode runs on this machine. `dfs.nameservice.id` and `dfs.ha.namenode.id` are
 * used if they are set. The nameservice ID is not needed if there is only one nameservice. If an ID
 * is still missing, the result is the NameNode whose RPC address resolves to loopback or to one of
 * `localAddresses`, the IP addresses of the local interfaces.
 */
export async function localIdentity(
  conf: Configuration,
  localAddresses: readonly string[],
  resolve: (host: string) => Promise<readonly string[]>,
): Promise<Identity> {
  const isLocal = await localNameNodes(conf, localAddresses, resolve)
  const nameserviceId = localNameServiceId(conf, isLocal)
  requireHaEnabled(conf, nameserviceId)
  const configured = conf.getTrimmed('dfs.ha.namenode.id')
  if (configured !== undefined && configured !== '') {
    return { nameserviceId, namenodeId: requireNameNode(conf, nameserviceId, configured) }
  }
  const matches = isLocal.filter(found => found.nameserviceId === nameserviceId)
  return { nameserviceId, namenodeId: onlyMatch(matches).namenodeId }
}

function localNameServiceId(conf: Configuration, local: readonly Identity[]): string {
  const configured = conf.getTrimmed('dfs.nameservice.id') ?? ''
  const ids = getNameServiceIds(conf)
  if (configured !== '') {
    if (ids.includes(configured)) return configured
    throw conf.problem('dfs.nameservice.id', `not among ${NAMESERVICES} (${ids.join(', ')})`)
  }
  const [first] = ids
  if (first === undefined) {
    throw conf.problem(
      NAMESERVICES,
      'no nameservice is configured;',
      'set this key in hdfs-site.xml',
    )
  }
  if (ids.length === 1) return first
  const namenodeId = conf.getTrimmed('dfs.ha.namenode.id')
  const matches = local.filter(found => (namenodeId ?? found.namenodeId) === found.namenodeId)
  return onlyMatch(matches).nameserviceId
}

function onlyMatch(matches: readonly Identity[]): Identity {
  const [first] = matches
  if (first === undefined) {
    throw new ConfigurationError([
      'Could not get the namenode ID of this node. You may run zkfc on the node other than' +
        ` namenode: no ${RPC_ADDRESS} is an address of this machine; set dfs.ha.namenode.id if` +
        ' it is one of the NameNodes',
    ])
  }
  if (matches.length === 1) return first
  const ids = matches.map(found => `${found.nameserviceId}.${found.namenodeId}`).join(', ')
  throw new ConfigurationError([
    "Configuration has multiple addresses that match local node's address. Please configure the" +
      ` system with dfs.nameservice.id and dfs.ha.namenode.id (matching: ${ids})`,
  ])
}

/** Lists the NameNodes with an address of this machine, unless the keys already name the local one. */
export async function localNameNodes(
  conf: Configuration,
  localAddresses: readonly string[],
  resolve: (host: string) => Promise<readonly string[]>,
): Promise<readonly Identity[]> {
  if (isSet(conf, 'dfs.ha.namenode.id') && isNameServiceUnambiguous(conf)) return []
  const found: Identity[] = []
  for (const nameserviceId of getNameServiceIds(conf)) {
    for (const namenodeId of getNameNodeIds(conf, nameserviceId)) {
      const address = addressOf(conf, suffixed(RPC_ADDRESS, nameserviceId, namenodeId))
      if (address === undefined) continue
      // As in Java, a host that does not resolve is not local.
      const ips = await resolve(address.host).catch(() => [])
      if (hasLocalAddress(ips, localAddresses)) {
        found.push({ nameserviceId, namenodeId })
      }
    }
  }
  return found
}

function isSet(conf: Configuration, key: string): boolean {
  return (conf.getTrimmed(key) ?? '') !== ''
}

function isNameServiceUnambiguous(conf: Configuration): boolean {
  return isSet(conf, 'dfs.nameservice.id') || getNameServiceIds(conf).length === 1
}

function requireHaEnabled(conf: Configuration, nameserviceId: string): void {
  const ids = getNameNodeIds(conf, nameserviceId)
  const missing = ids
    .map(id => suffixed(RPC_ADDRESS, nameserviceId, id))
    .filter(address => !conf.has(address))
  if (ids.length - missing.length >= 2) return
  const misspelt = misspeltNameService(conf, nameserviceId)
  if (misspelt !== undefined) {
    throw new ConfigurationError([`HA is not enabled for this namenode.\n${misspelt}`])
  }
  const key = suffixed('dfs.ha.namenodes', nameserviceId)
  const notSet = missing.length === 0 ? '' : `; not set: ${missing.join(', ')}`
  throw new ConfigurationError([
    'HA is not enabled for this namenode. ' +
      conf.describe(
        key,
        `two or more NameNodes with ${RPC_ADDRESS}.${nameserviceId}.<id> are needed,` +
          ` found ${ids.length - missing.length}${notSet}`,
      ),
  ])
}

function requireNameNode(conf: Configuration, nameserviceId: string, namenodeId: string): string {
  const ids = getNameNodeIds(conf, nameserviceId)
  if (ids.includes(namenodeId)) return namenodeId
  const listed = `not among dfs.ha.namenodes.${nameserviceId} (${ids.join(', ')})`
  throw conf.problem('dfs.ha.namenode.id', listed)
}

/**
 * Returns the service RPC address if it is set, otherwise the RPC address. Only keys with the full
 * suffix `.<nameservice>.<namenode>` are read. The default port is 8020.
 */
export function serviceRpcAddress(
  conf: Configuration,
  nameserviceId: string,
  namenodeId: string,
): Address {
  for (const key of [SERVICE_RPC_ADDRESS, RPC_ADDRESS]) {
    const address = addressOf(conf, suffixed(key, nameserviceId, namenodeId))
    if (address !== undefined) return address
  }
  const text = `Unable to determine service address for namenode '${namenodeId}'`
  const key = suffixed(RPC_ADDRESS, nameserviceId, namenodeId)
  const known = describeKnownIds(conf, nameserviceId, namenodeId)
  throw new ConfigurationError([{ text: `${text}\n${known}`, key }])
}

/** Returns the address at which clients call the NameNode, or undefined if it is not set. */
export function clientRpcAddress(
  conf: Configuration,
  { nameserviceId, namenodeId }: Identity,
): Address | undefined {
  return addressOf(conf, suffixed(RPC_ADDRESS, nameserviceId, namenodeId))
}

function describeKnownIds(conf: Configuration, nameserviceId: string, namenodeId: string): string {
  const nameservices = getNameServiceIds(conf)
  const ids = getNameNodeIds(conf, nameserviceId)
  if (ids.includes(namenodeId)) {
    return `The NameNode is listed, but ${suffixed(RPC_ADDRESS, nameserviceId, namenodeId)} is not set`
  }
  if (ids.length > 0) return `Known: ${ids.join(', ')} (dfs.ha.namenodes.${nameserviceId})`
  const misspelt = misspeltNameService(conf, nameserviceId)
  if (misspelt !== undefined) return misspelt
  const known = nameservices.length === 0 ? 'nothing' : `nameservice ${nameservices.join(', ')}`
  return `Known: ${known} (${NAMESERVICES})`
}

/**
 * Returns the NameNode's lifeline address, or undefined if it is not set. Only the key with the
 * full suffix `.<nameservice>.<namenode>` is read.
 */
export function lifelineRpcAddress(
  conf: Configuration,
  nameserviceId: string,
  namenodeId: string,
): Address | undefined {
  return addressOf(conf, suffixed(LIFELINE_RPC_ADDRESS, nameserviceId, namenodeId))
}

/** Returns the address of a NameNode's controller: the NameNode's host with `dfs.ha.zkfc.port`. */
export function zkfcAddress(
  conf: Configuration,
  nameserviceId: string,
  namenodeId: string,
): Address {
  const { host } = serviceRpcAddress(conf, nameserviceId, namenodeId)
  return { host, port: zkfcPort(conf, nameserviceId, namenodeId) }
}

/**
 * Returns the address on which the controller listens. The host comes from
 * `dfs.namenode.servicerpc-bind-host` or else `dfs.namenode.rpc-bind-host`. If neither key is set,
 * the controller listens on the NameNode's own host, not on a wildcard address.
 */
export function zkfcBindAddress(
  conf: Configuration,
  nameserviceId: string,
  namenodeId: string,
): Address {
  const port = zkfcPort(conf, nameserviceId, namenodeId)
  for (const name of ['dfs.namenode.servicerpc-bind-host', 'dfs.namenode.rpc-bind-host']) {
    const key = effectiveKey(conf, name, nameserviceId, namenodeId)
    const host = conf.getTrimmed(key)
    if (host !== undefined && host !== '') return { host, port }
  }
  return { host: serviceRpcAddress(conf, nameserviceId, namenodeId).host, port }
}

function zkfcPort(conf: Configuration, nameserviceId: string, namenodeId: string): number {
  const key = effectiveKey(conf, COMMON_KEYS.zkfcPort.key, nameserviceId, namenodeId)
  return conf.read({ ...COMMON_KEYS.zkfcPort, key })
}

/** Returns the NameNode's HTTP address. The host `0.0.0.0` is replaced by the RPC host. */
export function httpAddress(
  conf: Configuration,
  nameserviceId: string,
  namenodeId: string,
): Address {
  return webAddress(conf, nameserviceId, namenodeId, HTTP)
}

/** Returns the NameNode's web URL. It uses HTTPS only if `dfs.http.policy` disables HTTP. */
export function webUrl(conf: Configuration, nameserviceId: string, namenodeId: string): string {
  if (httpPolicy(conf).http) {
    return `http://${formatAddress(httpAddress(conf, nameserviceId, namenodeId))}`
  }
  return `https://${formatAddress(webAddress(conf, nameserviceId, namenodeId, HTTPS))}`
}

/** The ports at which a NameNode accepts changes. The lifeline port is not among them. */
export interface CallPorts {
  /** The RPC port and the auxiliary ports, which Hadoop's clients use. */
  readonly ofClients: readonly number[]
  /** The service port, which serves the clients' protocol too, and the web ports with WebHDFS. */
  readonly others: readonly number[]
}

export function readCallPorts(
  conf: Configuration,
  { nameserviceId, namenodeId }: Identity,
): CallPorts {
  const service = serviceRpcAddress(conf, nameserviceId, namenodeId)
  const { port } = addressOf(conf, suffixed(RPC_ADDRESS, nameserviceId, namenodeId)) ?? service
  const auxiliary = conf.getTrimmedStrings(AUXILIARY_PORTS).map(Number)
  const web = openWebAddresses(conf, { nameserviceId, namenodeId }).map(one => one.address.port)
  return { ofClients: [port, ...auxiliary], others: [service.port, ...web] }
}

/** Lists the NameNode's web addresses that `dfs.http.policy` opens. */
export function openWebAddresses(
  conf: Configuration,
  { nameserviceId, namenodeId }: Identity,
): readonly { readonly scheme: 'http' | 'https'; readonly address: Address }[] {
  return [HTTP, HTTPS]
    .filter(({ scheme }) => httpPolicy(conf)[scheme])
    .map(kind => ({
      scheme: kind.scheme,
      address: webAddress(conf, nameserviceId, namenodeId, kind),
    }))
}

function webAddress(
  conf: Configuration,
  nameserviceId: string,
  namenodeId: string,
  { scheme, port }: { readonly scheme: string; readonly port: number },
): Address {
  const key = effectiveKey(conf, `dfs.namenode.${scheme}-address`, nameserviceId, namenodeId)
  const address = addressOf(conf, key, port) ?? { host: '0.0.0.0', port }
  if (address.host !== '0.0.0.0') return address
  return { host: serviceRpcAddress(conf, nameserviceId, namenodeId).host, port: address.port }
}

/** Reads `dfs.ha.automatic-failover.enabled`, which can be set globally or per nameservice. */
export function isAutomaticFailoverEnabled(conf: Configuration, nameserviceId: string): boolean {
  return conf.read({ ...COMMON_KEYS.isAutomatic, key: automaticFailoverKey(conf, nameserviceId) })
}

export function automaticFailoverKey(conf: Configuration, nameserviceId: string): string {
  return effectiveKey(conf, COMMON_KEYS.isAutomatic.key, nameserviceId)
}

/**
 * Parses the value of `key` as `host:port`. Like Java's `NetUtils`, it ignores a leading
 * `scheme://` and a trailing path.
 */
export function addressOf(
  conf: Configuration,
  key: string,
  defaultPort = NAMENODE_RPC_PORT_DEFAULT,
): Address | undefined {
  const value = conf.getTrimmed(key)
  if (value === undefined) return undefined
  const plain = value.replace(/^[a-z][a-z0-9+.-]*:\/\//i, '').replace(/\/.*$/, '')
  const text = plain.endsWith(':') ? plain.slice(0, -1) : plain
  try {
    const address = parseAddress(text, defaultPort)
    // Java parses the address as a URI, and rejects a host name with characters other than these.
    if (!/^[A-Za-z0-9.:%-]+$/.test(address.host)) throw new RangeError('not a host name')
    return address
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    throw conf.problem(key, `not a valid host:port: ${error.message}`)
  }
}
