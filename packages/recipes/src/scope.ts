/**
 * Tells whether the current code is nested in a call that has got a recipe's lease.
 *
 * Before Node 24, each enabled `AsyncLocalStorage` slows every `await` of the process. So all
 * recipes share one, which is disabled while no function runs with a lease.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { Lease } from './lease.ts'
import { Turns } from './turns.ts'

/** The rights of the code that is nested in one call. */
export interface Holding {
  readonly lease: Lease
  /** The calls that are nested directly in this call take turns here. */
  readonly turns: Turns
  /** The turns of calls for the write lock that are nested in inner readers. */
  readonly upgrades: Turns
  /** False once the nested code has lost these rights. */
  readonly lasts: () => boolean
}

/** The scope of one call of a recipe. It has no `holding` while that call waits, or has failed. */
export class Scope {
  readonly recipe: object
  holding: Holding | undefined
  isPending = true

  constructor(recipe: object) {
    this.recipe = recipe
  }

  /** Gives `lease` to the nested code, as long as `lasts` returns true. */
  open(lease: Lease, lasts = (): boolean => !lease.isReleased, turns = new Turns()): Holding {
    this.isPending = false
    this.holding = { lease, turns, upgrades: new Turns(), lasts }
    return this.holding
  }

  get isOpen(): boolean {
    return this.holding?.lasts() === true
  }
}

const storage = new AsyncLocalStorage<readonly Scope[]>()
let runningCount = 0

/** Calls `work` inside `scopes`. */
export async function runInScopes<T>(
  scopes: readonly Scope[],
  work: () => Promise<T> | T,
): Promise<T> {
  if (scopes.length === 0) return work()
  runningCount += 1
  try {
    return await storage.run(extendedBy(scopes), work)
  } finally {
    runningCount -= 1
    if (runningCount === 0) storage.disable()
  }
}

/**
 * Puts the code that follows in the caller inside `scopes`. This is for `acquire`, which has no
 * function to call. It must be called before the first `await`.
 */
export function continueInScopes(scopes: readonly Scope[]): void {
  storage.enterWith(extendedBy(scopes))
}

/** Returns the innermost call of `recipe` whose rights the current code has. */
export function holdingInScope(recipe: object): Holding | undefined {
  return storage.getStore()?.findLast(scope => scope.recipe === recipe && scope.isOpen)?.holding
}

function extendedBy(scopes: readonly Scope[]): readonly Scope[] {
  // Closed scopes would pile up in a program in which each run schedules the next one. A call of
  // the same recipe that still waits is parallel to the new call, which is not nested in it.
  const isKept = ({ isOpen, isPending, recipe }: Scope): boolean =>
    isOpen || (isPending && !scopes.some(scope => scope.recipe === recipe))
  return [...(storage.getStore() ?? []).filter(isKept), ...scopes]
}
