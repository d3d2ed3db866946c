import { describe } from 'vitest'
import { clockAcceptance } from '../../../test/support/acceptance/clock-acceptance.ts'
import { makeSimWorld } from '../test/sim-world.ts'

describe('the simulated clock', () => clockAcceptance(makeSimWorld))
