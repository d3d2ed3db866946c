/** Compares the answers of the servers in `ha.zookeeper.quorum`, which must be one ensemble. */
import { hostOf, modeOf, portOf, valueOf } from '../facts/answers.ts'
import type { CoordinationServerFacts, Gap, NameserviceFacts } from '../facts/facts.ts'

export function isStandalone({ answer }: CoordinationServerFacts): boolean {
  return valueOf(answer)?.mode === 'standalone'
}

/** True if several addresses claim to decide the order of the writes. */
export function hasRivalModes(servers: readonly CoordinationServerFacts[]): boolean {
  const leading = servers.filter(one => isStandalone(one) || modeOf(one) === 'leader')
  return leading.length > 1
}

/** Finds the servers that in `after` still lack a zxid that a server had in `before`. */
export function findGap(
  before: readonly CoordinationServerFacts[],
  after: readonly CoordinationServerFacts[],
): Gap | undefined {
  // A new leader reports the first zxid of its epoch, which is no write.
  const [newest] = listZxids(before)
    .filter(({ zxid }) => BigInt.asUintN(32, zxid) !== 0n)
    .toSorted((one, other) => Number(other.zxid - one.zxid))
  if (newest === undefined) return undefined
  const behind = listZxids(after).flatMap(({ address, zxid }) =>
    zxid < newest.zxid ? address : [],
  )
  return behind.length === 0 ? undefined : { ahead: newest.address, behind }
}

function listZxids(
  servers: readonly CoordinationServerFacts[],
): readonly { readonly address: string; readonly zxid: bigint }[] {
  return servers.flatMap(({ address, answer }) => {
    const { zxid = '' } = valueOf(answer) ?? {}
    return /^0x[\da-f]+$/.test(zxid) ? { address, zxid: BigInt(zxid) } : []
  })
}

export function describeSplit(facts: NameserviceFacts): string | undefined {
  const { listed = [], gap, areInStep = false } = facts.ensemble ?? {}
  const standalone = listed.filter(isStandalone)
  const [alone] = standalone
  if (alone === undefined) {
    return (
      gap &&
      `the writes of ${gap.ahead} do not reach ${gap.behind.join(', ')}, so they are in separate ensembles`
    )
  }
  const isRival = (other: CoordinationServerFacts): boolean =>
    other.answer.kind === 'answered' &&
    !haveSameAddress(facts, other, alone) &&
    !(areInStep && isStandalone(other))
  if (gap === undefined && !listed.some(isRival)) return undefined
  return `${joinAddresses(standalone)} ${standalone.length === 1 ? 'runs' : 'run'} standalone, apart from the other servers`
}

export function haveSameAddress(
  { hosts = [] }: NameserviceFacts,
  { address: one }: CoordinationServerFacts,
  { address: other }: CoordinationServerFacts,
): boolean {
  const aliases = hosts.find(({ names }) => names.includes(hostOf(one)))?.names ?? [hostOf(one)]
  return portOf(one) === portOf(other) && aliases.includes(hostOf(other))
}

export function joinAddresses(servers: readonly CoordinationServerFacts[]): string {
  return servers.map(({ address }) => address).join(', ')
}
