/**
 * A simulated disk, which tracks both what programs see and what would survive a power loss.
 *
 * Each directory has visible entries and durable entries. Changes to entries are appended to one
 * log per disk, and `syncDirectory` makes the changes to one directory durable. After a power loss,
 * a random number of the oldest unsynced changes survive, as in a journaling file system.
 * `SimInode` simulates the content of files. A test can inject faults by setting this object's
 * fields, by calling `fail` or `hang`, or with the `onOperation` hook.
 */
import { DiskError, type Disk, type OpenMode } from '@baton/runtime'
import { applyTo, makeDurable, SimDirectory } from './sim-directory.ts'
import type { NameChange, SimNode } from './sim-directory.ts'
import { sampleSurvivors, SimInode } from './sim-inode.ts'
import type { SimRandom } from './sim-random.ts'
import type { Machine, Owner, World } from './world.ts'

export type DiskOperationKind =
  | 'open'
  | 'size'
  | 'read'
  | 'append'
  | 'write'
  | 'sync'
  | 'truncate'
  | 'close'
  | 'rename'
  | 'link'
  | 'remove'
  | 'removeDirectory'
  | 'list'
  | 'makeDirectory'
  | 'syncDirectory'
  | 'stat'
  | 'isFull'
  | 'lock'

export interface DiskOperation {
  readonly kind: DiskOperationKind
  /** The path on this disk, without the mount point. */
  readonly path: string
  readonly host: Machine
  /** The sequence number of the operation on this disk, starting at 0. */
  readonly index: number
}

export interface DiskLatency {
  readonly minMs: number
  readonly maxMs: number
  readonly syncMinMs: number
  readonly syncMaxMs: number
}

export interface DiskFault {
  readonly code: string
  /** The kinds of operations that fail. If absent, all kinds fail. */
  readonly kinds?: readonly DiskOperationKind[]
  /** Only paths that contain this text fail. If absent, all paths fail. */
  readonly pathPart?: string
  /**
   * The number of matching operations that fail before the fault ends. If absent, they all fail.
   */
  readonly times?: number
}

interface Location {
  readonly directory: SimDirectory
  readonly name: string
  readonly node: SimNode | undefined
}

const WRITING = new Set<DiskOperationKind>([
  'append',
  'write',
  'truncate',
  'rename',
  'link',
  'remove',
  'removeDirectory',
  'makeDirectory',
])

export class SimDisk {
  readonly sim: World
  readonly name: string
  latency: DiskLatency = { minMs: 0.01, maxMs: 0.1, syncMinMs: 0.1, syncMaxMs: 2 }
  capacityBytes = Number.POSITIVE_INFINITY
  readOnly = false
  /**
   * A hook that is called before each disk operation takes effect. If the hook returns an error
   * code, the operation fails with that code.
   */
  onOperation: ((operation: DiskOperation) => string | undefined) | undefined
  operationCount = 0
  readonly #root = new SimDirectory()
  #nameChanges: NameChange[] = []
  readonly #locks = new Map<SimInode, Owner>()
  #faults: (DiskFault & { left: number })[] = []
  #hangCount = 0
  /** The operations that became due while the disk hung, oldest first. */
  readonly #held: (() => void)[] = []
  readonly random: SimRandom

  constructor(sim: World, name: string) {
    this.sim = sim
    this.name = name
    this.random = sim.random.fork(`disk/${name}`)
  }

  // The following methods let tests inject faults, and inspect or prepare the disk.

  /** Makes matching operations fail. Returns a function that removes the fault. */
  fail(fault: DiskFault): () => void {
    const entry = { ...fault, left: fault.times ?? Number.POSITIVE_INFINITY }
    this.#faults.push(entry)
    return () => {
      this.#faults = this.#faults.filter(other => other !== entry)
    }
  }

  /**
   * Makes the disk hang: no operation takes effect or fails. Returns a function that ends the hang,
   * after which the waiting operations complete in order.
   */
  hang(): () => void {
    let isOver = false
    this.#hangCount++
    this.sim.note(`disk ${this.name}`, 'hangs')
    return () => {
      if (isOver) return
      isOver = true
      this.#hangCount--
      this.#completeHeld()
    }
  }

  #completeHeld(): void {
    this.sim.event(0, () => {
      if (this.#hangCount > 0 || this.#held.length === 0) return
      this.#completeHeld()
      this.#held.shift()?.()
    })
  }

  setLatency(latency: Partial<DiskLatency>): void {
    this.latency = { ...this.latency, ...latency }
  }

  /** Returns the content that programs currently see, or undefined if there is no such file. */
  peek(path: string): Uint8Array | undefined {
    const { node } = this.#find(path, path)
    return node instanceof SimInode ? node.read(0, node.size) : undefined
  }

  /** True if a power loss would leave this name to the file that has it now. */
  hasDurableName(path: string): boolean {
    const { directory, name, node } = this.#find(path, path)
    return node !== undefined && directory.durable.get(name) === node
  }

  /** Creates a file and its parent directories, all of which are immediately durable. */
  put(path: string, bytes: Uint8Array): void {
    const parts = splitIntoParts(path)
    const name = parts.pop() as string
    let directory = this.#root
    for (const part of parts) {
      const made = directory.entries.get(part) ?? new SimDirectory()
      if (!(made instanceof SimDirectory)) throw new DiskError('ENOTDIR', path)
      directory.entries.set(part, made)
      directory.durable.set(part, made)
      directory = made
    }
    const file = new SimInode()
    file.fill(bytes)
    directory.entries.set(name, file)
    directory.durable.set(name, file)
  }

  /** Like `put`, but an existing file keeps its inode, so that its open descriptors see the change. */
  overwrite(path: string, bytes: Uint8Array): void {
    const { node } = this.#find(path, path)
    if (node instanceof SimInode) node.fill(bytes)
    else this.put(path, bytes)
  }

  /** Returns the sorted paths of all files. */
  paths(): readonly string[] {
    const found: string[] = []
    const walk = (directory: SimDirectory, at: string): void => {
      for (const [name, node] of directory.entries) {
        if (node instanceof SimDirectory) walk(node, `${at}/${name}`)
        else found.push(`${at}/${name}`)
      }
    }
    walk(this.#root, '')
    return found.sort()
  }

  /** Durably removes all files, as if the disk had been replaced by an empty disk. */
  wipe(): void {
    this.#root.entries.clear()
    this.#root.durable.clear()
    this.#nameChanges = []
    this.sim.note(`disk ${this.name}`, 'wiped')
  }

  // The methods below are internal to the simulation. Their parameter `shown` is the path as the
  // program passed it, which error messages use.

  /** Completes an operation that is due: at once, or after the disk has stopped hanging. */
  whenResponsive(complete: () => void): void {
    if (this.#hangCount > 0 || this.#held.length > 0) this.#held.push(complete)
    else complete()
  }

  /** Throws a `DiskError` if an injected fault applies to this operation. */
  admit(kind: DiskOperationKind, path: string, shown: string, host: Machine): void {
    if (kind === 'isFull') return // It can hang, but never fails.
    const index = this.operationCount++
    const code = this.onOperation?.({ kind, path, host, index }) ?? this.#findFault(kind, path)
    if (code !== undefined) throw new DiskError(code, shown, `${code}: ${kind} ${shown}`)
    if (this.readOnly && WRITING.has(kind)) throw readOnlyError(shown)
  }

  #findFault(kind: DiskOperationKind, path: string): string | undefined {
    const fault = this.#faults.find(
      entry =>
        entry.left > 0 &&
        (entry.kinds?.includes(kind) ?? true) &&
        path.includes(entry.pathPart ?? ''),
    )
    if (fault === undefined) return undefined
    fault.left--
    return fault.code
  }

  /** Returns how much of a write of `bytes` bytes fits into the disk's free space. */
  room(bytes: number): number {
    if (this.capacityBytes === Number.POSITIVE_INFINITY) return bytes
    let used = 0
    for (const path of this.paths()) used += this.peek(path)?.length ?? 0
    return Math.max(0, Math.min(bytes, this.capacityBytes - used))
  }

  open(path: string, shown: string, mode: OpenMode, by: Machine): SimInode {
    const { directory, name, node } = this.#find(path, shown)
    if (node instanceof SimDirectory) throw new DiskError('EISDIR', shown)
    if (node !== undefined && mode === 'create') throw new DiskError('EEXIST', shown)
    if (this.readOnly && mode !== 'read') throw readOnlyError(shown)
    if (node !== undefined) return node
    if (mode === 'read') throw new DiskError('ENOENT', shown)
    if (this.room(1) < 1) throw new DiskError('ENOSPC', shown)
    const made = new SimInode()
    this.#change({ by, sets: [{ directory, name, node: made }] })
    return made
  }

  rename(from: string, to: string, shown: string, by: Machine): void {
    const source = this.#find(from, shown)
    const target = this.#find(to, shown)
    if (source.node === undefined) throw new DiskError('ENOENT', shown)
    if (source.node === target.node) return
    if (target.node instanceof SimDirectory) {
      if (source.node instanceof SimInode) throw new DiskError('EISDIR', shown)
      if (target.node.entries.size > 0) throw new DiskError('ENOTEMPTY', shown)
    } else if (target.node !== undefined && source.node instanceof SimDirectory) {
      throw new DiskError('ENOTDIR', shown)
    }
    const gone = { directory: source.directory, name: source.name, node: undefined }
    const come = { directory: target.directory, name: target.name, node: source.node }
    this.#change({ by, sets: [gone, come] })
  }

  remove(path: string, shown: string, by: Machine): void {
    const { directory, name, node } = this.#find(path, shown)
    if (node === undefined) throw new DiskError('ENOENT', shown)
    if (node instanceof SimDirectory) throw new DiskError('EISDIR', shown)
    this.#change({ by, sets: [{ directory, name, node: undefined }] })
  }

  link(from: string, to: string, shown: string, by: Machine): void {
    const { node } = this.#find(from, shown)
    const target = this.#find(to, shown)
    if (node === undefined) throw new DiskError('ENOENT', shown)
    if (node instanceof SimDirectory) throw new DiskError('EPERM', shown)
    if (target.node !== undefined) throw new DiskError('EEXIST', shown)
    this.#change({ by, sets: [{ directory: target.directory, name: target.name, node }] })
  }

  removeDirectory(path: string, shown: string, by: Machine): void {
    const { directory, name, node } = this.#find(path, shown)
    if (node === undefined) throw new DiskError('ENOENT', shown)
    if (node instanceof SimInode) throw new DiskError('ENOTDIR', shown)
    if (node.entries.size > 0) throw new DiskError('ENOTEMPTY', shown)
    this.#change({ by, sets: [{ directory, name, node: undefined }] })
  }

  list(path: string, shown: string): readonly string[] {
    return [...this.#directory(path, shown).entries.keys()].sort()
  }

  makeDirectory(path: string, shown: string, by: Machine): void {
    let directory = this.#root
    for (const name of splitIntoParts(path)) {
      let node = directory.entries.get(name)
      if (node instanceof SimInode) throw new DiskError('EEXIST', shown)
      if (node === undefined) {
        node = new SimDirectory()
        this.#change({ by, sets: [{ directory, name, node }] })
      }
      directory = node
    }
  }

  syncDirectory(path: string, shown: string): void {
    const directory = this.#directory(path, shown)
    const touches = (change: NameChange): boolean =>
      change.sets.some(set => set.directory === directory)
    for (const change of this.#nameChanges) if (touches(change)) makeDurable(change)
    this.#nameChanges = this.#nameChanges.filter(change => !touches(change))
  }

  stat(path: string, shown: string): Awaited<ReturnType<Disk['stat']>> {
    try {
      const { node } = this.#find(path, shown)
      if (node === undefined) return undefined
      if (node instanceof SimInode) return { size: node.size, isDirectory: false }
      return { size: 0, isDirectory: true, directoryId: node.id }
    } catch (error) {
      if (error instanceof DiskError && error.code === 'ENOENT') return undefined
      throw error
    }
  }

  isNamed(path: string, inode: SimInode): boolean {
    try {
      return this.#find(path, path).node === inode
    } catch (error) {
      if (error instanceof DiskError) return false
      throw error
    }
  }

  lock(path: string, shown: string, owner: Owner): SimInode {
    const inode = this.open(path, shown, 'write', owner.host)
    if (this.#locks.has(inode)) {
      throw new DiskError('ELOCKED', shown, `${shown} is locked by another process`)
    }
    this.#locks.set(inode, owner)
    return inode
  }

  unlock(inode: SimInode, owner: Owner): void {
    if (this.#locks.get(inode) === owner) this.#locks.delete(inode)
  }

  releaseLocks(owner: Owner): void {
    for (const [inode, by] of this.#locks) if (by === owner) this.#locks.delete(inode)
  }

  /**
   * Simulates a power loss of `host`, which has this disk mounted. Only the unsynced changes that
   * this host made can be lost.
   */
  losePower(host: Machine): void {
    const own = this.#nameChanges.filter(change => change.by === host)
    const others = this.#nameChanges.filter(change => change.by !== host)
    const keptCount = sampleSurvivors(own.length, this.random)
    const kept = new Set<NameChange>([...own.slice(0, keptCount), ...others])
    const surviving = this.#nameChanges.filter(change => kept.has(change))
    for (const inode of this.#inodes()) inode.losePower(host, this.random)
    for (const directory of this.#directories()) {
      directory.entries.clear()
      for (const [name, node] of directory.durable) directory.entries.set(name, node)
    }
    for (const change of surviving) {
      applyTo(change, directory => directory.entries)
      if (change.by === host) makeDurable(change)
    }
    this.#nameChanges = others
    this.sim.note(`disk ${this.name}`, 'power lost', own.length - keptCount)
  }

  #change(change: NameChange): void {
    this.#nameChanges.push(change)
    applyTo(change, directory => directory.entries)
  }

  #find(path: string, shown: string): Location {
    const parts = splitIntoParts(path)
    const name = parts.pop()
    if (name === undefined) return { directory: this.#root, name: '', node: this.#root }
    const directory = this.#walk(parts, shown)
    return { directory, name, node: directory.entries.get(name) }
  }

  #directory(path: string, shown: string): SimDirectory {
    return this.#walk(splitIntoParts(path), shown)
  }

  #walk(parts: readonly string[], shown: string): SimDirectory {
    let directory = this.#root
    for (const part of parts) {
      const node = directory.entries.get(part)
      if (node === undefined) throw new DiskError('ENOENT', shown)
      if (node instanceof SimInode) throw new DiskError('ENOTDIR', shown)
      directory = node
    }
    return directory
  }

  /**
   * Returns every file and directory that is still in use on this disk. That includes those that
   * programs can see, those that a durable directory entry refers to, and those that an unsynced
   * change to a directory refers to.
   */
  #nodes(): ReadonlySet<SimNode> {
    const found = new Set<SimNode>([this.#root])
    for (const { sets } of this.#nameChanges) {
      for (const { directory, node } of sets) {
        found.add(directory)
        if (node !== undefined) found.add(node)
      }
    }
    // This loop walks the whole tree: it adds the children of each directory to `found`, and a loop
    // over a Set also visits the elements that are added while it runs.
    for (const node of found) {
      if (node instanceof SimInode) continue
      for (const child of node.entries.values()) found.add(child)
      for (const child of node.durable.values()) found.add(child)
    }
    return found
  }

  #inodes(): readonly SimInode[] {
    return [...this.#nodes()].filter(node => node instanceof SimInode)
  }

  #directories(): readonly SimDirectory[] {
    return [...this.#nodes()].filter(node => node instanceof SimDirectory)
  }
}

function readOnlyError(shown: string): DiskError {
  return new DiskError('EROFS', shown, `EROFS: ${shown} is on a read-only file system`)
}

export function splitIntoParts(path: string): string[] {
  const parts: string[] = []
  for (const part of path.split('/')) {
    if (part === '' || part === '.') continue
    if (part === '..') parts.pop()
    else parts.push(part)
  }
  return parts
}
