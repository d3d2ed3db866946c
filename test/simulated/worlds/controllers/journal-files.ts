/* Reads and replaces the files of the simulated JournalNodes, without the JournalNode's own code. */
import { JOURNAL_HOSTS } from './journal-quorum.ts'
import { markInTree } from './tree-spy.ts'

const FINALIZED = /\/current\/edits_\d+-(\d+)$/
const IN_PROGRESS = /\/current\/edits_inprogress_\d+$/
const HEADER_BYTES = 8
const OP_INVALID = 0xff
/** An op begins with its opcode, its length and its txid. */
const OP_HEAD_BYTES = 13

/** Returns the files of a host, as pairs of a path and its bytes. */
export function copyOf({ disk }) {
  return disk.paths().map(path => [path, Uint8Array.from(disk.peek(path))])
}

export function replaceFiles({ disk }, files) {
  disk.wipe()
  for (const [path, bytes] of files) disk.put(path, bytes)
}

export function lastTxidOn({ disk }) {
  const ends = disk
    .paths()
    .map(path =>
      IN_PROGRESS.test(path) ? lastTxidIn(disk.peek(path)) : Number(FINALIZED.exec(path)?.[1] ?? 0),
    )
  return Math.max(0, ...ends)
}

function lastTxidIn(bytes) {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  let txid = 0
  for (let at = HEADER_BYTES; at + OP_HEAD_BYTES <= bytes.length;) {
    const length = view.getUint32(at + 1)
    if (view.getUint8(at) === OP_INVALID || length === 0) break
    txid = Number(view.getBigUint64(at + 5))
    at += 1 + length + 4
  }
  return txid
}

const journalHosts = sim => JOURNAL_HOSTS.map(name => sim.host(name))

/** True if this JournalNode has every edit that any JournalNode has. */
export function isWhole(sim, name) {
  const host = sim.host(name)
  const own = new Set(host.disk.paths())
  return journalHosts(sim).every(
    other =>
      lastTxidOn(other) <= lastTxidOn(host) &&
      other.disk.paths().every(path => !FINALIZED.test(path) || own.has(path)),
  )
}

/** Returns the JournalNodes that have a journal which ends before the mark. */
export function listBelowMark(sim) {
  const txid = markInTree()?.txid ?? 0
  const isFormatted = ({ disk }) => disk.paths().some(path => path.endsWith('/current/VERSION'))
  return journalHosts(sim)
    .filter(host => isFormatted(host) && lastTxidOn(host) < txid)
    .map(({ name }) => name)
}

export const isMajority = names => 2 * names.length > JOURNAL_HOSTS.length
