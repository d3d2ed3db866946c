import { expect, test } from 'vitest'
import { DataTree } from '../../core/tree/data-tree.ts'
import { listingText, pathsBySession, sessionsByPath } from './watch-listing.ts'

/** A watch listing is produced in pieces, and the server serves other clients between them. */
test.each([
  ['wchp', tree => listingText(sessionsByPath(tree), String, String)],
  ['wchc', tree => listingText(pathsBySession(tree), String, String)],
])('the watch listing %s lets other work run after at most a thousand watches', (_, listing) => {
  const tree = new DataTree()
  const watchers = [1n, 2n].map(sessionId => ({ sessionId, process: () => {} }))
  for (let n = 0; n < 10_000; n++) tree.addWatch(`/${n}`, 0, watchers[n % 2])
  const pieces = [...listing(tree)]
  expect(pieces.length).toBeGreaterThanOrEqual(20)
  expect(Math.max(...pieces.map(piece => piece.split('\n').length))).toBeLessThanOrEqual(1002)
  expect(pieces.join('').match(/\/\d+$/gm)).toHaveLength(10_000)
})
