/**
 * Tells whether the current code runs inside a function that a recipe has called with a lease.
 *
 * Before Node 24, each enabled `AsyncLocalStorage` slows every `await` of the process. So all
 * recipes share one, which is disabled while no such function runs.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { Lease } from './lease.ts'

const storage = new AsyncLocalStorage<ReadonlyMap<object, Lease>>()
let runningCount = 0

/** Calls `work`, within which `leaseInScope(recipe)` returns `lease`. */
export async function runInScope<T>(
  recipe: object,
  lease: Lease,
  work: (lease: Lease) => Promise<T> | T,
): Promise<T> {
  // Released leases would pile up in a program in which each run schedules the next one.
  const outer = [...(storage.getStore() ?? [])].filter(([, one]) => !one.isReleased)
  runningCount += 1
  try {
    return await storage.run(new Map(outer).set(recipe, lease), work, lease)
  } finally {
    runningCount -= 1
    if (runningCount === 0) storage.disable()
  }
}

export function leaseInScope(recipe: object): Lease | undefined {
  return storage.getStore()?.get(recipe)
}
