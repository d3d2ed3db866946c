import { describe } from 'vitest'
import { diskAcceptance } from '../../../test/support/acceptance/disk-acceptance.ts'
import { makeSimWorld } from '../test/sim-world.ts'

describe('the simulated disk', () => diskAcceptance(makeSimWorld))
