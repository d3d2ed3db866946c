/** Packets as peers would send them, for tests of the leader's and follower's state machines. */
import { AckEpoch, encode, LearnerInfo, PacketType, type QuorumPacket } from '@baton/jute'
import type { LeaderEffect, FollowerEffect } from '../../src/core/zab/inputs-and-effects.ts'
import { majority } from '../../src/core/membership/quorum-verifier.ts'
import type { QuorumVerifier } from '../../src/core/membership/quorum-verifier.ts'
import { zxidOf } from '../../src/core/tree/zxid.ts'

export function packet(type: number, zxid = -1, data: Buffer | null = null): QuorumPacket {
  return { type, zxid, data, authinfo: null }
}

export function hello(sid: number, acceptedEpoch: number, observer = false): QuorumPacket {
  const info = { serverId: BigInt(sid), protocolVersion: 0x10000, configVersion: 0 }
  const type = observer ? PacketType.observerInfo : PacketType.followerInfo
  return packet(type, zxidOf(acceptedEpoch, 0), encode(LearnerInfo, info))
}

/** Builds ACKEPOCH. Without `baseZxid`, it is the packet of a Java learner. */
export function ackEpoch(currentEpoch: number, lastZxid: number, baseZxid?: number): QuorumPacket {
  return packet(PacketType.ackEpoch, lastZxid, encode(AckEpoch, { currentEpoch, baseZxid }))
}

export function ack(zxid: number): QuorumPacket {
  return packet(PacketType.ack, zxid)
}

export const TXN = Buffer.from('a txn')

/** Returns a configuration with the voters 1, 2, … followed by the observers. */
export function ensemble(voters: number, observers = 0): ReturnType<typeof majority> {
  return majority(
    Array.from({ length: voters + observers }, (_, at) => ({
      sid: at + 1,
      quorumAddress: { host: `s${at + 1}`, port: 2888 },
      electionAddress: { host: `s${at + 1}`, port: 3888 },
      clientAddress: undefined,
      observer: at >= voters,
    })),
    0,
  )
}

const names = new Map<number, string>(
  Object.entries(PacketType).map(([name, type]) => [type, name]),
)

/** Formats effects as text, such as `send 1,2 proposal 1:3`. */
export function words(effects: readonly (LeaderEffect | FollowerEffect)[]): string[] {
  return effects.map(effect => {
    if (effect.kind === 'send') {
      const to = 'to' in effect ? `${effect.to.join(',')} ` : ''
      return `send ${to}${names.get(effect.packet.type)} ${short(effect.packet.zxid)}`
    }
    if (effect.kind === 'saveMemberships')
      return `saveMemberships ${effect.epoch} ${formatVoterSets(effect.lists)}`
    const several = 'lists' in effect && effect.lists.length > 1
    return Object.entries(effect)
      .filter(([key]) => key !== 'data' && key !== 'packet' && key !== 'lists')
      .map(([key, value]) => (/zxid/i.test(key) ? short(value as number) : String(value)))
      .concat(several ? [formatVoterSets(effect.lists)] : [])
      .join(' ')
  })
}

/**
 * Formats the voter ids of each configuration for assertions. For example, `123 and 12345` means
 * one configuration with the voters 1 to 3 and one with the voters 1 to 5.
 */
function formatVoterSets(lists: readonly QuorumVerifier[]): string {
  return lists.map(({ voters }) => [...voters].join('')).join(' and ')
}

function short(zxid: number): string {
  return zxid < 0 ? '-' : `${Math.floor(zxid / 2 ** 32)}:${zxid % 2 ** 32}`
}
