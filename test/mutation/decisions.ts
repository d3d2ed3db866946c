/** Chooses the lines that Stryker changes, and the tests that must notice it. */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { globSync } from 'tinyglobby'
import { ROOT } from '../support/paths.ts'
import { AREA_TESTS } from './area-tests.ts'

/** One run of Stryker. Paths are relative to the checkout, and a source may end in `:FROM-TO`. */
export interface Area {
  readonly name: string
  readonly sources: readonly string[]
  readonly tests: readonly string[]
}

const HEADING = '## The decisions behind the guarantees'

/** Reads the areas and their sources from the developers' guide, and adds their tests. */
export function readDecisions(): Area[] {
  const guide = readFileSync(join(ROOT, 'packages/README.md'), 'utf8')
  const section = guide.split(/^(?=## )/m).find(text => text.startsWith(HEADING)) ?? ''
  const rows = [...section.matchAll(/^\| `([\w-]+)` \|.*\|(.*)\|$/gm)]
  if (rows.length === 0) throw new Error(`packages/README.md has no table under "${HEADING}"`)
  const links = (cell: string) =>
    [...cell.matchAll(/\]\((.+?)\)/g)].map(([, path]) => join('packages', path))
  return rows.map(([, name, files]) => ({
    name,
    sources: links(files),
    tests: (AREA_TESTS[name] ?? []).map(path => join('packages', path)),
  }))
}

export const fileOf = (source: string): string => source.replace(/:\d+-\d+$/, '')

/** Groups sources by their row of the list. Any other file gets the tests nearest to it. */
export function groupSources(sources: readonly string[]): Area[] {
  const decisions = readDecisions()
  const areas = new Map<string, Area>()
  for (const source of sources) {
    const file = fileOf(source)
    const { name, tests } =
      decisions.find(row => row.sources.includes(file)) ?? nearestTests(dirname(file))
    areas.set(name, { name, tests, sources: [...(areas.get(name)?.sources ?? []), source] })
  }
  return [...areas.values()]
}

function nearestTests(folder: string): Omit<Area, 'sources'> {
  const tests = globSync(`${folder}/*.test.ts`, { cwd: ROOT, ignore: '**/*.full.test.ts' })
  const isTop = dirname(folder) === folder
  return tests.length > 0 || isTop ? { name: folder, tests } : nearestTests(dirname(folder))
}

/** Returns the new and changed lines in the output of `git diff --unified=0 --no-prefix`. */
export function changedLines(diff: string): string[] {
  return diff
    .split(/^\+\+\+ /m)
    .slice(1)
    .flatMap(part =>
      [...part.matchAll(/^@@ \S+ \+(\d+)(?:,(\d+))? @@/gm)]
        .map(([, from, count = '1']) => [Number(from), Number(from) + Number(count) - 1])
        .filter(([from, to]) => from <= to)
        .map(([from, to]) => `${part.slice(0, part.indexOf('\n'))}:${from}-${to}`),
    )
}
