import { describe } from 'vitest'
import { networkAcceptance } from '../../../../../test/support/acceptance/network-acceptance.ts'
import { makeNodeWorld } from '../../../test/node/node-world.ts'

describe('the real network', () => networkAcceptance(makeNodeWorld))
