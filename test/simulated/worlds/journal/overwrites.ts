/*
 * Copies an older state of the open segment over that file, as the restore of a backup does.
 *
 * A JournalNode that restarts before it has noticed and stored what its file lacks has returned from
 * an old copy, which nothing on its host reveals. So does a copy over a closed segment. The fault
 * therefore hits only open segments, one at a time. The other faults restart that JournalNode only
 * once it has stored the loss, and erase no other copy until the file has its edits back.
 */
import {
  inProgressName,
  OVERWRITTEN_FILE,
} from '../../../../packages/journal/src/journal-node/storage/jn-files.ts'

export class Overwrites {
  #world
  #directory
  /** For each JournalNode, its process, its state machine and the last effect of that. */
  #seen = new Map()
  #victim
  count = 0

  constructor(world, directory) {
    this.#world = world
    this.#directory = directory
  }

  onEffects(name, core, effects) {
    const last = effects.findLast(({ kind }) => ['storage', 'answer', 'refuse'].includes(kind))
    const { process } = this.#world.nodes.get(name)
    if (last !== undefined) this.#seen.set(name, { process, core, last })
  }

  /** The JournalNode whose segment still lacks edits, if there is one. */
  get victim() {
    if (this.#victim === undefined) return undefined
    const { name, segment } = this.#victim
    const { current, overwritten } = this.#seen.get(name).core.state
    if (current !== segment && overwritten?.isRepaired !== false) this.#victim = undefined
    return this.#victim?.name
  }

  /** The victim, while a restart would make it forget that it lacks edits. */
  get unawareVictim() {
    const name = this.victim
    if (name === undefined) return undefined
    const { disk } = this.#world.host(name)
    const { firstTxid, lastTxid, writerEpoch } = this.#seen.get(name).core.state.overwritten ?? {}
    const path = `${this.#directory}/${OVERWRITTEN_FILE}`
    const isStored =
      this.#world.unmounted.has(name) ||
      (firstTxid === this.#victim.segment.firstTxid &&
        disk.hasDurableName(path) &&
        Buffer.from(disk.peek(path))
          .toString()
          .startsWith(`${firstTxid} ${lastTxid} ${writerEpoch} `))
    return isStored ? undefined : name
  }

  /** Takes the backup, and returns the function that restores it if that is still possible. */
  backUp(name) {
    const segment = this.#openSegment(name)
    if (segment === undefined) return undefined
    const { disk } = this.#world.host(name)
    const path = `${this.#directory}/${inProgressName(segment.firstTxid)}`
    const backup = disk.peek(path)
    return () => {
      if (this.#openSegment(name) !== segment || this.victim || !this.#world.areAllWhole) return
      if (Buffer.compare(backup, disk.peek(path)) === 0) return
      disk.overwrite(path, backup)
      this.#victim = { name, segment }
      this.count += 1
      this.#world.options.count('segment overwritten')
    }
  }

  /** Returns the segment that a JournalNode has open, unless it may be closing it. */
  #openSegment(name) {
    const { process, core, last } = this.#seen.get(name) ?? {}
    if (process === undefined || process !== this.#world.nodes.get(name).process) return undefined
    return last.kind !== 'storage' || last.operation.kind === 'append'
      ? core.state.current
      : undefined
  }
}
