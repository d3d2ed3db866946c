/** Decides which coordination servers vote. The ensemble's configuration outranks the site files. */
import { formatAddress, type Address } from '@baton/runtime'
import { portOf } from '../status/answers.ts'
import type { EnsembleMembers } from '../status/facts.ts'
import type { CoordinationServerStatus, NameserviceStatus } from '../status/status.ts'
import type { Member } from './cluster.ts'

/** Both functions take addresses of the form `host:port`. */
export interface Places {
  readonly isHere: (address: string) => boolean
  readonly isSameHost: (address: string, other: string) => boolean
}

const UNASKED: Member = {
  address: 'a further server',
  fault: 'is not in ha.zookeeper.quorum',
  isHere: false,
  isBaton: undefined,
  isVoter: true,
  isUnlisted: true,
  isUnasked: true,
}

export function viewServers(
  { coordinationServers: servers, findings }: NameserviceStatus,
  ensemble: EnsembleMembers | undefined,
  places: Places,
): readonly Member[] {
  const listed = servers.filter(({ mode }) => mode !== 'observer')
  const identified = ensemble && identifyVoters(listed, ensemble, places)
  const voters = identified ?? listed
  const voterCount = ensemble?.voterCount ?? voters.length
  const isSplit = findings.some(({ rule }) => rule === 'not-one-ensemble')
  const members = servers.map((server): Member => {
    const { address, software, isRefusing = false } = server
    const fault = findFault(server, voters.length) ?? (isSplit && 'may belong to another ensemble')
    return {
      address,
      isHere: places.isHere(address),
      isBaton: isRefusing ? undefined : software.implementation === 'baton',
      isVoter: voters.includes(server),
      isLeader: server.mode === 'leader',
      isRefusing,
      isUnlisted: identified === undefined && ensemble?.voterCount !== undefined,
      ...(fault && { fault }),
    }
  })
  // Voters that were not asked enlarge the majority too.
  return [...members, ...Array.from({ length: voterCount - voters.length }, () => UNASKED)]
}

/**
 * Finds each voter among the servers that were asked, so that the rest are known to be retired or
 * repeated. Returns undefined if that fails, as when zoo.cfg uses the names of another network.
 */
function identifyVoters(
  asked: readonly CoordinationServerStatus[],
  { servers, voterCount }: EnsembleMembers,
  { isSameHost }: Places,
): readonly CoordinationServerStatus[] | undefined {
  // The port is 0 if the configuration does not contain it.
  const isAt = (voter: Address, address: string): boolean =>
    isSameHost(formatAddress(voter), address) && [0, portOf(address)].includes(voter.port)
  const found = new Set(servers.flatMap(voter => asked.find(one => isAt(voter, one.address)) ?? []))
  return found.size === voterCount && servers.length === voterCount ? [...found] : undefined
}

function findFault(
  { mode, silence, isRefusing, isDiskFull, isDiskHung }: CoordinationServerStatus,
  voterCount: number,
): string | undefined {
  if (isRefusing) return `does not tell this caller its state (${silence})`
  if (silence !== undefined) return `does not report its state (${silence})`
  if (isDiskFull || isDiskHung) return 'cannot write to its disk'
  const votes =
    mode === 'leader' || mode === 'follower' || (mode === 'standalone' && voterCount === 1)
  return votes ? undefined : 'is not in a quorum'
}
