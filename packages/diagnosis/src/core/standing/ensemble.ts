/** Compares the answers of the servers in `ha.zookeeper.quorum`, which must be one ensemble. */
import { maxOf } from '@baton/runtime'
import { zxidOf, hostOf, modeOf, portOf, valueOf } from '../facts/answers.ts'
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
  const written = before.filter(one => (zxidOf(one) ?? 0) % 2 ** 32 > 0)
  const newest = maxOf(written.flatMap(one => zxidOf(one) ?? []))
  const ahead = written.find(one => zxidOf(one) === newest)?.address
  const behind = after.filter(one => (zxidOf(one) ?? newest) < newest).map(({ address }) => address)
  return ahead === undefined || behind.length === 0 ? undefined : { ahead, behind }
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
