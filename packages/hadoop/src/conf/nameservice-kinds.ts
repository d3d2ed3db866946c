/** Says what the site files show about a nameservice: whose it is, and whether it consists of Routers. */
import type { Configuration } from './configuration.ts'
import { clientRpcAddress, getNameNodeIds, getNameServiceIds } from './ha-util.ts'
import { addressOf, NAMENODE_RPC_PORT_DEFAULT } from './ha-util.ts'
import { suffixed } from './promote-keys.ts'

export const INTERNAL_NAMESERVICES = 'dfs.internal.nameservices'
const SHARED_EDITS = 'dfs.namenode.shared.edits.dir'
const KEYS_OF_NAME_NODES = [
  SHARED_EDITS,
  'dfs.namenode.name.dir',
  'dfs.namenode.servicerpc-address',
  'dfs.namenode.lifeline.rpc-address',
]
const ROUTER_KEYS = 'dfs.federation.router.'
const ROUTER_PORT_DEFAULT = 8888

/** Lists this cluster's nameservices. `dfs.internal.nameservices` leaves out Routers and other clusters. */
export function ownNameServiceIds(conf: Configuration): readonly string[] {
  const internal = conf.getTrimmedStrings(INTERNAL_NAMESERVICES)
  return getNameServiceIds(conf).filter(id => internal.length === 0 || internal.includes(id))
}

/** True if the files give the nameservice something that Routers do not have, such as a journal. */
export function hasNameNodeKeys(conf: Configuration, nameservice: string): boolean {
  const members = ['', ...getNameNodeIds(conf, nameservice)]
  const journal = conf.getRaw(SHARED_EDITS)?.trim()
  const isOnly = getNameServiceIds(conf).length === 1
  return (
    KEYS_OF_NAME_NODES.some(key => members.some(id => conf.has(suffixed(key, nameservice, id)))) ||
    (journal !== undefined && (isOnly || journal.endsWith(`/${nameservice}`))) ||
    conf.getRaw('dfs.nameservice.id')?.trim() === nameservice
  )
}

/** True if the files, which should include hdfs-rbf-site.xml, configure a Router. */
export function hasRouterKeys(conf: Configuration): boolean {
  return conf.keysWithPrefix(ROUTER_KEYS).length > 0
}

/** True if the nameservice alone has the Routers' port, and that port tells Routers from NameNodes. */
export function hasRoutersPort(conf: Configuration, nameservice: string): boolean {
  const { port = ROUTER_PORT_DEFAULT } =
    addressOf(conf, `${ROUTER_KEYS}rpc-address`, ROUTER_PORT_DEFAULT) ?? {}
  const matches = (nameserviceId: string): readonly boolean[] =>
    getNameNodeIds(conf, nameserviceId).map(
      namenodeId => clientRpcAddress(conf, { nameserviceId, namenodeId })?.port === port,
    )
  const others = getNameServiceIds(conf).filter(id => id !== nameservice)
  const isDistinct = port !== NAMENODE_RPC_PORT_DEFAULT && !others.flatMap(matches).includes(true)
  return isDistinct && matches(nameservice).length > 0 && matches(nameservice).every(Boolean)
}

/**
 * Decides whether a nameservice without `hasNameNodeKeys` consists of Routers. `answers` has the result
 * of `askIsRouter` for each member, or undefined if it is silent or refuses. What answers decides. A
 * member without an answer counts as a Router only if no key treats the nameservice as one of NameNodes,
 * and if another member is a Router or the files configure Routers with its port.
 */
export function consistsOfRouters(
  conf: Configuration,
  nameservice: string,
  answers: readonly (boolean | undefined)[],
): boolean {
  if (answers.length === 0 || answers.includes(false)) return false
  if (!answers.includes(undefined)) return true
  const hasSign =
    answers.includes(true) || (hasRouterKeys(conf) && hasRoutersPort(conf, nameservice))
  return hasSign && !isClaimed(conf, nameservice)
}

/** True if the files give a reason to doubt that the nameservice has NameNodes, and none to believe it. */
export function mayBeRouters(conf: Configuration, nameservice: string): boolean {
  if (hasNameNodeKeys(conf, nameservice) || isClaimed(conf, nameservice)) return false
  return (
    getNameServiceIds(conf).some(id => hasNameNodeKeys(conf, id)) ||
    hasRoutersPort(conf, nameservice)
  )
}

/** True if a key treats the nameservice as one of NameNodes. */
function isClaimed(conf: Configuration, nameservice: string): boolean {
  const named = [
    INTERNAL_NAMESERVICES,
    `${ROUTER_KEYS}monitor.namenode`,
    `${ROUTER_KEYS}default.nameserviceId`,
  ].flatMap(key => conf.getTrimmedStrings(key))
  return (
    named.some(name => name === nameservice || name.startsWith(`${nameservice}.`)) ||
    conf.getBoolean(suffixed('dfs.ha.automatic-failover.enabled', nameservice), false)
  )
}
