import { describe } from 'vitest'
import { randomAcceptance } from '../../../test/support/acceptance/random-acceptance.ts'
import { makeSimWorld } from '../test/sim-world.ts'

describe('the simulated random', () => randomAcceptance(makeSimWorld))
