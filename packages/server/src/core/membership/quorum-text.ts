/**
 * Parses a membership from another server's message or from a data file. The format is
 * `QuorumVerifier.text`, the same as Java's `QuorumVerifier.toString()`. The writer has already
 * validated it, so this reads only what is needed to count quorums and to reach the servers.
 */
import { hierarchical, majority } from './quorum-verifier.ts'
import type { QuorumGroups, QuorumServer, QuorumVerifier } from './quorum-verifier.ts'
import { readServerLine } from './server-line.ts'

const LINE = /^(server|group|weight|version)(?:\.(\d{1,19}))?\s*=\s*(\S+)$/

export interface MembershipText extends QuorumGroups {
  readonly servers: readonly QuorumServer[]
  readonly version: number
}

/**
 * Parses the lines of a membership without checking that they are consistent. Returns undefined if
 * a `server.N` line is invalid.
 */
export function parseMembershipText(text: string): MembershipText | undefined {
  const servers: QuorumServer[] = []
  const groups = new Map<number, readonly number[]>()
  const weights = new Map<number, number>()
  let version = 0
  for (const line of text.split('\n')) {
    const [, key, digits, value = ''] = LINE.exec(line.trim()) ?? []
    const id = Number(digits)
    if (key === 'group') groups.set(id, value.split(':').map(Number))
    else if (key === 'weight') weights.set(id, Number(value))
    else if (key === 'version') version = Number.parseInt(value, 16)
    else if (key === 'server') {
      const server = parseServer(id, value)
      if (server === undefined) return undefined
      servers.push(server)
    }
  }
  return { servers, groups, weights, version }
}

/** Parses a membership. Returns undefined if the text is invalid or has no voter. */
export function readQuorumText(text: string): QuorumVerifier | undefined {
  const read = parseMembershipText(text)
  return read && toVerifier(read)
}

/**
 * Like `readQuorumText`, for commands that judge a running ensemble. Apache ZooKeeper also accepts
 * an observer or a removed server in a group. With the weight 0, it changes no quorum, and is left out.
 */
export function readQuorumRule(text: string): QuorumVerifier | undefined {
  const read = parseMembershipText(text)
  if (read === undefined) return undefined
  const counts = (sid: number): boolean =>
    read.weights.get(sid) !== 0 || read.servers.some(one => one.sid === sid && !one.observer)
  return toVerifier({
    ...read,
    groups: new Map([...read.groups].map(([group, sids]) => [group, sids.filter(counts)])),
    weights: new Map([...read.weights].filter(([sid]) => counts(sid))),
  })
}

function toVerifier(read: MembershipText): QuorumVerifier | undefined {
  const { servers, groups, version } = read
  const voters = servers.filter(({ observer }) => !observer).map(({ sid }) => sid)
  if (voters.length === 0 || new Set(servers.map(({ sid }) => sid)).size < servers.length) {
    return undefined
  }
  if (groups.size === 0) return majority(servers, version)
  const grouped = [...groups.values()].flat().sort((a, b) => a - b)
  const isWhole = grouped.join() === voters.sort((a, b) => a - b).join()
  return isWhole ? hierarchical(servers, read, version) : undefined
}

function parseServer(sid: number, value: string): QuorumServer | undefined {
  try {
    const { addresses, observer, clientAddress, secureAddress } = readServerLine(value)
    const [first, ...others] = addresses
    const more = others.length === 0 ? {} : { otherAddresses: others }
    return {
      sid,
      ...first,
      ...more,
      ...(secureAddress && { secureAddress }),
      clientAddress,
      observer,
    }
  } catch (error) {
    if (error instanceof RangeError) return undefined
    throw error
  }
}
