import { describe } from 'vitest'
import { testMixedEnsemble } from './mixed.ts'

/**
 * In `word`, `b` is Baton, `j` is Java, and a capital letter is an observer. Server ids start at 1.
 */
const LAYOUTS = [
  { what: 'Baton and Java follow a Java leader', word: 'bjj', leader: 3 },
  { what: 'Baton observes three Java servers', word: 'jjjB', leader: 3 },
  { what: 'a Java server leads two Baton servers', word: 'bbj', leader: 3 },
  { what: 'Baton leads Baton and Java servers', word: 'jbb', leader: 3 },
  { what: 'Java observes three Baton servers', word: 'bbbJ', leader: 3 },
]

describe.each(LAYOUTS)('$what ($word)', ({ word, leader }) => testMixedEnsemble(word, leader))
