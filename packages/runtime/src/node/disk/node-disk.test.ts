import { describe } from 'vitest'
import { diskAcceptance } from '../../../../../test/support/acceptance/disk-acceptance.ts'
import { makeNodeWorld } from '../../../test/node/node-world.ts'

describe('the real disk', () => diskAcceptance(makeNodeWorld))
