import { readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'

const PACKAGES = fileURLToPath(new URL('../..', import.meta.url))
const COMMENT_OR_TEXT = /\/\*.*?\*\/|\/\/[^\n]*|'[^'\n]*'/gs
const ROW = /\b(\w+)(?::| =)\s+row\(/g

/** A setting's definition does not show where it is read, so the test searches for its name. */
test('every defined setting is read somewhere in the code', () => {
  const code = readdirSync(PACKAGES, { withFileTypes: true })
    .filter(entry => entry.isDirectory())
    .flatMap(({ name }) =>
      readdirSync(`${PACKAGES}${name}/src`, { recursive: true, encoding: 'utf8' })
        .filter(file => file.endsWith('.ts') && !file.endsWith('.test.ts'))
        .map(file => readFileSync(`${PACKAGES}${name}/src/${file}`, 'utf8')),
    )
    .map(source => source.replaceAll(COMMENT_OR_TEXT, ''))
    .join('\n')
  const names = [...code.matchAll(ROW)].map(([, name]) => name)
  const used = new Set(code.replaceAll(ROW, '').match(/\w+/g))
  expect(names).toContain('forceSnapshotSync')
  expect(names.filter(name => !used.has(name))).toEqual([])
})
