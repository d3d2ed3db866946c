import { sampleWithin } from '../inject-faults.ts'
import { anyNode, sampleMs } from './controller-faults.ts'
import { collectGarbage } from './jvm.ts'
import { onActive } from './lease-faults.ts'

/** The next collection begins during the survey, during the step-down, or after both. */
const GAP_RANGES_MS = [
  [1, 30],
  [30, 2000],
]

function longCollections({ world, random, undoAfter }, id) {
  const durationMs = random.between(5000, 9000)
  collectGarbage(world, id, durationMs)
  undoAfter(durationMs + sampleWithin(random, GAP_RANGES_MS), () =>
    collectGarbage(world, id, sampleMs(random)),
  )
}

function fullQueue(context) {
  context.world.makeBusy(anyNode(context), sampleMs(context.random), 'queue')
  return true
}

export const JVM_FAULTS = { longCollections: onActive(longCollections), fullQueue }
