/** Predicts how the next writer would recover the last segment. */
import { formatAddress, maxOf } from '@baton/runtime'
import { chooseSegment } from '../core/writer/segment-recovery-comparator.ts'
import type { PeerJournal } from '../journal-node/sync/journal-peers.ts'
import type { RecoveryChoice } from '../core/writer/segment-recovery-comparator.ts'

export interface RecoveryPlan {
  readonly epoch: number
  readonly segmentTxid: number | undefined
  readonly choice: RecoveryChoice
  readonly holders: readonly string[]
}

export function planRecovery(answered: readonly PeerJournal[]): RecoveryPlan {
  const epoch = Math.max(0, maxOf(answered.map(({ promisedEpoch }) => promisedEpoch))) + 1
  const starts = answered.flatMap(({ logs }) => logs.map(({ startTxId }) => startTxId))
  const segmentTxid = starts.length === 0 ? undefined : maxOf(starts)
  const candidates = answered.map((peer, node) => {
    const log = peer.logs.find(({ startTxId }) => startTxId === segmentTxid)
    const isHeld = log !== undefined && log.endTxId >= log.startTxId
    const segmentState = {
      startTxId: 0,
      endTxId: 0,
      ...log,
      isInProgress: log?.isInProgress === true,
    }
    const answer = { lastWriterEpoch: peer.writerEpoch, ...(isHeld ? { segmentState } : {}) }
    return { node, answer }
  })
  const choice = chooseSegment(candidates)
  const nodes = choice.kind === 'segment' ? choice.holders : []
  const holders = nodes.flatMap(node => {
    const peer = answered[node]
    return peer === undefined ? [] : [formatAddress(peer.address)]
  })
  return { epoch, segmentTxid, choice, holders }
}
