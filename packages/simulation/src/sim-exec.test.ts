import { describe } from 'vitest'
import { execAcceptance } from '../../../test/support/acceptance/exec-acceptance.ts'
import { makeSimWorld } from '../test/sim-world.ts'

describe('the simulated exec', () => execAcceptance(makeSimWorld))
