/** The rules of `baton check` that compare the files of this host with its addresses. */
import {
  addressOf,
  isLoopbackOrAny,
  ProblemCollector,
  suffixed,
  type Configuration,
} from '@baton/hadoop'
import { named, type Subject } from '../subjects.ts'
import { locate } from '../status/evidence/daemons.ts'
import type { HostFacts } from '../facts/facts.ts'
import { findCopiedId, findLoopbackNames, NAME_NODE_ID_KEY } from '../status/evidence/identity.ts'
import type { Rule } from './findings.ts'
import { about, nameNodesIn, nameNodesOf, nameservicesOf } from './name-nodes.ts'

export interface ThisHost {
  readonly conf: Configuration
  /** The hosts of `listNameNodeHosts`. */
  readonly hosts: readonly HostFacts[]
}

export function listPlaces(conf: Configuration, nameNodes = nameNodesOf(conf)) {
  return nameNodes.flatMap(({ nameserviceId, namenodeId: id, conf: own }) => {
    const key = suffixed('dfs.namenode.rpc-address', nameserviceId, id)
    const host = addressOf(conf, key)?.host
    const hasBindHost = Boolean(own.getTrimmed('dfs.namenode.rpc-bind-host'))
    return host === undefined ? [] : { nameserviceId, id, key, host, hasBindHost }
  })
}

export function listNameNodeHosts(conf: Configuration): readonly string[] {
  // The rules report an invalid address when they read it again.
  return new ProblemCollector().read(() => listPlaces(conf), []).map(({ host }) => host)
}

export function listOwnNameNodes({ conf, hosts }: ThisHost): readonly Subject[] {
  return new ProblemCollector()
    .read(() => listPlaces(conf), [])
    .filter(({ host }) => hosts.some(({ names, isLocal }) => isLocal && names.includes(host)))
    .map(({ nameserviceId, id, host }) => ({
      nameservice: nameserviceId,
      kind: 'namenode',
      id,
      host,
    }))
}

/** Returns the id that the files give to the NameNode of this host in `nameservice`. */
export function readOwnId(conf: Configuration, nameservice: string): string | undefined {
  const isMeant = (conf.getTrimmed('dfs.nameservice.id') || nameservice) === nameservice
  return isMeant ? conf.getTrimmed(NAME_NODE_ID_KEY) : undefined
}

export const IDENTITY_RULES: readonly Rule<ThisHost>[] = [
  {
    name: 'id-of-other-host',
    severity: 'error',
    find: ({ conf, hosts }) =>
      nameservicesOf(conf).flatMap(id => {
        const nameNodes = listPlaces(conf, nameNodesIn(conf, id))
        const found = findCopiedId({ nameNodes, hosts, ownId: readOwnId(conf, id) })
        if (found === undefined) return []
        const places = {
          nameservice: id,
          nameNodes: nameNodes.map(one => ({ ...one, address: one.host })),
        }
        return {
          ...about(conf, NAME_NODE_ID_KEY, found.why, found.remedy),
          ...locate(places, found),
        }
      }),
  },
  {
    name: 'loopback',
    severity: 'error',
    find: ({ conf, hosts }) => {
      const nameNodes = listPlaces(conf)
      return findLoopbackNames({ nameNodes, hosts }).flatMap(({ name, names, ip, remedy }) => {
        const node = nameNodes.find(({ host, hasBindHost }) => names.includes(host) && !hasBindHost)
        // The rule for single sites reports a loopback address that stands in the files.
        if (node === undefined || isLoopbackOrAny(name)) return []
        const why = `${name} is the loopback address ${ip} on this host, so the other hosts cannot reach ${node.id} and its controller`
        const then = `${remedy}. Then restart the daemons of this host, one at a time`
        const subject = {
          nameservice: node.nameserviceId,
          kind: 'host',
          id: name,
          host: name,
        } as const
        return { ...about(conf, node.key, why, then), ...named([subject]) }
      })
    },
  },
]
