/**
 * Tells which leases the current code runs under: those of the functions in which it is nested.
 * Only a function that a recipe calls has such a scope, so nothing reaches the recipe's caller.
 *
 * Before Node 24, each enabled `AsyncLocalStorage` slows every `await` of the process. So all
 * recipes share one, which is disabled while no function runs with a lease.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { ZooKeeper } from '@baton/client'
import type { Lease } from './lease.ts'
import { Turns } from './turns.ts'
import type { EndTurn } from './turns.ts'

/** The lease of one call of a recipe, as the code that is nested in that call sees it. */
export class Scope {
  readonly recipe: object
  readonly lease: Lease
  /** The calls that are nested directly in this call take turns here. */
  readonly turns: Turns
  /** The shared turns among `turns` in which those calls are nested. */
  readonly within: readonly EndTurn[]
  /** False once the function has ended. A timer that it has set still has the scope. */
  isRunning = true

  constructor(recipe: object, lease: Lease, turns = new Turns(), within: readonly EndTurn[] = []) {
    this.recipe = recipe
    this.lease = lease
    this.turns = turns
    this.within = within
  }

  /** True if nested calls share the lease. */
  get isOpen(): boolean {
    return this.isRunning && !this.lease.isReleased
  }
}

const storage = new AsyncLocalStorage<readonly Scope[]>()
let runningCount = 0

/** Calls `work` inside `scopes`. Its writes are refused once the session of a lease has ended. */
export async function runInScopes<T>(
  scopes: readonly Scope[],
  work: () => Promise<T> | T,
): Promise<T> {
  for (const { lease } of scopes) lease.zk.findCallerLock = findCallerLock
  runningCount += 1
  try {
    return await storage.run([...currentScopes(), ...scopes], work)
  } finally {
    for (const scope of scopes) scope.isRunning = false
    runningCount -= 1
    if (runningCount === 0) storage.disable()
  }
}

/** Returns the scopes of the running functions in which the caller is nested, outermost first. */
export function currentScopes(): readonly Scope[] {
  return storage.getStore()?.filter(scope => scope.isRunning) ?? []
}

/** Returns the innermost of `scopes` whose lease a call of `recipe` shares. */
export function innermost(scopes: readonly Scope[], recipe: object): Scope | undefined {
  return scopes.findLast(scope => scope.recipe === recipe && scope.isOpen)
}

function findCallerLock(zk: ZooKeeper): Lease | undefined {
  const guards = ({ isRunning, lease }: Scope): boolean =>
    isRunning && lease.zk === zk && lease.guardsWrites
  return storage.getStore()?.find(guards)?.lease
}
