import { describe } from 'vitest'
import { randomAcceptance } from '../../../../test/support/acceptance/random-acceptance.ts'
import { makeNodeWorld } from '../../test/node/node-world.ts'

describe('the real random', () => randomAcceptance(makeNodeWorld))
