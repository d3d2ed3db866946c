/** The daemons of a nameservice, and where the subjects of its findings are. */
import {
  named,
  isAtNameNode,
  type About,
  type Named,
  type Subject,
  type SubjectRef,
} from '../../subjects.ts'
import { hostOf, portOf } from '../../facts/answers.ts'
import { findHost, listListeningIps } from './evidence.ts'
import type { Answer, Daemon, NameNodeFacts, NameserviceFacts } from '../../facts/facts.ts'

export interface AskedDaemon {
  readonly daemon: Daemon
  readonly subject: Subject
  /** The daemon in words, such as `controller of nn1`. */
  readonly name: string
  readonly address: string
  readonly answer: Answer<unknown>
  /** Present for a NameNode and for its controller. */
  readonly node?: NameNodeFacts
}

/** The facts and the status of a nameservice both say where its NameNodes are. */
interface NameNodeAddresses {
  readonly nameservice: string
  readonly nameNodes: readonly { readonly id: string; readonly address: string }[]
}

export interface LocalPort extends Pick<AskedDaemon, 'daemon' | 'address'> {
  readonly port: number
  readonly ips: readonly string[]
}

/** Adds the nameservice and the host to the subjects of a finding, and names them in `about`. */
export function locate<const F extends About>(
  places: NameNodeAddresses,
  found: F,
): Omit<F, 'subjects'> & Named {
  return { ...found, ...named(found.subjects.map(one => toSubject(places, one))) }
}

export function toSubject(places: NameNodeAddresses, { kind, id }: SubjectRef): Subject {
  return { nameservice: places.nameservice, kind, id, host: findHostOf(places, { kind, id }) }
}

function findHostOf({ nameNodes }: NameNodeAddresses, { kind, id }: SubjectRef): string | null {
  if (id === null || kind === 'host') return id
  if (kind === 'journalnode' || kind === 'server') return hostOf(id)
  const node = isAtNameNode({ kind, id }) ? nameNodes.find(one => one.id === id) : undefined
  return node === undefined ? null : hostOf(node.address)
}

export function listDaemons(facts: NameserviceFacts): readonly AskedDaemon[] {
  const { nameNodes, journalNodes = [], coordinationServers } = facts
  const identify = (daemon: Daemon, id: string, name: string) => {
    return { daemon, name, subject: toSubject(facts, { kind: daemon, id }) }
  }
  return [
    ...nameNodes.flatMap((node): readonly AskedDaemon[] => {
      const { id, address, status: answer, controller } = node
      const own = { ...identify('namenode', id, id), address, answer, node }
      if (controller === undefined) return [own]
      return [own, { ...controller, ...identify('zkfc', id, `controller of ${id}`), node }]
    }),
    ...journalNodes.map(({ address, answer }) => {
      return { ...identify('journalnode', address, `JournalNode ${address}`), address, answer }
    }),
    ...coordinationServers.map(({ address, answer }) => {
      return { ...identify('server', address, `coordination server ${address}`), address, answer }
    }),
  ]
}

/** Lists the ports of this host at which a program listens, although their daemon is silent. */
export function listSilentPorts(facts: NameserviceFacts): readonly LocalPort[] {
  return listDaemons(facts).flatMap(({ daemon, address, answer }) => {
    if (answer.kind !== 'silent' || !listListeningIps(facts, address)?.length) return []
    const { ips = [hostOf(address)] } = findHost(facts, address) ?? {}
    return { daemon, address, port: portOf(address), ips }
  })
}
