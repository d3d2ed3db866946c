/** Compares the answers of the servers in `ha.zookeeper.quorum`, which must be one ensemble. */
import { valueOf } from '../facts/answers.ts'
import type { CoordinationServerFacts, Gap } from '../facts/facts.ts'

export function isStandalone({ answer }: CoordinationServerFacts): boolean {
  return valueOf(answer)?.mode === 'standalone'
}

/** True if several addresses claim to decide the order of the writes. */
export function hasRivalModes(servers: readonly CoordinationServerFacts[]): boolean {
  const leading = servers.filter(one => isStandalone(one) || valueOf(one.answer)?.mode === 'leader')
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
