import { describe } from 'vitest'
import { testMixedEnsemble } from './ensemble/mixed.ts'

/**
 * In `word`, `b` is Baton, `j` is Java, and a capital letter is an observer. Server ids start at 1.
 */
const LAYOUTS = [
  { what: 'ours follows a Java server beside another', word: 'bjj', leader: 3 },
  { what: 'ours observes three Java servers', word: 'jjjB', leader: 3 },
  { what: 'a Java server leads two of ours', word: 'bbj', leader: 3 },
  { what: 'ours leads one of ours and a Java server', word: 'jbb', leader: 3 },
  { what: 'a Java server observes three of ours', word: 'bbbJ', leader: 3 },
]

describe.each(LAYOUTS)('$what ($word)', ({ word, leader }) => testMixedEnsemble(word, leader))
