/**
 * Tells which leases the current code runs under: those of the functions in which it is nested.
 * Inside `run`, the code that has awaited `acquire` is nested in that call too.
 *
 * Before Node 24, each enabled `AsyncLocalStorage` slows every `await` of the process. So all
 * recipes share one, which is disabled while no function runs with a lease.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import type { ZooKeeper } from '@baton/client'
import { Followers } from './followers.ts'
import type { Lease } from './lease.ts'
import { pause } from './pause.ts'
import { Turns } from './turns.ts'
import type { EndTurn } from './turns.ts'

let scopeCount = 0

/** The lease of one call of a recipe, as the code that is nested in that call sees it. */
export class Scope {
  /** A scope has a greater number than the scopes in which it is nested. */
  readonly number = (scopeCount += 1)
  readonly recipe: object
  readonly lease: Lease
  /** The calls that are nested directly in this call take turns here. */
  readonly turns: Turns
  /** The shared turns among `turns` in which those calls are nested. */
  readonly within: readonly EndTurn[]
  /** The scope whose lease this one shares. */
  outer: Scope | undefined
  /** The scope of an `acquire` has no function, and ends with this one at the latest. */
  endsWith: Scope | undefined
  /** The number of nested functions, up to this scope's own. It is undefined without a function. */
  depth: number | undefined
  hasEnded = false

  constructor(recipe: object, lease: Lease, turns = new Turns(), within: readonly EndTurn[] = []) {
    this.recipe = recipe
    this.lease = lease
    this.turns = turns
    this.within = within
  }

  /** False once the function has ended. A timer that it has set still has the scope. */
  get isRunning(): boolean {
    return !this.hasEnded && (this.endsWith?.isRunning ?? true)
  }

  /** True if nested calls share the lease. */
  get isOpen(): boolean {
    return this.isRunning && !this.lease.isReleased
  }

  /** Calls `run` when the lease that this scope's call has returned is released. */
  onRelease(run: () => void): void {
    this.lease.onRelease(run)
  }
}

const storage = new AsyncLocalStorage<readonly Scope[]>()
const followers = new Followers<Scope>()
let runningCount = 0

/** Calls `work` inside `scopes`. Its writes are refused once the session of a lease has ended. */
export async function runInScopes<T>(
  scopes: readonly Scope[],
  work: () => Promise<T> | T,
): Promise<T> {
  const enclosing = currentScopes()
  for (const scope of scopes) {
    scope.lease.zk.findCallerLock = findCallerLock
    scope.depth = depthOf(enclosing) + 1
  }
  runningCount += 1
  try {
    return await storage.run([...enclosing, ...scopes], work)
  } finally {
    for (const scope of scopes) scope.hasEnded = true
    runningCount -= 1
    if (runningCount === 0) storage.disable()
  }
}

/**
 * Resolves with the lease of an `acquire`. If that shares the lock of one of `enclosing`, the code
 * that awaits the returned promise is inside the lease's scopes until it releases the lease.
 */
export function continueInScopes<L>(
  enclosing: readonly Scope[],
  granting: Promise<{ readonly lease: L; readonly scopes: readonly Scope[] }>,
): Promise<L> {
  if (enclosing.length === 0) return granting.then(({ lease }) => lease)
  return followers.follow(granting, ({ lease, scopes }, stop) => {
    const shared = enclosing.findLast(one => scopes.some(({ outer }) => outer === one))
    const inner = shared === undefined ? [] : scopes.filter(({ outer }) => outer !== undefined)
    if (inner.length === 0) stop()
    for (const scope of inner) {
      scope.endsWith = shared
      scope.onRelease(() => {
        scope.hasEnded = true
        if (inner.every(({ hasEnded }) => hasEnded)) stop()
      })
    }
    return { result: lease, values: inner }
  })
}

/** Returns the running scopes in which the caller is nested, outermost first. */
export function currentScopes(): readonly Scope[] {
  const scopes = new Set([...(storage.getStore() ?? []), ...followers.current])
  return [...scopes].filter(scope => scope.isRunning).toSorted((a, b) => a.number - b.number)
}

/**
 * Returns those of `enclosing` that are known to await the caller. V8's async stack trace lists the
 * functions that do, and has a frame of `runInScopes` for each function with a lease.
 */
export async function awaitingScopes(
  zk: ZooKeeper,
  enclosing: readonly Scope[],
): Promise<readonly Scope[]> {
  // The callers must first reach their `await`.
  await pause(zk, 0)
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = Infinity
  const { stack = '' } = new Error('awaiting')
  Error.stackTraceLimit = stackTraceLimit
  const frameCount = stack.split(` ${runInScopes.name} `).length - 1
  return enclosing.filter(({ depth, endsWith }) => {
    // A multi-lock that is still taking its locks awaits each of them.
    if (depth === undefined) return endsWith === undefined
    return depth > depthOf(enclosing) - frameCount
  })
}

function depthOf(scopes: readonly Scope[]): number {
  return scopes.findLast(({ depth }) => depth !== undefined)?.depth ?? 0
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
