/*
 * Parses HotSpot's `hsperfdata` file, which `jstat` reads too. It is current even during a collection,
 * when no port of the JVM answers. The layout is in OpenJDK's `perfMemory.hpp`.
 */

export interface JvmCounters {
  /** The JVM's own clock, which stands still while the process is stopped. */
  readonly ticks: number
  /** For how long collections have halted the JVM since its start, including a running one. */
  readonly pausedMs: number
  /** How full the old generation is, from 0 to 1. */
  readonly oldShare: number
  /** When the last collection of the old generation ended. */
  readonly oldEndTicks: number
}

const MAGIC = 0xcafec0c0
const PROLOGUE_BYTES = 32
const ENTRY_BYTES_MIN = 20
const LONG = 'J'.charCodeAt(0)

/** Returns undefined if the file is damaged, or if it does not tell the pauses. */
export function parseJvmCounters(file: Buffer): JvmCounters | undefined {
  if (file.length < PROLOGUE_BYTES || file.readUInt32BE(0) !== MAGIC) return undefined
  // This collector counts its concurrent work as collection time.
  if (file.includes('Shenandoah full')) return undefined
  const counters = readNumbers(file)
  const read = (name: string): number => counters.get(`sun.${name}`) ?? 0
  const [ticks, frequency] = [read('os.hrt.ticks'), read('os.hrt.frequency')]
  if (ticks === 0 || frequency === 0) return undefined
  let pausedTicks = 0
  for (const collector of ['gc.collector.0', 'gc.collector.1', 'gc.collector.2']) {
    const begun = read(`${collector}.lastEntryTime`)
    const isRunning = begun > read(`${collector}.lastExitTime`)
    pausedTicks += read(`${collector}.time`) + (isRunning ? Math.max(0, ticks - begun) : 0)
  }
  const old = 'gc.generation.1.space.0'
  const oldShare = read(`${old}.used`) / (read(`${old}.maxCapacity`) || Infinity)
  const oldEndTicks = read('gc.collector.1.lastExitTime')
  return { ticks, pausedMs: (1000 * pausedTicks) / frequency, oldShare, oldEndTicks }
}

function readNumbers(file: Buffer): ReadonlyMap<string, number> {
  const view = new DataView(file.buffer, file.byteOffset, file.length)
  const isLittleEndian = file[4] === 1
  const offset = (at: number): number => view.getUint32(at, isLittleEndian)
  const numbers = new Map<string, number>()
  let at = offset(24)
  for (; at + ENTRY_BYTES_MIN <= file.length && offset(at) >= ENTRY_BYTES_MIN; at += offset(at)) {
    const [nameAt, valueAt] = [at + offset(at + 4), at + offset(at + 16)]
    if (file[at + 12] !== LONG || valueAt + 8 > file.length) continue
    const name = file.toString('latin1', nameAt, file.indexOf(0, nameAt))
    numbers.set(name, Number(view.getBigInt64(valueAt, isLittleEndian)))
  }
  return numbers
}
