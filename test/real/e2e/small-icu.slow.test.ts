/** RHEL's Node has small ICU unless `nodejs-full-i18n` is installed. */
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { BATON } from '../../support/paths.ts'

/** There, the first ends the process with SIGSEGV (nodejs/node#51752), and the second throws. */
const NEEDS_FULL_ICU =
  /Intl\.Segmenter\(|(?<!try \{\s+return )new TextDecoder\(["'](?!utf-?(?:8|16))[^)]*\)/gi

test('neither the program nor its libraries call what a Node with small ICU lacks', () => {
  const folder = dirname(BATON[1])
  const files = readdirSync(folder).filter(name => /\.[cm]?js$/.test(name))
  expect(files).toContain('bin.js')
  const calls = files.flatMap(
    name => readFileSync(join(folder, name), 'utf8').match(NEEDS_FULL_ICU) ?? [],
  )
  expect(calls).toEqual([])
})
