import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { globSync } from 'tinyglobby'
import { ROOT } from '../../support/paths.ts'

/** Returns the string literals in the program's hand-written sources that match `pattern` in full. */
export function stringsInSources(pattern) {
  const literal = new RegExp(`(?<=')(?:${pattern.source})(?=')`, 'g')
  const ignore = ['**/*.test.ts', '**/gen/**', 'packages/simulation/**']
  const files = globSync('packages/*/src/**/*.ts', { cwd: ROOT, ignore })
  return new Set(files.flatMap(file => readFileSync(join(ROOT, file), 'utf8').match(literal) ?? []))
}
