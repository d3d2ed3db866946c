import { setTimeout as sleep } from 'node:timers/promises'
import { until, type Teardown } from '../../support/child.ts'
import type { EnsembleServer } from '../../support/ensemble-server.ts'
import { meanwhile } from '../../support/load/burst.ts'

const ASK_EVERY_MS = 5
const QUIET_MS = 100
/** The kernel counts processor time in steps of this size. */
const CLOCK_TICK_MS = 10

/**
 * Times `work`. Meanwhile another client calls `ask` again and again, and `waitMs` is its longest
 * call. Its first call begins before the work.
 */
export async function timeBeside(
  ask: () => Promise<unknown>,
  work: () => Promise<unknown>,
): Promise<{ tookMs: number; waitMs: number }> {
  let waitMs = 0
  const tookMs = await meanwhile(
    Promise.resolve().then(() => time(work)),
    async () => {
      waitMs = Math.max(waitMs, await time(ask))
      await sleep(ASK_EVERY_MS)
    },
  )
  return { tookMs, waitMs }
}

/**
 * Stops the servers until `haveAsked` is true. All clients of a storm then wait in the backlog,
 * because opening a connection costs the load generator more than accepting it costs a server.
 */
export async function fillBacklog(
  servers: readonly EnsembleServer[],
  haveAsked: () => boolean,
  teardown: Teardown,
): Promise<void> {
  const signal = (name): void => servers.forEach(server => server.signal(name))
  signal('SIGSTOP')
  teardown.add(() => signal('SIGCONT'))
  await until('the backlog has all clients', haveAsked)
  signal('SIGCONT')
}

export async function time(work: () => Promise<unknown>): Promise<number> {
  const beganMs = performance.now()
  await work()
  return performance.now() - beganMs
}

/** Waits until daemons have almost stopped using the processor, but at most for `withinMs`. */
export async function untilQuiet(cpuMs: () => number, withinMs = Infinity): Promise<void> {
  const endMs = performance.now() + withinMs
  for (let beforeMs = -Infinity; Math.round(cpuMs() - beforeMs) > CLOCK_TICK_MS;) {
    if (performance.now() > endMs) return
    beforeMs = cpuMs()
    await sleep(QUIET_MS)
  }
}

/** Calls `step` `count` times in total, in `width` loops at once. Each loop passes its number. */
export async function inLoops(
  { count, width }: { readonly count: number; readonly width: number },
  step: (loop: number) => Promise<unknown>,
): Promise<void> {
  let leftCount = count
  const loop = async (_: unknown, at: number): Promise<void> => {
    while (leftCount-- > 0) await step(at)
  }
  await Promise.all(Array.from({ length: width }, loop))
}
