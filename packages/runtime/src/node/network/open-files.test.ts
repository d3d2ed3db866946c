import type { Socket } from 'node:net'
import { expect, test } from 'vitest'
import { leavesFiles, openFilesMax } from './open-files.ts'

test.each([
  [899, 1_000, true],
  [900, 1_000, false],
  [65_279, 65_536, true],
  [65_280, 65_536, false],
  [1_000_000, Infinity, true],
])(
  'whether a socket with descriptor %i is accepted under an open file limit of %i is %j',
  (fd, max, isFree) => {
    expect(leavesFiles({ _handle: { fd } } as unknown as Socket, max)).toBe(isFree)
  },
)

test('openFilesMax finds the limit of open files of this process', () => {
  expect(openFilesMax()).toBeGreaterThan(100)
})
