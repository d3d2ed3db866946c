/** The daemons of a nameservice, with the names by which findings refer to them. */
import { controllerName, hostOf, portOf } from './answers.ts'
import { findHost, listListeningIps } from './evidence.ts'
import type { Answer, Daemon, NameNodeFacts, NameserviceFacts } from './facts.ts'

export interface Subject {
  readonly daemon: Daemon
  /** The daemon in words, such as `controller of nn1`. */
  readonly name: string
  readonly address: string
  readonly answer: Answer<unknown>
  /** The values of `about` that include this daemon. The first is its own. */
  readonly abouts: readonly [string, ...string[]]
  /** Present for a NameNode and for its controller. */
  readonly node?: NameNodeFacts
}

export interface LocalPort extends Pick<Subject, 'daemon' | 'address'> {
  readonly port: number
  readonly ips: readonly string[]
}

export function listSubjects(facts: NameserviceFacts): readonly Subject[] {
  const { nameservice, nameNodes, journalNodes = [], coordinationServers } = facts
  return [
    ...nameNodes.flatMap((node): readonly Subject[] => {
      const { id, address, status: answer, controller } = node
      const abouts = [id, address, 'NameNodes', nameservice] as const
      const own = { daemon: 'namenode', name: id, address, answer, abouts, node } as const
      if (controller === undefined) return [own]
      const name = controllerName(id)
      const names = [name, 'controllers', nameservice] as const
      return [own, { ...controller, daemon: 'zkfc', name, abouts: names, node }]
    }),
    ...journalNodes.map(({ address, answer }): Subject => {
      const abouts = [address, 'JournalNodes', nameservice] as const
      return { daemon: 'journalnode', name: `JournalNode ${address}`, address, answer, abouts }
    }),
    ...coordinationServers.map(({ address, answer }): Subject => {
      const abouts = [address, 'coordination service', nameservice] as const
      return { daemon: 'server', name: `coordination server ${address}`, address, answer, abouts }
    }),
  ]
}

/** Lists the ports of this host at which a program listens, although their daemon is silent. */
export function listSilentPorts(facts: NameserviceFacts): readonly LocalPort[] {
  return listSubjects(facts).flatMap(({ daemon, address, answer }) => {
    if (answer.kind !== 'silent' || !listListeningIps(facts, address)?.length) return []
    const { ips = [hostOf(address)] } = findHost(facts, address) ?? {}
    return { daemon, address, port: portOf(address), ips }
  })
}
