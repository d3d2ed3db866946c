import { describe } from 'vitest'
import { execAcceptance } from '../../../../../test/support/acceptance/exec-acceptance.ts'
import { makeNodeWorld } from '../../../test/node/node-world.ts'

describe('the real exec', () => execAcceptance(makeNodeWorld))
