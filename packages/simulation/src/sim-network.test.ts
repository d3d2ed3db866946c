import { describe } from 'vitest'
import { networkAcceptance } from '../../../test/support/acceptance/network-acceptance.ts'
import { makeSimWorld } from '../test/sim-world.ts'

describe('the simulated network', () => networkAcceptance(makeSimWorld))
