/** Finds the settings with which a client cannot follow a failover (Hadoop 3.4 `NameNodeProxiesClient`). */
import { getNameNodeIds, getNameServiceIds, suffixed, type Configuration } from '@baton/hadoop'
import { batonCmdOnOne } from '@baton/hadoop/cluster-commands'
import type { Found } from './findings.ts'
import { about, findFilesThatSet, nameservicesOf } from './name-nodes.ts'
import { DEFAULT_FS, PROVIDER } from './default-file-system.ts'

const RPC_ADDRESS = 'dfs.namenode.rpc-address'
const USUAL_PORT = '8020'
const USUAL_PROVIDER = 'org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider'
/** Other providers may find the NameNodes in other ways. */
const TRIES_LISTED = /\.(?:ConfiguredFailover|RequestHedging|ObserverRead)ProxyProvider$/
const REMEDY = `${batonCmdOnOne('client-config')} on the host of a NameNode prints the right keys`

interface Authority {
  readonly host: string
  readonly port: string
}

/**
 * The files of a daemon may leave out what only clients need. So without `isClient`, only the file
 * system that they name as the default is checked, and the rules for daemons check its NameNodes.
 */
export function findFailoverMistakes(conf: Configuration, isClient: boolean): readonly Found[] {
  const [, authority = ''] = /^hdfs:\/\/([^/]+)/i.exec(conf.getTrimmed(DEFAULT_FS) ?? '') ?? []
  const used = splitAuthority(authority)
  const names = new Set([used.host, ...(isClient ? nameservicesOf(conf) : [])])
  return [
    ...findFixedAddress(conf, used),
    ...[...names].flatMap(name => findMissingProvider(conf, name)),
    ...(isClient ? [...names].flatMap(name => findMissingNameNodes(conf, name)) : []),
  ]
}

function splitAuthority(text: string): Authority {
  const [, host = '', port = USUAL_PORT] = /^(?:hdfs:\/\/)?(.*?)(?::(\d+))?\/?$/.exec(text) ?? []
  return { host, port }
}

function providerOf(conf: Configuration, name: string): string {
  return conf.getTrimmed(suffixed(PROVIDER, name)) ?? ''
}

function addressesOf(conf: Configuration, name: string): readonly string[] {
  return getNameNodeIds(conf, name).flatMap(
    id => conf.getTrimmed(`${RPC_ADDRESS}.${name}.${id}`) || [],
  )
}

function isSameName(one: string, other: string): boolean {
  const [short = '', long = ''] = [one, other].map(name => name.toLowerCase()).sort()
  return short === long || (!short.includes('.') && long.startsWith(`${short}.`))
}

function findFixedAddress(conf: Configuration, { host, port }: Authority): readonly Found[] {
  const hasProvider = providerOf(conf, host) !== ''
  const isOfHost = (address: string): boolean =>
    isSameName(splitAuthority(address).host, host) && splitAuthority(address).port === port
  return getNameServiceIds(conf).flatMap(name => {
    const addresses = addressesOf(conf, name)
    if (addresses.length < 2) return []
    const why =
      name === host && port !== USUAL_PORT
        ? `gives the nameservice ${name} a port, which Hadoop's client refuses`
        : name !== host && !hasProvider && addresses.some(isOfHost)
          ? `names one NameNode of ${name}, so clients fail whenever that NameNode is not active`
          : undefined
    return why === undefined ? [] : about(conf, DEFAULT_FS, why, `set it to hdfs://${name}`)
  })
}

function findMissingProvider(conf: Configuration, name: string): readonly Found[] {
  if (providerOf(conf, name) !== '' || getNameNodeIds(conf, name).length < 2) return []
  const why = `is not set, so clients take ${name} for the name of a host, and fail with UnknownHostException`
  const remedy = `set it to ${USUAL_PROVIDER}. If the files seem to have it, compare the spelling of the key and its nameservice`
  const files = findFilesThatSet(conf, `dfs.ha.namenodes.${name}`)
  return [{ key: suffixed(PROVIDER, name), files, why, remedy }]
}

function findMissingNameNodes(conf: Configuration, name: string): readonly Found[] {
  if (!TRIES_LISTED.test(providerOf(conf, name))) return []
  // One name may stand for several servers, and a nameservice without HA has one NameNode.
  const isResolved = conf.getBoolean(`dfs.client.failover.resolve-needed.${name}`, false)
  if (isResolved || conf.getTrimmed(suffixed(RPC_ADDRESS, name))) return []
  if (!getNameServiceIds(conf).includes(name)) {
    const why = `does not list ${name}, so clients find none of its NameNodes`
    return [about(conf, 'dfs.nameservices', why, `add ${name}. ${REMEDY}`)]
  }
  const count = addressesOf(conf, name).length
  if (count >= Math.max(2, getNameNodeIds(conf, name).length)) return []
  const why = `gives clients ${count} ${count === 1 ? 'NameNode' : 'NameNodes'} with a ${RPC_ADDRESS}, so they cannot follow a failover to another`
  const remedy = `list all NameNodes, each with its address. ${REMEDY}`
  return [about(conf, `dfs.ha.namenodes.${name}`, why, remedy)]
}
