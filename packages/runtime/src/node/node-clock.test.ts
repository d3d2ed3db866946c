import { describe } from 'vitest'
import { clockAcceptance } from '../../../../test/support/acceptance/clock-acceptance.ts'
import { makeNodeWorld } from '../../test/node/node-world.ts'

describe('the real clock', () => clockAcceptance(makeNodeWorld))
