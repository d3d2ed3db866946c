import { checkHistory } from '../../../support/linearizability/check-history.ts'
import { SESSION_TIMEOUT_MS } from './ensemble.ts'
import { readFinalTrees } from './final-trees.ts'
import { LEDGER, LOCKS, REGISTERS } from './load.ts'

const CONVERGES = { limitMs: 60_000 }
/** The steps are the real limit, so that a seed has the same result on a busy machine. */
const BUDGET = { stepsMax: 400_000, timeMsMax: 600_000 }

/** Waits until all servers serve and the clients get replies again, then checks the history. */
export async function settle(world) {
  const { sim, recorder } = world
  const isServing = () => {
    for (const slot of world.servers.values()) slot.start()
    return world.whyNotServing() === undefined
  }
  await orSay(world, () => sim.runUntil(isServing, CONVERGES))
  const before = world.answerCount
  await sim.runUntil(() => world.answerCount > before + 5, CONVERGES)
  world.isLoadOver = true
  // Wait until no process is paused. A paused server still reports its old state, and notices
  // its closed links only when it resumes. A paused client has not learned that its session expired.
  const slots = [...world.servers.values(), ...world.clients.values()]
  const isStill = () => slots.some(slot => slot.process?.paused)
  await sim.runUntil(() => !isStill(), CONVERGES)
  // Run for two more session timeouts. By then, abandoned sessions have expired and every call has
  // been answered.
  await sim.runFor(2 * SESSION_TIMEOUT_MS)
  await orSay(world, () => sim.runUntil(isServing, CONVERGES))
  await lastReads(world)
  const { problems, unknown } = checkHistory(
    recorder.history,
    await readFinalTrees(world),
    BUDGET,
    'all',
  )
  const found = [...problems, ...unknown.map(why => `not judged: ${why}`)]
  if (found.length > 0) throw sim.failure(found.slice(0, 5).join('\n'))
}

async function orSay(world, run) {
  try {
    await run()
  } catch (error) {
    const ends = world.ends.slice(-3).join('; ')
    throw new Error(
      `healed, yet ${world.whyNotServing() ?? 'all serve'} (${ends})\n${error.message}`,
    )
  }
}

/**
 * Makes each client read its watched znodes once more. If such a read shows a change for which the
 * client got no watch event, the checker reports the missing event.
 */
async function lastReads(world) {
  let openCount = 0
  for (const { current } of world.loads.values()) {
    if (current?.zk.state !== 'connected') continue
    const read = request => {
      openCount += 1
      current.call(request, () => (openCount -= 1))
    }
    read({ kind: 'sync', path: '/' })
    for (const path of [...REGISTERS, ...LOCKS]) read({ kind: 'getData', path, watch: false })
    read({ kind: 'getChildren', path: LEDGER, watch: false })
  }
  await world.sim.runUntil(() => openCount === 0, CONVERGES)
}
