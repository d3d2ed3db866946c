/**
 * A simulated directory. It keeps two sets of entries: those that programs currently see, and those
 * that have been synced and would survive a power loss.
 */
import type { SimInode } from './sim-inode.ts'
import type { Machine } from './world.ts'

let directoryCount = 0

export class SimDirectory {
  /** Programs only compare ids, so a number that earlier simulations have raised changes no run. */
  readonly id = String(++directoryCount)
  readonly entries = new Map<string, SimNode>()
  readonly durable = new Map<string, SimNode>()
}

export type SimNode = SimDirectory | SimInode

export interface NameChange {
  readonly by: Machine | undefined
  readonly sets: readonly {
    readonly directory: SimDirectory
    readonly name: string
    readonly node: SimNode | undefined
  }[]
}

export function makeDurable(change: NameChange): void {
  applyTo(change, directory => directory.durable)
}

export function applyTo(
  change: NameChange,
  names: (directory: SimDirectory) => Map<string, SimNode>,
) {
  for (const { directory, name, node } of change.sets) {
    if (node === undefined) names(directory).delete(name)
    else names(directory).set(name, node)
  }
}
