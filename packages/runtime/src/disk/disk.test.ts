import { parentDirectory } from '@baton/runtime'
import { expect, test } from 'vitest'

test('parentDirectory returns the part of a path before its last slash', () => {
  expect(parentDirectory('/data/version-2/log.1')).toBe('/data/version-2')
  expect(parentDirectory('/file')).toBe('/')
  expect(parentDirectory('file')).toBe('.')
})
