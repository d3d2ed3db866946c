/**
 * Parses the lines of zoo.cfg that define the ensemble (ZooKeeper 3.9
 * `QuorumPeerConfig.parseDynamicConfig`):
 *
 *   server.N=…              see server-line.ts; N is the number in the server's file `myid`
 *   group.N=sid[:sid]...    weight.N=weight
 */
import { formatAddress, sameAddress } from '@baton/runtime'
import type { Property } from '@baton/runtime'
import { addressesOf, hierarchical, majority, SID_MAX } from './quorum-verifier.ts'
import type { QuorumGroups, QuorumServer, QuorumVerifier } from './quorum-verifier.ts'
import { readServerLine } from './server-line.ts'

const WEIGHT_MAX = 1_000_000

/** Reports a problem in the file. `line` is 0 if the problem belongs to no single line. */
/** Reports an error. `key` is needed only if `line` is 0, which means that the line is unknown. */
export type Report = (line: number, text: string, key?: string, remedy?: string) => void

export interface ServerLines {
  /** The servers, by id. */
  readonly servers: ReadonlyMap<number, QuorumServer>
  /**
   * The `group.N` and `weight.N` settings. Undefined if there are none, in which case a quorum is a
   * simple majority.
   */
  readonly groups: QuorumGroups | undefined
  /**
   * The ids of the servers whose `server.N` line has a client port but no client host. ZooKeeper
   * binds such a port on all interfaces.
   */
  readonly anyClientHost: ReadonlySet<number>
  /** The same for the TLS port. */
  readonly anySecureHost: ReadonlySet<number>
  readonly lines: ReadonlyMap<number, number>
}

export function isServerKey(key: string): boolean {
  return /^(server|group|weight)\./.test(key)
}

export function readServerLines(properties: readonly Property[], report: Report): ServerLines {
  const read = {
    servers: new Map<number, QuorumServer>(),
    groups: new Map<number, number[]>(),
    weights: new Map<number, number>(),
    anyClientHost: new Set<number>(),
    anySecureHost: new Set<number>(),
    lines: new Map<number, number>(),
  }
  const seen = new Map<string, number>()
  for (const property of properties) {
    const { key, value, line } = property
    const [, kind = '', digits = ''] = /^(\w+)\.(\d{1,16})$/.exec(key) ?? []
    const name = `${kind}.${Number(digits)}`
    const before = seen.get(name)
    try {
      if (digits === '') throw new RangeError('expected a number after the dot')
      if (before !== undefined)
        throw new RangeError(`line ${before} has the same key; remove one of the two lines`)
      seen.set(name, line)
      READERS[kind]?.(read, Number(digits), property)
    } catch (error) {
      if (!(error instanceof RangeError)) throw error
      report(line, `${key}=${value}: ${error.message}`)
    }
  }
  reportSharedAddresses(read, report)
  const { groups, weights, ...rest } = read
  const grouped = groups.size > 0 || weights.size > 0
  return { ...rest, groups: grouped ? { groups, weights } : undefined }
}

interface Draft {
  readonly servers: Map<number, QuorumServer>
  readonly groups: Map<number, number[]>
  readonly weights: Map<number, number>
  readonly anyClientHost: Set<number>
  readonly anySecureHost: Set<number>
  readonly lines: Map<number, number>
}

const READERS: Readonly<Record<string, (draft: Draft, id: number, line: Property) => void>> = {
  server(draft, sid, { value, line }) {
    if (sid > SID_MAX) throw new RangeError(`expected server.N with N from 0 to ${SID_MAX}`)
    const read = readServerLine(value)
    const { addresses, observer, clientAddress, secureAddress } = read
    const [first, ...others] = addresses
    if (read.hasSurplus) {
      throw new RangeError('expected at most two ";", before the client port and the TLS port')
    }
    if (addresses.some(way => sameAddress(way.quorumAddress, way.electionAddress))) {
      throw new RangeError('the quorum port and the election port must differ')
    }
    if (clientAddress !== undefined && !read.isClientHostNamed) draft.anyClientHost.add(sid)
    if (secureAddress !== undefined && !read.isSecureHostNamed) draft.anySecureHost.add(sid)
    const secure = secureAddress && { secureAddress }
    const more = others.length === 0 ? {} : { otherAddresses: others }
    draft.servers.set(sid, { sid, ...first, ...more, ...secure, clientAddress, observer })
    draft.lines.set(sid, line)
  },
  group(draft, id, { value }) {
    if (!/^\d+(:\d+)*$/.test(value))
      throw new RangeError('expected server ids with ":" between them')
    draft.groups.set(id, value.split(':').map(Number))
  },
  weight(draft, sid, { value }) {
    const weight = Number(value)
    if (!/^\d+$/.test(value) || weight > WEIGHT_MAX) {
      throw new RangeError(`expected a whole number from 0 to ${WEIGHT_MAX}`)
    }
    draft.weights.set(sid, weight)
  },
}

/** Builds the quorum verifier for these lines. Returns undefined after reporting a problem. */
export function membershipOf(
  { servers, groups }: Pick<ServerLines, 'servers' | 'groups'>,
  version: number,
  report: (text: string) => void,
): QuorumVerifier | undefined {
  const all = [...servers.values()]
  if (groups === undefined) return majority(all, version)
  const voters = new Set(all.filter(({ observer }) => !observer).map(({ sid }) => sid))
  const problems = groupProblems(groups, voters)
  for (const problem of problems) report(problem)
  return problems.length === 0 ? hierarchical(all, groups, version) : undefined
}

/** Checks that every voter is in exactly one group, and that groups contain only voters. */
function groupProblems(
  { groups, weights }: QuorumGroups,
  voters: ReadonlySet<number>,
): readonly string[] {
  const problems: string[] = []
  const groupOf = new Map<number, number>()
  for (const [group, sids] of groups) {
    for (const sid of sids) {
      const other = groupOf.get(sid)
      if (other !== undefined) problems.push(`server ${sid} is in group.${other} already`)
      else if (!voters.has(sid)) problems.push(`server ${sid} of group.${group} does not vote`)
      groupOf.set(sid, group)
    }
  }
  for (const sid of voters) {
    if (!groupOf.has(sid)) problems.push(`server.${sid} is in no group.N; weights need groups`)
  }
  if ([...voters].every(sid => weights.get(sid) === 0)) {
    problems.push('every weight is 0: no quorum could ever form')
  }
  return problems
}

/** Returns the ids of the servers that have a `weight.N` line, but do not vote. */
export function surplusWeights(
  { groups }: Pick<ServerLines, 'groups'>,
  { voters }: QuorumVerifier,
): readonly number[] {
  return [...(groups?.weights.keys() ?? [])].filter(sid => !voters.has(sid))
}

/** Reports servers that share an address, since one of them would answer for both. */
function reportSharedAddresses(draft: Draft, report: Report): void {
  const owners = new Map<string, number>()
  for (const server of draft.servers.values()) {
    const { sid } = server
    const ways = addressesOf(server)
    for (const address of ways.flatMap(way => [way.quorumAddress, way.electionAddress])) {
      const text = formatAddress(address)
      const owner = owners.get(text)
      owners.set(text, sid)
      if (owner === undefined || owner === sid) continue
      report(
        draft.lines.get(sid) ?? 0,
        `server.${sid}: ${text} is also an address of server.${owner}`,
      )
    }
  }
}
