import { SharedJournal } from '../../../../packages/reference-namenode/src/shared-journal.ts'
import { NAMESERVICE } from './cluster-conf.ts'
import { SHARED_EDITS } from './journal-quorum.ts'

/*
 * Reads the JournalNodes' log as the next writer would: it recovers the log, then reads it from the
 * first edit to the last. The ops are decoded independently of the code that wrote them.
 */
const READ_MS_MAX = 60_000
const RETRY_MS = 500
const START_LOG_SEGMENT = 24
const SET_XATTR = 43
/**
 * Finds the test client's entry in an encoded edit, where it is stored as an extended attribute.
 * The pattern matches the attribute's name, the protobuf tag and length of its value, and the
 * value.
 */
const ENTRY = /entry\.\d+\x1a[\x00-\x7f](e\d+)/

/**
 * Recovers the journal and reads all its edits. `segmentEpochs` maps the first txid of each segment
 * to its writer's epoch. `keepUp` restarts JournalNodes that are down.
 */
export async function readFinalLog(sim, conf, segmentEpochs, keepUp) {
  let entries
  let why = 'nothing was tried'
  const attempt = () => {
    keepUp()
    sim.host('judge').spawn('judge', async (runtime, self) => {
      const whose = { nameserviceId: NAMESERVICE, namenodeId: 'judge', user: 'judge' }
      const journal = new SharedJournal({
        runtime,
        conf: conf.with([SHARED_EDITS]),
        ...whose,
      }).open()
      try {
        await journal.recoverUnfinalizedSegments()
        const found = new Entries(segmentEpochs)
        const options = { inProgressOk: false, onlyDurable: false }
        await journal.readEdits(1, options, ({ records }) => found.take(records))
        entries = found.all
      } catch (error) {
        if (!(error instanceof Error) || error.name !== 'QuorumError') throw error
        why = error.message
        sim.schedule(sim.now + RETRY_MS, attempt)
      }
      journal.close()
      self.exit(0)
    })
  }
  attempt()
  try {
    await sim.runUntil(() => entries !== undefined, { limitMs: READ_MS_MAX })
  } catch (error) {
    const text = error instanceof Error ? error.message : String(error)
    throw new Error(`the journal cannot be read at the end: ${why}\n${text}`)
  }
  return entries ?? []
}

class Entries {
  all = []
  #segmentEpochs
  #epoch = 0

  constructor(segmentEpochs) {
    this.#segmentEpochs = segmentEpochs
  }

  /**
   * Decodes a batch of edit log ops. Each has an opcode, a length, a txid, a body and a checksum.
   */
  take(records) {
    const view = new DataView(records.buffer, records.byteOffset, records.length)
    for (let at = 0; at < records.length;) {
      const end = at + 1 + view.getUint32(at + 1) + 4
      const opcode = view.getUint8(at)
      if (opcode === START_LOG_SEGMENT) this.#begin(Number(view.getBigUint64(at + 5)))
      if (opcode === SET_XATTR) this.#add(Buffer.from(records.subarray(at, end)).toString('latin1'))
      at = end
    }
  }

  /**
   * Notes the epoch of the segment that starts at `txid`. A segment that is not in `segmentEpochs`
   * gets epoch 0, because its writer exited before it could write an edit.
   */
  #begin(txid) {
    this.#epoch = this.#segmentEpochs.get(txid) ?? 0
  }

  #add(op) {
    const entry = ENTRY.exec(op)?.[1]
    if (entry !== undefined) this.all.push({ entry, epoch: this.#epoch })
  }
}
