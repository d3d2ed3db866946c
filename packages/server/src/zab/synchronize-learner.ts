/**
 * Sends a learner the leader's history, as planned by `learner-sync.ts` (ZooKeeper 3.9
 * `LearnerHandler.syncFollower`). Txns from memory are sent at once. Log files and snapshots are
 * sent in chunks, as fast as the learner reads them, and newer packets are queued behind them.
 */
import { PacketType, writeQuorumPacket, Writer } from '@baton/jute'
import { formatAddress } from '@baton/runtime'
import type { LearnerCnxn } from './learner-cnxn.ts'
import { writeSnapshotStream } from '../storage/snapshots/snapshot-stream.ts'
import type { QuorumVerifier } from '../core/membership/quorum-verifier.ts'
import { formatMemberships } from '../core/membership/served-memberships.ts'
import { needsLog, planSync, type SyncPlan, type SyncView } from '../core/zab/learner-sync.ts'
import { formatZxid } from '../core/tree/zxid.ts'
import type { PeerContext } from './peer-context.ts'

type Send = (bytes: Buffer) => Promise<void>

/** The learner to synchronize. */
export interface Synchronized {
  readonly cnxn: LearnerCnxn
  readonly peerZxid: number
  readonly peerBaseZxid: number
  readonly needsSnapshot?: true
  readonly upToZxid: number
  readonly lists: readonly QuorumVerifier[]
  /** Called when the learner has accepted a chunk. */
  readonly onPiece: () => void
}

const PIECE_BYTES = 256 * 1024
const NO_DATA = null

export function synchronizeLearner(context: PeerContext, learner: Synchronized): void {
  const { cnxn, peerZxid, peerBaseZxid, upToZxid } = learner
  const lists = Buffer.from(formatMemberships(learner.lists))
  const { log, quorum } = context
  const view: SyncView = {
    upToZxid,
    peerBaseZxid,
    recent: log.recent,
    log: undefined,
    logBytes: undefined,
    snapshotBytes: log.store.newestSnapshotBytes,
    snapshotSizeFactor: quorum.snapshotSizeFactor,
    isLogStuck: context.diskWatch.isHung || context.fullDisk.isLogWaiting,
    forceSnapshotSync: quorum.forceSnapshotSync || learner.needsSnapshot === true,
  }
  if (!needsLog(peerZxid, view)) {
    const plan = planSync(peerZxid, view)
    logPlan(context, cnxn, peerZxid, plan)
    if (plan.kind === 'diff' || plan.kind === 'trunc+diff') {
      cnxn.send(openingType(plan), plan.packetZxid, lists)
      return sendFromMemory(context, cnxn, plan.fromZxid, upToZxid)
    }
    return stream(context, learner, send =>
      throttled(context, 'snap', () => sendTree(context, send, { upToZxid, lists })),
    )
  }
  stream(context, learner, async send => {
    const located = await log.store.locate(peerZxid)
    // The plan needs both the position of the learner's zxid and the size of the log after it.
    const plan = planSync(peerZxid, {
      ...view,
      log: located,
      logBytes: log.store.logBytesSince(peerZxid),
    })
    logPlan(context, cnxn, peerZxid, plan)
    if (plan.kind === 'snap') {
      return throttled(context, 'snap', () => sendTree(context, send, { upToZxid, lists }))
    }
    await throttled(context, 'diff', async () => {
      await send(packet(openingType(plan), plan.packetZxid, lists))
      await sendLogged(context, send, plan.fromZxid, upToZxid)
    })
  })
}

function openingType(plan: Exclude<SyncPlan, { kind: 'snap' }>): number {
  return plan.kind === 'diff' || plan.kind === 'diff-from-log' ? PacketType.diff : PacketType.trunc
}

function logPlan(context: PeerContext, cnxn: LearnerCnxn, peerZxid: number, plan: SyncPlan): void {
  const peer = formatAddress(cnxn.remote)
  const reason = plan.kind === 'snap' ? plan.reason : undefined
  const fields = { peer, peerZxid: formatZxid(peerZxid), kind: plan.kind, reason }
  context.logger.info(fields, 'sending the history to a learner')
  const { metrics } = context.serving
  if (plan.kind === 'snap') metrics.snapCount++
  else metrics.diffCount++
}

function sendFromMemory(
  { log }: PeerContext,
  cnxn: LearnerCnxn,
  fromZxid: number,
  upToZxid: number,
): void {
  for (const { zxid, bytes } of log.recent.range(fromZxid, upToZxid)) {
    cnxn.send(PacketType.proposal, zxid, bytes)
    cnxn.send(PacketType.commit, zxid)
  }
}

/**
 * Sends a long transfer, such as a snapshot, to the learner. If the transfer fails, logs an error,
 * unless the learner's connection has already closed.
 */
function stream(
  { logger }: PeerContext,
  { cnxn, onPiece }: Synchronized,
  write: (send: Send) => Promise<void>,
): void {
  const streaming = cnxn.stream(send =>
    write(async bytes => {
      await send(bytes)
      onPiece()
    }),
  )
  streaming.catch((error: Error) => {
    if (cnxn.isClosed) return
    const fields = { peer: formatAddress(cnxn.remote), error: error.message }
    logger.error(fields, 'a learner could not be synchronized')
    cnxn.close('the leader could not send its history')
  })
}

/**
 * Runs a snapshot or log transfer to a learner. Throws if too many transfers are running, and the
 * learner then retries (ZooKeeper's `LearnerSyncThrottler`).
 */
async function throttled(
  { syncs, serving }: PeerContext,
  kind: 'snap' | 'diff',
  run: () => Promise<void>,
): Promise<void> {
  const sync = syncs[kind]
  if (sync.count >= sync.max)
    throw new Error(`${sync.max} learners are already receiving a ${kind}`)
  sync.count++
  const { snapsInFlight, diffsInFlight } = serving.metrics
  const inFlight = kind === 'snap' ? snapsInFlight : diffsInFlight
  inFlight.add(sync.count)
  try {
    await run()
  } finally {
    sync.count--
  }
}

/**
 * Sends a snapshot of the tree to a learner that must reach `upToZxid`. The tree is behind that
 * zxid if a new leader has not yet applied all of its log, and the missing txns are then sent after
 * the snapshot. The tree is ahead if more txns were committed meanwhile. The learner then applies
 * some txns twice, which is harmless.
 */
async function sendTree(
  context: PeerContext,
  send: Send,
  { upToZxid, lists }: { readonly upToZxid: number; readonly lists: Buffer },
): Promise<void> {
  const { serving, runtime } = context
  const { tree } = serving
  const zxid = Math.min(tree.lastProcessedZxid, upToZxid)
  const sessions = serving.sessions.timeouts()
  const opening = packet(PacketType.snap, zxid, lists)
  let first = true
  await writeSnapshotStream(tree, sessions, {
    clock: runtime.clock,
    send: async bytes => {
      if (first) await send(opening)
      first = false
      await send(bytes)
    },
  })
  if (zxid < upToZxid) await sendLogged(context, send, zxid, upToZxid)
}

/** Sends committed txns from the log files, each as PROPOSAL and COMMIT. */
async function sendLogged(
  { log }: PeerContext,
  send: Send,
  fromExclusive: number,
  toInclusive: number,
): Promise<void> {
  if (fromExclusive >= toInclusive) return
  let writer = new Writer(PIECE_BYTES)
  await log.store.readTxns({ fromExclusive, toInclusive }, async (zxid, bytes) => {
    writeQuorumPacket(writer, PacketType.proposal, zxid, bytes)
    writeQuorumPacket(writer, PacketType.commit, zxid, NO_DATA)
    if (writer.offset < PIECE_BYTES) return
    const piece = writer.finish()
    writer = new Writer(PIECE_BYTES)
    await send(piece)
  })
  if (writer.offset > 0) await send(writer.finish())
}

function packet(type: number, zxid: number, data: Buffer): Buffer {
  const writer = new Writer()
  writeQuorumPacket(writer, type, zxid, data)
  return writer.finish()
}
