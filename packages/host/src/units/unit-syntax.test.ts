import { expect, test } from 'vitest'
import { expandVariables, parseEnvironmentFile, parseSettings, wordsOf } from './unit-syntax.ts'

test('a drop-in clears and continues the lines of a unit, whatever its line ends are', () => {
  const unit = 'AssertPathExists=/a\nExecStart=/old\n;User=a'
  const dropIn = 'ExecStart=\r\nExecStart = /new \\\r\n# a comment\r\n-x\r\nAssertHost=\r\n'
  expect(Object.fromEntries(parseSettings([unit, dropIn]))).toEqual({
    ExecStart: ['/new  -x'],
    AssertHost: [],
  })
})

test('a command is split at spaces outside quotes, and only $NAME alone is split again', () => {
  const words = wordsOf(String.raw`"/my work/a" A='b c' "d\"e" $X $$X` + ' ${X}/y $NONE')
  expect(words.flatMap(word => expandVariables(word, { X: '1 2' }))).toEqual([
    '/my work/a',
    'A=b c',
    'd"e',
    '1',
    '2',
    '$X',
    '1 2/y',
  ])
})

test('a file of variables may have quotes, comments and values of several lines', () => {
  const text = `# A=0\nA="1\nB=\\$2"\r\n C = it's \nD='$x'\nexport E=1\nF=a\\\nb`
  expect(parseEnvironmentFile(text)).toEqual({ A: '1\nB=$2', C: "it's", D: '$x', F: 'ab' })
})
