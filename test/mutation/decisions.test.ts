import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../support/paths.ts'
import { AREA_TESTS } from './area-tests.ts'
import { changedLines, groupSources, readDecisions } from './decisions.ts'

test.each(readDecisions())('the area $name names sources and tests that exist', area => {
  for (const paths of [area.sources, area.tests]) {
    expect(paths).not.toEqual([])
    expect(paths.filter(path => !existsSync(join(ROOT, path)))).toEqual([])
  }
})

test('the guide has a row for each area that has tests', () => {
  expect(readDecisions().map(({ name }) => name)).toEqual(Object.keys(AREA_TESTS))
})

test('a listed file gets the tests of its row, and another file those of its folder', () => {
  const [row] = readDecisions()
  const lines = `${row.sources[0]}:3-9`
  const [listed, other] = groupSources([lines, 'packages/server/src/core/zab/follower.ts'])
  expect(listed).toEqual({ ...row, sources: [lines] })
  expect(other.tests).toContain('packages/server/src/core/zab/follower.test.ts')
})

test('a diff gives its new and changed lines, and nothing for deleted ones', () => {
  const diff = [
    '--- a.ts\n+++ a.ts',
    '@@ -3 +3 @@ class A {\n-old\n+new',
    '@@ -8,0 +9,2 @@\n+one\n+two',
    '@@ -20 +21,0 @@\n-gone',
    '--- b.ts\n+++ /dev/null\n@@ -1 +0,0 @@\n-gone',
  ]
  expect(changedLines(diff.join('\n'))).toEqual(['a.ts:3-3', 'a.ts:9-10'])
})
