/** Decides which coordination servers could vote. Their own lists say which of them do. */
import { hasDiskFault, valueOf } from '../facts/answers.ts'
import type { CoordinationServerFacts } from '../facts/facts.ts'
import type { Member } from '../../spare/cluster.ts'

export function viewServers(
  servers: readonly CoordinationServerFacts[],
  isHere: (server: CoordinationServerFacts) => boolean,
  isSplit = false,
): readonly Member[] {
  const voters = servers.filter(({ answer }) => valueOf(answer)?.mode !== 'observer')
  return servers.map((server): Member => {
    const { address, software, answer, isUnlisted } = server
    const isRefusing = answer.kind === 'withheld'
    const fault = findFault(server, voters.length) ?? (isSplit && 'may belong to another ensemble')
    return {
      address,
      isHere: isHere(server),
      isBaton: isRefusing ? undefined : software?.implementation === 'baton',
      isVoter: voters.includes(server),
      isLeader: valueOf(answer)?.mode === 'leader',
      isRefusing,
      ...(isUnlisted && { isUnlisted }),
      ...(fault && { fault }),
    }
  })
}

function findFault(server: CoordinationServerFacts, voterCount: number): string | undefined {
  const { answer } = server
  if (answer.kind === 'withheld') return `does not tell this caller its state (${answer.why})`
  if (answer.kind === 'silent') return `does not report its state (${answer.why})`
  if (hasDiskFault(server)) return 'cannot write to its disk'
  const mode = answer.value?.mode ?? ''
  const serves =
    ['leader', 'follower', 'observer'].includes(mode) || (mode === 'standalone' && voterCount === 1)
  return serves ? undefined : 'is not in a quorum'
}
