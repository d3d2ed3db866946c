import { describe } from 'vitest'
import { testMixedEnsemble } from './mixed.ts'

/** After the leader is killed, a Java server leads, and Baton comes back as its follower. */
describe('Baton leads two Java servers', () => testMixedEnsemble('jjb', 3))
